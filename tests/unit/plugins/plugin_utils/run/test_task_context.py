# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import types

import pytest
from ansible import context
from ansible.errors import AnsibleActionFail
from ansible.parsing.dataloader import DataLoader
from ansible.utils.vars import load_extra_vars
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _task_context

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


@pytest.mark.parametrize("playbook", ["ringrift.p2p.stabilize", "site.yml"])
@pytest.mark.parametrize("name", ["p2p_soak", "p2p_notify", "orchestrator_hang_seconds", "orchestrator_remote_healers"])
def test_an_invalid_value_is_an_error_anywhere(playbook, name, monkeypatch):
    with pytest.raises(AnsibleActionFail, match=name):
        run_with(monkeypatch, playbook, **{name: "sometimes"})


@pytest.mark.parametrize("playbook", ["stabilize", "diagnose", "rollback", "pause", "update"])
@pytest.mark.parametrize("name", ["p2p_preferred_leader", "p2p_leadr", "dry_run", "ticket"])
def test_a_playbook_of_the_collection_refuses_an_unknown_typed_name_once(playbook, name, monkeypatch, warnings):
    with pytest.raises(AnsibleActionFail) as caught:
        run_with(monkeypatch, f"ringrift.p2p.{playbook}", f"{name}=b")
    assert [name in line for line in str(caught.value).splitlines()[1:]] == [True]
    assert not warnings


def test_an_own_playbook_keeps_its_own_variables(monkeypatch):
    assert run_with(monkeypatch, "site.yml", "ticket=17 p2p_preferred_leader=b", p2p_windows="many")["p2p_leader"] == ""


@pytest.mark.parametrize("value", ["v3", "main", 1.10, "{{ release }}"])
def test_a_typo_of_one_host_is_refused_although_another_host_has_the_setting(value, monkeypatch):
    monkeypatch.setattr(context, "CLIARGS", {"args": ["ringrift.p2p.stabilize"]})
    hosts = {"a": {"orchestrator_revision": "v2"}, "b": {"orchestrator_revison": value}}
    with pytest.raises(AnsibleActionFail, match=r"Did you mean orchestrator_revision\? \(set for b\)"):
        settings(hosts, **hosts["a"])


@pytest.mark.parametrize(
    "name, value, intended",
    [
        ("p2p_pause", True, "p2p_paused"),
        ("p2p_pasued", "moving the rack", "p2p_paused"),
        ("p2p_maintainance", True, "p2p_maintenance"),
        ("orchestrator_restrat", False, "orchestrator_restart"),
    ],
)
def test_a_typo_that_would_change_a_setting_is_an_error_anywhere(name, value, intended, monkeypatch):
    with pytest.raises(AnsibleActionFail, match=f"Did you mean {intended}"):
        run_with(monkeypatch, "site.yml", **{name: value})


@pytest.mark.parametrize("name", ["orchestrator_update", "p2p_force_restart", "p2p_protect", "p2p_protect_by_restart"])
@pytest.mark.parametrize("playbook", ["ringrift.p2p.stabilize", "site.yml"])
def test_a_former_option_for_a_task_is_refused_wherever_it_is_set(monkeypatch, name, playbook):
    with pytest.raises(AnsibleActionFail) as error:
        run_with(monkeypatch, playbook, **{name: "yes"})
    assert str(error.value).count(name) == 1
    assert "import the playbook ringrift.p2p." in str(error.value)


@pytest.mark.parametrize(
    ("playbook", "value"), [("ringrift.p2p.diagnose", True), ("ringrift.p2p.update", False), ("site.yml", ["ssh"])]
)
def test_a_former_option_stops_no_check_and_no_run_in_which_it_requests_nothing(monkeypatch, playbook, value):
    assert "p2p_protect" not in run_with(monkeypatch, playbook, p2p_protect=value)
