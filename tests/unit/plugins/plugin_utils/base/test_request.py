# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A request survives storage, and its command gives Ansible the same values."""

from __future__ import annotations

import json
import re
import shlex

import pytest
from ansible.parsing.splitter import parse_kv
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _command
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._request import Request
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _catalogue, _findings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _request

FULL = Request("recover", ("a", "b*"), "v1", "r1", "a", ("c",), ("a", "b"), "wait", "6h", "p.json", (("x", [1]),))


@pytest.mark.parametrize("original", [Request(), FULL, Request(tag_options=("--tags", "locks"))])
def test_a_stored_request_is_the_same_value(original):
    assert Request.from_stored(json.loads(json.dumps(original.stored()))) == original


@pytest.mark.parametrize("value", ["v1.2", "a b/plan.json", "it's", "$(reboot)", "a;b", [], {"A": 1}, True])
def test_a_shell_and_ansible_read_the_printed_value(value):
    *_command_words, flag, text = shlex.split(Request().with_variables(name=value).command_line())
    assert flag == "-e"
    assert (json.loads(text) if text.startswith("{") else parse_kv(text)) == {"name": value}


def test_a_name_from_a_node_is_quoted_and_has_no_control_characters():
    command = _findings.on_nodes(_catalogue.RESTART_NODE, ["a;b\x1b\t"])
    assert command.isprintable()
    assert len(shlex.split(command)) == 4


def test_a_finding_and_a_required_step_keep_the_request_of_their_command():
    command = _command.PlaybookCommand(FULL)
    finding = json.loads(json.dumps(_findings.make("STALE_LOCK", "a", first=command)))
    assert _findings.command_of(finding).request == FULL
    assert _command.command_of(_command.required_step("Run", command)).request == FULL


def test_another_command_replaces_the_request_of_a_finding():
    finding = _findings.make("STALE_LOCK", "a", first=_catalogue.ROLLBACK)
    assert _findings.command_of(_findings.with_command(finding, _catalogue.PING)) == _catalogue.PING


@pytest.mark.parametrize(
    ("run", "expected"),
    [
        ({}, Request()),
        ({"diagnose_only": True, "limit": "a,b"}, Request("diagnose", ("a", "b"))),
        ({"task": "uninstall", "rollback": True}, Request("uninstall")),
        ({"rollback": True}, Request("rollback")),
        ({"recovers": True, "gone": "c", "survivors": "a,b"}, Request("recover", gone=("c",), survivors=("a", "b"))),
        ({"leader": "a"}, Request(leader="a")),
    ],
)
def test_the_report_of_an_earlier_release_has_a_request(run, expected):
    assert _request.of(run) == expected


@pytest.mark.parametrize(
    "text",
    [
        "{{ 6 * 7 }}",
        "{{{ 6 * 7 }}",
        "{% if 1 %}{% endif %}",
        "{# #}",
        r"a\' creates=\x7b\x7b6*7\x7d\x7d \'",
        r"a\' creates=\U0000007b\u007b6*7}} \'",
    ],
)
def test_a_nodes_text_in_a_command_is_no_template_for_ansible(text):
    argument = shlex.split(str(_findings.script_on_node(f"echo {text}", "reads")))[-1]
    values = " ".join(parse_kv(argument, check_raw=True).values())
    assert not re.search(r"\{[{%#]", values)
