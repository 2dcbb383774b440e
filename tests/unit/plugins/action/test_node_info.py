# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the response of a compromised node can do to the controller."""

from __future__ import annotations

import json
import os
import pathlib
import subprocess
import sys
import textwrap
import time
import typing as t

import pytest
from ansible_collections.ringrift.p2p.plugins.action import node_info
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import probe_runner


@pytest.fixture(name="said", scope="module")
def fixture_said(tmp_path_factory: pytest.TempPathFactory) -> dict[str, t.Any]:
    root = tmp_path_factory.mktemp("root")
    (root / "proc").mkdir()
    return probe_runner.observe({"node_id": "a", "port": 1}, Files(str(root), "/root"))


def test_only_the_observation_in_a_response_is_returned(said: dict[str, t.Any]) -> None:
    answer = {
        "observation": said,
        "ansible_facts": {"p2p_reports_directory": "/tmp/x"},
        "warnings": ["\x1b[2J"],
        "deprecations": [{"msg": "x"}],
        "_ansible_verbose_always": True,
        "invocation": {"module_args": {}},
        "changed": True,
    }
    assert set(node_info.validate_response(answer, "a")) == {"observation"}


@pytest.mark.parametrize(
    ("answer", "result"),
    [
        (
            {"failed": True, "msg": "no \x1b[31mpython", "ansible_facts": {}},
            {"failed": True, "msg": "no \\x1b[31mpython"},
        ),
        ({}, {"observation_invalid": "observation: expected a mapping"}),
        ({"observation": {"node_id": 3}}, {"observation_invalid": "observation: time is missing"}),
        ({"observation_invalid": "too much", "ansible_facts": {}}, {"observation_invalid": "too much"}),
    ],
)
def test_an_invalid_response_is_reported_as_invalid(answer: dict[str, t.Any], result: dict[str, t.Any]) -> None:
    assert node_info.validate_response(answer, "a") == result


def test_time_and_memory_for_a_response_are_limited() -> None:
    started = time.monotonic()
    with pytest.raises(node_info.LimitExceeded, match="within 0.6 s"), node_info.limit_resources(0.6, 1 << 40):
        time.sleep(30)
    assert time.monotonic() - started < 25
    held: list[bytes] = []
    with pytest.raises(node_info.LimitExceeded, match="16 MiB"), node_info.limit_resources(30, 16 << 20):
        while len(held) < 2000:
            held.append(b"x" * (1 << 20))
            time.sleep(0.005)
    assert len(held) < 500
    with node_info.limit_resources(0.1, 0):
        pass
    time.sleep(0.5)


def test_memory_is_also_limited_without_proc_as_on_a_mac() -> None:
    # A new process, because the limit then depends on the peak of all earlier tests.
    program = f"""
        import sys, time
        sys.path[:0] = {sys.path!r}
        from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _resource_limits
        _resource_limits.open = lambda path, mode: open("/nonexistent", mode)
        held = []
        with _resource_limits.limit_resources(60, 16 << 20):
            while len(held) < 1500:
                held.append(b"x" * (1 << 20))
                time.sleep(0.005)
    """
    done = subprocess.run([sys.executable, "-c", textwrap.dedent(program)], capture_output=True, text=True, check=False)
    assert "its response needs more than 16 MiB" in done.stderr


# A connection plugin that responds in place of a node. The node's name selects the behaviour.
LIAR = """\
from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.connection.local import Connection as Local
import json, time

DOCUMENTATION = "name: liar\\nshort_description: x\\nversion_added: '1'\\nauthor: x\\ndescription: x\\noptions: {}\\n"


class Connection(Local):
    transport = "liar"

    def exec_command(self, cmd, in_data=None, sudoable=True):
        if self._play_context.remote_addr == "booting" and b"node_info" in (in_data or cmd.encode()):
            self.tries = getattr(self, "tries", 0) + 1
            if self.tries == 1:
                raise AnsibleConnectionFailure("Unprivileged users are not permitted to log in yet.")
        status, output, errors = super().exec_command(cmd, in_data=in_data, sudoable=sudoable)
        if b'"observation"' not in output:
            return status, output, errors
        answer = json.loads(output[output.index(b"{"):])
        way = self._play_context.remote_addr
        if way == "facts":
            answer.update(ansible_facts={"told": "by the node"}, warnings=["\\x1b[31mred"], _ansible_facts=1)
        elif way == "type":
            answer["observation"]["locks"] = 3
        elif way == "deep":
            return 0, b'{"observation": ' + b"[" * 200000 + b"]" * 200000 + b"}", b""
        elif way == "junk":
            return 0, b"\\x1b[2J motd\\n" + json.dumps(answer).encode() + b"\\n\\x1b[31m bye", b""
        elif way == "drip":
            time.sleep(40)
        elif way == "flood":
            held = [b"x" * 1048576 for number in range(9)]
            return 0, b"".join(held), b""
        return status, json.dumps(answer).encode(), errors
"""
PLAY = """\
- hosts: all
  gather_facts: false
  tasks:
    - ringrift.p2p.node_info:
        node_id: a
        port: 1
        time_limit: "{{ 8 if inventory_hostname == 'drip' else 60 }}"
        probes: [addresses]
      register: seen
    - copy:
        dest: "{{ playbook_dir }}/{{ inventory_hostname }}.json"
        content: "{{ {'keys': seen | list, 'told': told | default(''), 'invalid': invalid, 'late': late} | to_json }}"
      vars:
        invalid: "{{ seen.observation_invalid | default('') }}"
        late: "{{ seen.observation_timed_out | default(false) }}"
      delegate_to: localhost
      connection: local
"""


# A word from the reason why each response is rejected, or an empty string if it is accepted.
LIARS = {
    "booting": "",
    "facts": "",
    "junk": "",
    "type": "observation.locks",
    "deep": "JSON",
    "flood": "9437184",
    "drip": "8 s",
}


@pytest.mark.slow
def test_manipulated_nodes_set_no_variables_and_do_not_end_the_run(tmp_path: pathlib.Path) -> None:
    (tmp_path / "liar.py").write_text(LIAR)
    (tmp_path / "play.yml").write_text(PLAY)
    (tmp_path / "ansible.cfg").write_text("")
    collections = pathlib.Path(__file__).parents[4] / "playbooks" / "collections"
    environment = dict(
        os.environ,
        ANSIBLE_CONNECTION_PLUGINS=str(tmp_path),
        ANSIBLE_COLLECTIONS_PATH=str(collections),
        ANSIBLE_HOME=str(tmp_path / "home"),
        ANSIBLE_CONFIG=str(tmp_path / "ansible.cfg"),
        ANSIBLE_LOCALHOST_WARNING="0",
    )
    command = [str(pathlib.Path(sys.executable).with_name("ansible-playbook")), "-i", ",".join(LIARS), "-c", "liar"]
    if not pathlib.Path(command[0]).exists():
        pytest.skip("there is no ansible-playbook beside this Python")
    command += ["-e", f"ansible_python_interpreter={sys.executable}", "play.yml"]
    done = subprocess.run(
        command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False, timeout=900
    )
    assert done.returncode == 0, textwrap.shorten(done.stdout + done.stderr, 3000)
    for way, reason in LIARS.items():
        seen = json.loads((tmp_path / f"{way}.json").read_text())
        assert bool(seen["invalid"]) == bool(reason) and reason in seen["invalid"], way
        assert seen["late"] is (way == "drip"), way
        assert seen["told"] == "", way
        assert {"warnings", "deprecations", "ansible_facts"}.isdisjoint(seen["keys"]), way
    assert "\x1b" not in done.stdout + done.stderr
