# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import types

import pytest
from ansible import context
from ansible.errors import AnsibleActionFail
from ansible.parsing.dataloader import DataLoader
from ansible.utils.vars import load_extra_vars
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run import _task_context

ACTION = types.SimpleNamespace(_templar=types.SimpleNamespace(template=lambda value: value))


class HostVars(dict):
    """Like Ansible's `hostvars`: the variables of each host, without rendered templates."""

    raw_get = dict.__getitem__


def settings(hosts, **given):
    return _task_context.validated_settings(
        ACTION, {"hostvars": HostVars(hosts), "ansible_play_hosts_all": list(hosts), **given}
    )


def extra_vars(monkeypatch, *texts):
    """Pass these -e options to Ansible."""
    monkeypatch.setattr(context, "CLIARGS", {"extra_vars": texts})
    monkeypatch.delattr(load_extra_vars, "extra_vars", raising=False)


def test_all_wrong_settings_of_all_hosts_are_reported_together(monkeypatch):
    hosts = {
        "hetzner-1": {},
        "vast-1": {"orchestrator_restrat": False, "orchestrator_port": "eight"},
        "vast-2": {"my_own": 1},
    }
    extra_vars(monkeypatch, "p2p_add_relays")
    with pytest.raises(AnsibleActionFail) as caught:
        settings(hosts, p2p_batch=0)
    for words in (
        "Did you mean orchestrator_restart? (set for vast-1)",
        "'eight'",
        "write -e p2p_add_relays=VALUE",
        "p2p_batch",
    ):
        assert words in str(caught.value)


@pytest.mark.parametrize(
    "given, whole",
    [
        (["p2p_pause_reason=moving the rack"], "moving the rack"),
        (["p2p_pause_reason='moving the rack'"], "moving the rack"),
        (["p2p_window=5 p2p_pause_reason=moving the rack", "mine=1 or 2"], "moving the rack"),
        (["p2p_pause_reason=moving the rack", "p2p_pause_reason=disks"], "disks"),
        (["p2p_pause_reason=moving the rack", '{"p2p_pause_reason": "disks"}'], "disks"),
        (["p2p_pause_reason=disks", "verbose"], "disks"),
    ],
)
def test_a_value_on_the_command_line_may_contain_spaces(given, whole, monkeypatch):
    extra_vars(monkeypatch, *given)
    assert settings({"a": {}}, **load_extra_vars(DataLoader()))["p2p_pause_reason"] == whole


def test_missing_settings_get_their_defaults():
    found = settings({"a": {"my_own": 1}}, p2p_window="3m", p2p_gone="a b")
    assert (found["p2p_window"], found["p2p_gone"], found["p2p_busy"]) == (180.0, ["a", "b"], "wait")
