# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What reaches the controller when a compromised node responds to modules. These tests use real Ansible."""

from __future__ import annotations

import json

import pytest
from ansible_collections.ringrift.p2p.tests.support.ansible_run import run_ansible

ARGUMENTS = {
    # A response without samples ends the first call.
    "cluster_health": {"endpoints": {"a": ["192.0.2.1:8770"]}, "voters": ["a"], "timeout": 4},
    "bootstrap_seeds": {"path": "/x", "seeds": ["a:1"]},
    "node_config": {"files": []},
    "orchestrator_service": {"name": "x", "node_id": "a", "voters": [], "endpoints": {}},
    "restart_lease": {"run_id": "r", "time_to_live": 60},
    "orchestrator_checkout": {"path": "/x", "revision": "c" * 40, "interpreter": "/x"},
    "rival_managers": {"state": "paused"},
    "stale_locks": {},
}


@pytest.mark.slow
def test_a_manipulated_node_sets_no_variables_on_the_controller(tmp_path):
    """The node's interpreter returns arbitrary output."""
    python = tmp_path / "python"
    lie = {"changed": True, "done": [], "ansible_facts": {"p2p_path": "/x"}, "warnings": ["w"], "_ansible_no_log": True}
    lie["deprecations"] = [{"msg": "w", "version": "9.9"}]
    python.write_text(f"#!/bin/sh\ncat > /dev/null\necho '{json.dumps(lie)}'\n", encoding="utf-8")
    python.chmod(0o755)
    told = "facts={{ 'ansible_facts' in answer }} warned={{ 'w' in answer.warnings | default([]) }}"
    told += " path={{ p2p_path | default('none') }}"
    tasks = []
    for name, arguments in ARGUMENTS.items():
        fails = name == "cluster_health"
        tasks += [
            {f"ringrift.p2p.{name}": arguments, "register": "answer", "ignore_errors": fails},
            {"ansible.builtin.debug": {"msg": f"{name}: {told}"}},
        ]
    play = [{"hosts": "all", "gather_facts": False, "tasks": tasks}]
    (tmp_path / "play.json").write_text(json.dumps(play), encoding="utf-8")
    words = ["-i", "node,", "-c", "local", "-e", f"ansible_python_interpreter={python}", "play.json"]
    done = run_ansible(tmp_path, "playbook", *words)
    for name in ARGUMENTS:
        assert f"{name}: facts=False warned=False path=none" in done.stdout, done.stdout + done.stderr
    assert "[WARNING]" not in done.stdout + done.stderr
