# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible warns whoever still uses what is deprecated."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml
from ansible_collections.ringrift.p2p.tests.unit.ansible_run import run_ansible

ROOT = Path(__file__).resolve().parents[3]
RUNTIME = yaml.safe_load((ROOT / "meta" / "runtime.yml").read_text(encoding="utf-8"))


def test_all_filters_and_lookups_that_no_playbook_uses_are_routed_as_deprecated():
    there = {
        "filter": {path.stem for path in (ROOT / "plugins" / "filter").glob("*.yml")},
        "lookup": {path.stem for path in (ROOT / "plugins" / "lookup").glob("[!_]*.py")} - {"repair_tags", "run_hosts"},
    }
    assert {kind: {*names} for kind, names in RUNTIME["plugin_routing"].items()} == there


@pytest.mark.slow
def test_ansible_warns_of_a_filter_and_of_an_option(tmp_path):
    old = {"ringrift.p2p.stale_locks": {"process_pattern": "p2p_orchestrator"}}
    tasks = [{"ansible.builtin.debug": {"msg": "{{ 'a b' | ringrift.p2p.environment_value }}"}}, old]
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
    python = "ansible_python_interpreter=/usr/bin/python3"
    done = run_ansible(tmp_path, "playbook", "--check", "-i", "node,", "-c", "local", "-e", python, "play.json")
    told = " ".join((done.stdout + done.stderr).split())
    for name in ("environment_value", "process_pattern"):
        assert [part for part in told.split("[DEPRECATION WARNING]")[1:] if name in part and "2.0.0" in part], told


def test_the_modules_of_the_group_take_the_port():
    for name in RUNTIME["action_groups"]["node"]:
        text = (ROOT / "plugins" / "modules" / f"{name}.py").read_text(encoding="utf-8")
        assert "port" in yaml.safe_load(text.partition('DOCUMENTATION = r"""')[2].partition('"""')[0])["options"]
