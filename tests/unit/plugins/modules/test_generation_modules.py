# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""node_config in a playbook, with real Ansible."""

from __future__ import annotations

import json
import os
import sys

import pytest
from ansible_collections.ringrift.p2p.tests.support.ansible_run import run_ansible

PLAY = """
- hosts: all
  gather_facts: false
  vars:
    files:
      - {path: "{{ etc }}/node.conf", content: "RINGRIFT_P2P_PORT=1\\n", mode: "0640"}
      - {path: "{{ etc }}/token", secret: "very-secret-token\\n"}
      - {path: "{{ etc }}/hook.sh", on_start: true, block: "echo ours"}
    node_config: &node_config
      state_dir: "{{ state }}"
      generation: g1
      files: "{{ files }}"
      remove: ["{{ etc }}/old"]
  tasks:
    - {name: predicted, ringrift.p2p.node_config: *node_config, check_mode: true, diff: true, register: predicted}
    - {name: written, ringrift.p2p.node_config: *node_config, diff: true, register: written}
    - {name: again, ringrift.p2p.node_config: *node_config, register: again}
    - name: refused
      ringrift.p2p.node_config: {state_dir: "{{ state }}", files: [{path: "{{ home }}"}, {path: x, content: y}]}
      register: refused
      failed_when: false
    - name: back
      ringrift.p2p.node_config: &back {state: rolled_back, generation: g1, state_dir: "{{ state }}"}
      register: back
    - {name: back_again, ringrift.p2p.node_config: *back, register: back_again}
    - ansible.builtin.copy:
        content: "{{ dict(names | zip(names | map('extract', vars))) | to_json }}"
        dest: "{{ home }}/results.json"
        mode: "0600"
      vars:
        names:
          [predicted, written, again, refused, back, back_again]
"""


@pytest.fixture(scope="module")
def ran(tmp_path_factory):
    """The results of all tasks, the output, and the folder of the play."""
    folder = tmp_path_factory.mktemp("modules")
    for name in ("etc", "home"):
        (folder / name).mkdir()
    (folder / "etc" / "old").write_text("old\n", encoding="utf-8")
    (folder / "etc" / "hook.sh").write_text("#!/bin/sh\nstart me\n", encoding="utf-8")
    variables = {
        "etc": str(folder / "etc"),
        "home": str(folder / "home"),
        "state": str(folder / "state"),
        "ansible_connection": "local",
        "ansible_python_interpreter": sys.executable,
    }
    (folder / "inventory.json").write_text(json.dumps({"all": {"hosts": {"node": variables}}}), encoding="utf-8")
    (folder / "play.yml").write_text(PLAY, encoding="utf-8")
    words = ["playbook", "-vvv", "-i", "inventory.json", "play.yml"]
    done = run_ansible(folder, *words, ANSIBLE_INVENTORY_ENABLED="yaml")
    assert done.returncode == 0, done.stdout[-4000:] + done.stderr[-2000:]
    return json.loads((folder / "home" / "results.json").read_text(encoding="utf-8")), done.stdout, folder


def actions(result):
    return {os.path.basename(item["path"]): item["action"] for item in result["files"]}


@pytest.mark.slow
def test_check_mode_reports_the_same_as_the_run(ran):
    results, _shown, _folder = ran
    assert actions(results["written"]) == {
        "node.conf": "created",
        "token": "created",
        "hook.sh": "changed",
        "old": "removed",
    }
    for key in ("changed", "generation", "previous", "files", "daemon_reload", "diff"):
        assert results["predicted"][key] == results["written"][key]
    assert not results["again"]["changed"]


@pytest.mark.slow
def test_no_output_contains_secrets(ran):
    _results, shown, _folder = ran
    assert "very-secret-token" not in shown and "node.conf" in shown and "RINGRIFT_P2P_PORT=1" in shown


@pytest.mark.slow
def test_all_faults_are_reported_at_once(ran):
    results, _shown, _folder = ran
    assert (
        len(results["refused"]["faults"]) == 2
        and results["refused"]["msg"].startswith("files[0]")
        and "Traceback" not in str(results["refused"])
    )


@pytest.mark.slow
def test_a_rollback_restores_everything_once(ran):
    results, _shown, folder = ran
    assert results["back"]["changed"] and not results["back_again"]["changed"]
    assert {name: (folder / "etc" / name).read_text(encoding="utf-8") for name in os.listdir(str(folder / "etc"))} == {
        "old": "old\n",
        "hook.sh": "#!/bin/sh\nstart me\n",
    }
