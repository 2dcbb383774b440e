# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The argument specs, the defaults and the README of each role agree."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _providers

# Keys of a host in the hosts file, or variables of the inventory.
IN_HOSTS_FILE = ("p2p_voters", "p2p_voter_lost", "p2p_enabled", "p2p_hosts_file")
ROLES = Path(__file__).resolve().parents[3] / "roles"


def load(role, name):
    with open(str(ROLES / role / name), encoding="utf-8") as handle:
        return yaml.safe_load(handle)


@pytest.mark.parametrize("role", ("orchestrator", "p2p", *_providers.ROLES))
def test_defaults_and_argument_specs_agree(role):
    defaults = load(role, "defaults/main.yml")
    options = load(role, "meta/argument_specs.yml")["argument_specs"]["main"]["options"]
    # Settings that are read from the node have no default.
    assert sorted(defaults) == sorted(
        name for name, option in options.items() if name in defaults or "default" in option
    )
    for name, option in options.items():
        assert option["type"] != "list" or "elements" in option, name
        assert name.startswith(role + "_")
        if name not in defaults:
            continue
        templated = isinstance(defaults[name], str) and "{{" in defaults[name]
        assert templated or option.get("default") == defaults[name], name
        assert not (templated and "default" in option), name
        kinds = {
            "str": str,
            "int": int,
            "list": list,
            "dict": dict,
            "float": (int, float),
            "bool": bool,
            "path": str,
            "raw": object,
        }
        assert templated or defaults[name] is None or isinstance(defaults[name], kinds[option["type"]]), name


@pytest.mark.parametrize("role", _providers.ROLES)
def test_a_providers_role_has_its_defaults_and_imports_the_orchestrator(role):
    readme = (ROLES / role / "README.md").read_text(encoding="utf-8")
    for name in load(role, "defaults/main.yml"):
        assert f"`{name}`" in readme
    assert sorted(load(role, "defaults/main.yml")) == sorted(
        f"{role}_{key}" for key in ("user", "path", "on_start_hooks")
    )
    (task,) = load(role, "tasks/main.yml")
    assert task["ansible.builtin.import_role"] == {"name": "ringrift.p2p.orchestrator"}
    (installation,) = load(role, "tasks/install.yml")
    assert installation["ansible.builtin.import_role"] == {"name": "ringrift.p2p.orchestrator", "tasks_from": "install"}


def steps_of(role):
    """Return the file and the condition of each step that prepares a node."""
    steps = []
    for task in load(role, "tasks/prepare.yml"):
        (target,) = (value for key, value in task.items() if key.startswith("ansible.builtin."))
        steps.append((target if role == "orchestrator" else f"{target['tasks_from']}.yml", task.get("when")))
    return steps


@pytest.mark.parametrize("role", _providers.ROLES)
def test_a_providers_role_lists_the_same_steps_as_the_shared_one(role):
    assert steps_of(role) == steps_of("orchestrator")


@pytest.mark.parametrize("role", ("orchestrator", "p2p"))
def test_the_readme_names_the_roles_settings(role):
    readme = (ROLES / role / "README.md").read_text(encoding="utf-8")
    assert "meta/argument_specs.yml" in readme
    for name in ("orchestrator_restart", "orchestrator_revision") if role == "orchestrator" else ("p2p_window",):
        assert f"`{name}`" in readme


def test_every_setting_in_the_documentation_exists():
    """In findings, reports and the documentation."""
    root = ROLES.parent
    known = {
        name
        for role in ("orchestrator", "p2p", *_providers.ROLES)
        for name in load(role, "meta/argument_specs.yml")["argument_specs"]["main"]["options"]
    }
    shown = re.compile(r"(?:`|-e [\"']?)((?:p2p|orchestrator)_[a-z_]+)[:=]")
    places = [*(root / "plugins" / "plugin_utils").rglob("*.py"), *(root / "docs").rglob("*.md"), root / "README.md"]
    found = {(name, path.name) for path in places for name in shown.findall(path.read_text(encoding="utf-8"))}
    assert len(found) > 20
    assert not {(name, place) for name, place in found if name not in known and name not in IN_HOSTS_FILE}


@pytest.mark.parametrize("playbook", sorted((ROLES.parent / "playbooks").glob("*.yml")), ids=lambda path: path.stem)
def test_each_play_takes_one_task_after_the_other(playbook):
    """Whatever strategy the operator's own ansible.cfg sets: with `free`, no task could speak for all hosts."""
    plays = yaml.safe_load(playbook.read_text(encoding="utf-8"))
    strategies = {play["name"]: play["strategy"] for play in plays if "hosts" in play}
    # There, no task speaks for all hosts.
    assert strategies.pop("Prepare", "free") == strategies.pop("Install RingRift", "free") == "free"
    assert set(strategies.values()) <= {"linear"}
