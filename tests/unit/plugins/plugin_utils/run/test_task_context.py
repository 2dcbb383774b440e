# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import types

import pytest
from ansible import context
from ansible.errors import AnsibleActionFail
from ansible.parsing.dataloader import DataLoader
from ansible.utils.vars import load_extra_vars
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.inputs import _task_context

ACTION = types.SimpleNamespace(_templar=types.SimpleNamespace(template=lambda value: value), _loader=DataLoader())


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
    assert (found["p2p_window"], found["p2p_gone"], found["p2p_busy"]) == (180.0, ["a", "b"], "keep_trainings")


@pytest.fixture
def warnings(monkeypatch):
    shown = []
    monkeypatch.setattr(_task_context.display, "warning", shown.append)
    return shown


def run_with(monkeypatch, playbook, *texts, **stored):
    """Return the settings of a run with these -e options, and these variables in the inventory."""
    monkeypatch.setattr(context, "CLIARGS", {"args": [playbook], "extra_vars": texts})
    monkeypatch.setattr(load_extra_vars, "extra_vars", {}, raising=False)
    variables = {**stored, **load_extra_vars(DataLoader())}
    return settings({"a": variables}, **variables)


@pytest.mark.parametrize("playbook", ["ringrift.p2p.stabilize", "site.yml"])
def test_only_an_extra_variable_moves_the_leader(playbook, monkeypatch, warnings, tmp_path):
    (tmp_path / "extra.yml").write_text("p2p_leader: b\n")
    for text in ("p2p_leader=b", '{"p2p_leader": "b"}', f"@{tmp_path}/extra.yml"):
        assert run_with(monkeypatch, playbook, text, p2p_leader="c")["p2p_leader"] == "b"
    assert not warnings
    for value in ("c", {"name": "c"}, "{{ undefined }}"):
        assert run_with(monkeypatch, playbook, "ansible_other=p2p_leader=b", p2p_leader=value)["p2p_leader"] == ""
    assert [warning.split("-e ")[1] for warning in warnings] == ["p2p_leader=c`.", *["p2p_leader=<node>`."] * 2]


def test_a_leader_in_the_variables_of_any_host_causes_one_warning(monkeypatch, warnings):
    extra_vars(monkeypatch)
    assert settings({"a": {}, "b": {"p2p_leader": "b"}})["p2p_leader"] == "" and len(warnings) == 1


@pytest.mark.parametrize("name", ["p2p_protect", "p2p_notify", "orchestrator_hang_seconds"])
def test_an_invalid_value_of_a_later_setting_is_an_error_only_if_it_was_typed_for_the_collection(
    name, monkeypatch, warnings, tmp_path
):
    (tmp_path / "extra.yml").write_text(f"{name}: sometimes\n")
    for text in (f"{name}=sometimes", f'{{"{name}": "sometimes"}}'):
        with pytest.raises(AnsibleActionFail, match=name):
            run_with(monkeypatch, "ringrift.p2p.stabilize", text)
    run_with(monkeypatch, "site.yml", f"{name}=sometimes")
    run_with(monkeypatch, "ringrift.p2p.stabilize", f"@{tmp_path}/extra.yml")
    run_with(monkeypatch, "ringrift.p2p.stabilize", **{name: "sometimes"})
    assert [warning.partition(":")[0] for warning in warnings] == [f"Ignoring the variable {name}"] * 3


def test_a_typo_of_a_later_setting_is_an_error_only_if_it_was_typed_for_the_collection(monkeypatch, warnings):
    with pytest.raises(AnsibleActionFail, match="Did you mean p2p_leader"):
        run_with(monkeypatch, "ringrift.p2p.stabilize", "p2p_leadr=b")
    run_with(monkeypatch, "site.yml", "p2p_leadr=b")
    run_with(monkeypatch, "ringrift.p2p.stabilize", p2p_leadr="b")
    assert warnings == ["Ignoring unknown setting p2p_leadr. Did you mean p2p_leader? (set for a)"] * 2


def test_a_later_setting_takes_a_valid_value_from_anywhere(monkeypatch, warnings):
    assert run_with(monkeypatch, "site.yml", p2p_protect="yes")["p2p_protect"] is True and not warnings


@pytest.mark.parametrize(
    "name, value, intended",
    [
        ("p2p_pause", True, "p2p_paused"),
        ("p2p_pasued", "moving the rack", "p2p_paused"),
        ("p2p_maintainance", True, "p2p_maintenance"),
        ("orchestrator_restrat", False, "orchestrator_restart"),
    ],
)
def test_a_typo_of_an_established_setting_is_an_error_anywhere(name, value, intended, monkeypatch):
    with pytest.raises(AnsibleActionFail, match=f"Did you mean {intended}"):
        run_with(monkeypatch, "site.yml", **{name: value})
