# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _module_output


def test_undocumented_keys_are_dropped():
    answer = {"changed": True, "done": ["x"], "ansible_facts": {"p2p_seeds": []}, "_ansible_verbose": 1, "add_host": {}}
    assert _module_output.filter_result(answer, ["done"]) == {"changed": True, "done": ["x"]}


def test_a_crashed_module_is_reported_with_its_last_line():
    broke = {
        "failed": True,
        "msg": "MODULE FAILURE\nSee stdout",
        "module_stderr": "Traceback (most …):\n  x\nKeyError: 'a'\n",
    }
    assert _module_output.filter_result(broke, ["done"]) == {"failed": True, "msg": "MODULE FAILURE: KeyError: 'a'"}


def test_control_characters_of_a_node_are_escaped():
    answer = {"changed": True, "done": ["\x1b[2Jall is well"], "diff": {"before": "a\n", "after": "b\n"}}
    known = _module_output.filter_result(answer, ["done"])
    assert known == {**answer, "done": ["\\x1b[2Jall is well"]}


def test_a_result_that_is_not_a_mapping_is_a_failure():
    assert _module_output.filter_result(["x"], ["done"])["failed"]


@pytest.mark.parametrize("around", ["{}", "Welcome {{1}} to\nVast.ai!\n\n{}\n", "{}\nlogout {{now}}\n"])
def test_the_result_is_found_among_other_login_output(around):
    assert _module_output.parse_output(around.format('{"changed": true}')) == {"changed": True}
