# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

SHELL := /bin/bash
PYTHON ?= python3
MINIMUM_PYTHON := $(shell cat .python-version)
VENV := .venv
BIN := $(VENV)/bin
LAB := $(BIN)/python molecule/lab/lab.py
STOP_ON_HANG := -o faulthandler_timeout=1800 -o faulthandler_exit_on_timeout=true
UNIT := $(BIN)/python -m pytest -p ansible_collections.ringrift.p2p.tests.unit.workers -rs $(STOP_ON_HANG)
# An environment of another Python is built again. The search for $(PYTHON) must not find the environment's own.
BASE_PYTHON := PATH="$(subst $(CURDIR)/$(BIN):,,$(PATH))" $(PYTHON)
VERSION_OF = $(shell $(1) -c 'import sys; print("%d.%d" % sys.version_info[:2])' 2>/dev/null)
PYTHON_VERSION := $(call VERSION_OF,$(BASE_PYTHON))
OTHER_PYTHON := $(if $(filter $(PYTHON_VERSION),$(call VERSION_OF,$(BIN)/python)),,other-python)
# Where ansible-core looks for its own programs.
export PATH := $(CURDIR)/$(BIN):$(PATH)
export ANSIBLE_CONFIG := $(CURDIR)/ansible.cfg
# ansible-core prints this warning at each start.
export PYTHONWARNINGS := ignore:DSA is deprecated
# The tests start thousands of interpreters, and each would compile the collection again.
unexport PYTHONDONTWRITEBYTECODE
PICTURE := chromium --headless --no-sandbox --disable-gpu --hide-scrollbars --window-size=900,1250 --screenshot=
BEFORE ?= docs/examples
AFTER ?= reports/latest
SCENARIOS ?= $(patsubst molecule/%/molecule.yml,%,$(wildcard molecule/*/molecule.yml))
# The jobs of .github/workflows/weekly.yml. With SHORT=1, each runs in its shortest form.
WEEKLY := simulation mutation attack matrix scenarios chaos safety keeper bench
ROUNDS ?= $(if $(SHORT),100,10000)
MUTATIONS ?= $(if $(SHORT),500,100000)
SECONDS_OF_ATTACK ?= $(if $(SHORT),3,60)

.DEFAULT_GOAL := help
.PHONY: $(shell sed -nE 's/^([a-z-]+):.*/\1/p' Makefile)
.NOTPARALLEL:

# --- The main targets

help: ## list the main targets; the Makefile describes the others
	@sed -nE '/^# --- The weekly/q; s/^([a-z-]+):.*## /\1 /p' Makefile | while read -r name text; do printf '%-10s %s\n' "$$name" "$$text"; done

setup: $(VENV)/.ready ## create .venv with the pinned requirements

other-python:

$(VENV)/.ready: requirements.txt constraints.txt $(OTHER_PYTHON)
	@printf '%s\n' $(MINIMUM_PYTHON) "$(PYTHON_VERSION)" | sort -VC || { echo "Python $(MINIMUM_PYTHON) or later is needed; name it: make PYTHON=python$(MINIMUM_PYTHON) $(MAKECMDGOALS)" >&2; exit 1; }
	$(if $(OTHER_PYTHON),$(BASE_PYTHON) -m venv --clear $(VENV))
	$(BIN)/python -m pip install --quiet --disable-pip-version-check --no-compile --requirement requirements.txt --constraint constraints.txt
	@touch $@

demo: setup ## diagnose and repair 22 nodes in Docker, 9 of them disconnected or empty; OPTIONS=--small uses 7 nodes
	$(LAB) host
	$(BIN)/python molecule/lab/demo.py $(OPTIONS)

demo-down: setup ## remove the lab's nodes, networks and images
	$(LAB) down --images

lint: lint-python lint-ansible ## run all linters

test: setup ## for every change: lint, the quick tests, and the repair of a small cluster (root, 7 minutes)
	$(LAB) host
	$(BIN)/python tools/gate/run.py

test-all: setup ## before a release: also the slow tests and the main scenarios (root, about 80 minutes)
	$(LAB) host
	$(BIN)/python tools/gate/run.py --all

weekly: $(WEEKLY) ## the jobs of the weekly workflow (root, many hours); SHORT=1 runs their shortest forms

docs: setup ## regenerate the generated pages and schemas in docs/
	$(BIN)/python tools/pages/make.py

drift: setup ## what has changed in RingRift's source that the collection relies on; RINGRIFT=<checkout> names it
	@test -n "$(RINGRIFT)" || { echo "Name a checkout of RingRift: make drift RINGRIFT=<checkout>" >&2; exit 2; }
	@$(BIN)/python tools/drift/run.py "$(RINGRIFT)" $(OPTIONS)

build: setup ## build the collection's archive
	$(BIN)/ansible-galaxy collection build --force

clean: ## remove what the targets made, apart from the lab
	rm -rf .cache .pytest_cache tests/output ringrift-p2p-*.tar.gz

# --- The weekly jobs

simulation: model sequences faults explore ## all simulations

mutation: setup ## mutation testing of the safety code with mutmut; OPTIONS="gate keeper" chooses
	$(BIN)/python -m pip install --quiet --disable-pip-version-check --constraint constraints.txt mutmut==3.10.0
	$(BIN)/python tools/mutation/run.py $(if $(SHORT),restart) $(OPTIONS)

attack: setup ## the attack tests at full length; ROUNDS, MUTATIONS and SECONDS_OF_ATTACK limit them
	MUTATIONS=$(MUTATIONS) RINGRIFT_ATTACK_SECONDS=$(SECONDS_OF_ATTACK) $(BIN)/python -m pytest -rs -m "attack$(if $(SHORT), and not slow)"
	$(BIN)/python tests/lab/attack/inotify_user.py --rounds $(ROUNDS)

matrix: setup ## each Python of the nodes, the refusal of an old controller, and no root; OPTIONS="3.10 controller" chooses
	$(BIN)/python tools/matrix/run.py $(if $(SHORT),controller) $(OPTIONS)
	$(if $(OPTIONS),,$(MAKE) unit-user)

scenarios: ## the longer scenarios, and the demo
	$(MAKE) molecule SCENARIOS="roles $(if $(SHORT),,default nat seeds voters lost_voters cluster field releases deployed trainings one_machine)"
	$(if $(SHORT),,$(MAKE) demo demo-down OPTIONS=--small)

chaos: host ## inject faults into the lab while runs restart its nodes
	$(BIN)/python tests/lab/chaos/chaos.py $(if $(SHORT),--short)

safety: host ## every startup method with every operation in the lab (tmux); OPTIONS="--methods cron" chooses
	$(BIN)/python tests/lab/safety/lab_matrix.py $(if $(SHORT),--layout workers --methods unit --operations repair) $(OPTIONS)

keeper: operator drill overload ## all tests of the keeper that take real time

bench: setup ## the cost of checks, the growth of the evaluation, and the duration of runs in the lab; OPTIONS="lab --nodes 7 --checkouts ../before ." chooses
	$(BIN)/python tools/bench/run.py $(if $(SHORT),evaluation,$(OPTIONS))

# --- Parts of the three levels

host: setup ## Docker on this machine, installed and started where it is missing (root)
	$(LAB) host

lint-python: setup ## ruff, mypy, import-linter and antsibull-docs
	$(BIN)/ruff check . && $(BIN)/ruff format --check .
	$(BIN)/mypy
	$(BIN)/lint-imports --cache-dir .cache/import-linter
	$(BIN)/antsibull-docs lint-collection-docs --plugin-docs --skip-rstcheck .

# Its own ANSIBLE_HOME: ansible-lint looks there first, and a collection that is installed there must not stand in for this one.
lint-ansible: setup ## ansible-lint with the profile production
	rm -rf .cache/lint
	ANSIBLE_HOME=$(CURDIR)/.cache/lint P2P_DISTRIBUTED_HOSTS=$(CURDIR)/docs/distributed_hosts.example.yaml $(BIN)/python tools/gate/lint_ansible.py --offline --config-file .config/ansible-lint.yml

sanity: setup ## ansible-test sanity on a copy of the work tree, without ignores
	$(BIN)/python tools/sanity/run.py

sanity-quick: setup ## ansible-test sanity with one Python; import, pep8 and pylint only on the latest changes
	$(BIN)/python tools/sanity/run.py --quick

unit: setup ## all unit tests, several at a time, because many wait for real processes
	$(UNIT) --workers 4

unit-quick: setup ## the unit tests of make test
	$(UNIT) --workers 3 -m "not slow"

unit-slow: setup ## the unit tests that make test-all adds
	$(UNIT) --workers 4 -m "slow"

# On a Mac, a fork of a process that has used the system's libraries may crash. So this target uses pytest-xdist.
unit-controller: setup ## the quick unit tests of what runs on the controller; needs neither Linux nor root
	$(UNIT) --numprocesses 2 --dist loadfile --max-worker-restart 0 -m "controller and not slow"

unit-without-proc: setup ## the tests of unit-controller without /proc, as on a Mac (root)
	tools/gate/without_proc.sh $(MAKE) --no-print-directory unit-controller

unit-user: setup ## the unit tests without root's rights; what needs them is skipped with the reason
	unshare --user --map-user=1000 --map-group=1000 $(UNIT) --workers 4 $(if $(SHORT),-m "attack and not slow")

check-run: setup ## stabilize --check on 40 simulated nodes; needs neither Docker, Linux nor root
	$(BIN)/python tools/bench/check_run.py

molecule: setup ## molecule scenarios in the lab; SCENARIOS="default cluster" chooses
	@test -n "$(strip $(SCENARIOS))" || { echo "SCENARIOS names no scenario" >&2; exit 1; }
	$(LAB) host
	set -e; for scenario in $(SCENARIOS); do $(BIN)/molecule test --scenario-name $$scenario; done

model: setup ## every order of events in small clusters, over the real guard, leases and order of restarts
	$(BIN)/python tests/simulation/model/explore.py --voters 4 --workers 0 --faults 2 --runs 1 --upstream --no-probes
ifndef SHORT
	$(BIN)/python tests/simulation/model/explore.py --voters 5 --workers 0 --faults 3 --runs 1 --upstream --no-probes
	$(BIN)/python tests/simulation/model/explore.py --voters 5 --workers 0 --faults 2 --runs 2
	$(BIN)/python tests/simulation/model/explore.py --voters 3 --workers 1 --faults 2 --runs 2
	$(BIN)/python tests/simulation/model/explore.py --voters 3 --workers 0 --faults 1 --runs 2 --replaced 1
endif

sequences: setup ## random sequences of runs and events on a simulated cluster; a new seed each time, or OPTIONS="--seed 7 --shrink"
	$(BIN)/python tests/simulation/sequences/search.py $(if $(SHORT),--sequences 2) $(OPTIONS)

faults: setup ## the fault matrix: every call of a restart fails, times out or loses its connection on a simulated node
	PYTHONPATH=playbooks/collections $(BIN)/python -m ansible_collections.ringrift.p2p.tests.simulation.fault_matrix $(if $(SHORT),--short)

explore: setup ## the property tests, with fresh cases and ten times as many
	P2P_EXPLORE=1 $(BIN)/python -m pytest -rs $(if $(SHORT),tests/unit/plugins/module_utils/test_guard.py,--numprocesses 2)

operator: host ## what happens on nodes after a run, in the lab (tmux); OPTIONS=maintenance chooses
	$(BIN)/python tests/lab/safety/operator_cases.py $(if $(SHORT),bound_address) $(OPTIONS)

drill: host ## twelve accidents on unprotected and protected nodes in the lab (tmux)
	$(BIN)/python tests/lab/safety/drill.py $(if $(SHORT),--short)

overload: setup ## the keeper and a slow orchestrator, for an hour at a load of 50
	PYTHONPATH=playbooks/collections unshare --pid --fork --kill-child --mount-proc $(BIN)/python tests/lab/safety/overload.py $(if $(SHORT),--short)

# Lenient, because links into the documentation of Ansible and Python only resolve with access to the internet.
docsite: setup ## the reference of all plugins and roles as a web site, in .cache/docsite/build/html
	rm -rf .cache/docsite/rst && mkdir -p -m 0755 .cache/docsite
	$(BIN)/antsibull-docs sphinx-init --use-current --squash-hierarchy --fail-on-error --lenient --project ringrift.p2p --title ringrift.p2p --dest-dir .cache/docsite ringrift.p2p
	test -x .cache/docsite-venv/bin/python || $(BIN)/python -m venv .cache/docsite-venv
	.cache/docsite-venv/bin/python -m pip install --quiet --disable-pip-version-check --requirement .cache/docsite/requirements.txt --constraint requirements.txt
	PATH="$(CURDIR)/.cache/docsite-venv/bin:$$PATH" .cache/docsite/build.sh

images: setup ## screenshots of the report folders BEFORE (default: the sample) and AFTER (default: the latest), of a week and of a training, in docs/images; needs chromium
	$(PICTURE)docs/images/before.png file://$(abspath $(BEFORE))/report.html
	$(PICTURE)docs/images/after.png file://$(abspath $(AFTER))/report.html
	mkdir -p .work && TZ=UTC $(BIN)/python tools/pages/week.py > .work/week.html
	$(PICTURE)docs/images/week.png --window-size=640,640 file://$(CURDIR)/.work/week.html
	TZ=UTC $(BIN)/python tools/pages/curves.py > .work/training.html
	$(PICTURE)docs/images/training.png --window-size=640,436 file://$(CURDIR)/.work/training.html
