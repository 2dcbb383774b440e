# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every check is run by `make test`, by `make test-all` or by a job of a workflow."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest
import yaml
from ansible_collections.ringrift.p2p.tests.unit import conftest
from ansible_collections.ringrift.p2p.tools.gate import run as gate

ROOT = Path(__file__).resolve().parents[3]
MAKEFILE = (ROOT / "Makefile").read_text(encoding="utf-8")
WORKFLOWS = ROOT / ".github" / "workflows"
WEEKLY = yaml.safe_load((WORKFLOWS / "weekly.yml").read_text(encoding="utf-8"))["jobs"]["make"]["strategy"]["matrix"]
# These targets check nothing, or only what other targets check.
NO_CHECKS = {"help", "docs", "images", "build", "clean", "lint", "unit", "weekly", "drift"}
# The programs here generate files, or are started by other checks.
HELPERS = (
    "tests/unit",
    "tests/support/stage_runs.py",
    "tests/fixtures/fieldlike",
    "tools/pages",
    # It needs a checkout of RingRift.
    "tools/drift",
    "tests/fixtures/released",
    "tests/lab/attack/planted.py",
    "tests/lab/chaos/observer.py",
    "tools/bench/*_bench.py",
    "tools/bench/split_run.py",
)


def dry_run(*words):
    """Return the commands of a call of make, and the targets that it reaches."""
    command = ["make", "--dry-run", "--trace", "--old-file=.venv/.ready", "SHORT=", *words]
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout


@pytest.fixture(scope="module")
def commands():
    calls = [part.command[2:] for part in (*gate.TEST.parts, *gate.TEST_ALL.parts)]
    on_push = re.findall(r"\bmake ([a-z-]+)$", (WORKFLOWS / "ci.yml").read_text(encoding="utf-8"), re.MULTILINE)
    return "".join(dry_run(*words) for words in (*calls, on_push, WEEKLY["target"]))


def test_the_workflow_has_the_weekly_jobs_of_the_makefile():
    assert WEEKLY["target"] == ["test-all", *re.search(r"^WEEKLY := (.*)", MAKEFILE, re.MULTILINE)[1].split()]


def jobs_of(workflow):
    return yaml.safe_load((WORKFLOWS / f"{workflow}.yml").read_text(encoding="utf-8"))["jobs"]


@pytest.mark.parametrize("workflow", ["ci", "weekly"])
def test_every_job_with_tests_has_the_history_of_earlier_releases(workflow):
    for name, job in jobs_of(workflow).items():
        assert name == "docsite" or job["steps"][0]["with"]["fetch-depth"] == 0, name


def test_every_target_with_commands_is_run(commands):
    targets = set(re.findall(r"^([a-z-]+):.*\n\t", MAKEFILE, re.MULTILINE))
    assert targets - set(re.findall(r"target '([a-z-]+)'", commands)) <= NO_CHECKS


def test_every_scenario_is_run(commands):
    names = {name for line in re.findall(r"for scenario in (.*?);", commands) for name in line.split()}
    assert names == {path.parent.name for path in ROOT.glob("molecule/*/molecule.yml")}


def test_every_program_is_run(commands):
    pathspecs = ["tests/*.py", "tools/*.py", *(f":!{helper}" for helper in HELPERS)]
    listed = ["git", "grep", "-l", "--untracked", "^if __name__ ==", "--", *pathspecs]
    programs = subprocess.check_output(listed, cwd=ROOT, text=True).split()
    assert programs
    # Some run as modules.
    assert [path for path in programs if not re.search(path[: -len(".py")].replace("/", "[/.]"), commands)] == []


@pytest.mark.parametrize("job", WEEKLY["target"][1:])
def test_a_weekly_job_has_a_short_form(job):
    assert dry_run(job, "SHORT=1") != dry_run(job)


def test_the_marked_folders_and_files_exist():
    assert [path for paths in conftest.MARKED_PATHS.values() for path in paths if not path.exists()] == []


def test_help_shows_only_the_main_targets():
    lines = subprocess.check_output(["make", "--silent", "help"], cwd=ROOT, text=True).splitlines()
    assert len(lines) <= 12
    assert {"test", "test-all", "weekly"} <= {line.split()[0] for line in lines}
