# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Invalid settings are rejected, and all validation errors are reported."""

from __future__ import annotations

import pathlib
import re

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _settings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _role_options


class Vaulted:
    """An inline `!vault` value, which is not a string but converts to one."""

    def __init__(self, text):
        self.text = text

    def __str__(self):
        return self.text


def test_all_validation_errors_are_reported_at_once():
    given = {"p2p_window": "soon", "p2p_batch": 0, "p2p_fail_on": "bad", "p2p_add_relays": "perhaps", "p2p_timeout": 60}
    found, faults = _settings.validate(_role_options.options("p2p"), given)
    assert len(faults) == 4, faults
    for name in ("p2p_window", "p2p_batch is 0; expected a value from 1 to 100", "p2p_fail_on", "p2p_add_relays"):
        assert any(name in fault for fault in faults), (name, faults)
    assert found["p2p_timeout"] == 60.0


def test_values_of_the_command_line_get_their_types():
    given = {"p2p_window": "12", "p2p_add_relays": "true", "p2p_relay_capacity": "", "p2p_seeds_count": "5"}
    found, faults = _settings.validate(_role_options.options("p2p"), given)
    assert not faults
    assert found["p2p_window"] == 12.0 and found["p2p_add_relays"] is True and found["p2p_seeds_count"] == 5
    assert "p2p_relay_capacity" not in found


def test_a_vaulted_token_is_accepted_and_a_number_is_not():
    found, faults = _settings.validate(
        _role_options.options("orchestrator"), {"orchestrator_cluster_token": Vaulted("s3cret")}
    )
    assert found["orchestrator_cluster_token"] == "s3cret" and not faults
    _found, faults = _settings.validate(_role_options.options("orchestrator"), {"orchestrator_cluster_token": 12345678})
    assert faults == ["orchestrator_cluster_token must be a string"] and "12345678" not in str(faults)


def test_a_token_with_curly_quotes_is_rejected_without_showing_it():
    (fault,) = _settings.validate(
        _role_options.options("orchestrator"), {"orchestrator_cluster_token": "\u201cs3cret\u201d"}
    )[1]
    assert fault.startswith("orchestrator_cluster_token ") and "s3cret" not in fault


def test_an_empty_value_counts_as_not_set():
    given = {"orchestrator_consensus": "", "orchestrator_port": None, "orchestrator_restart": "no"}
    assert _settings.validate(_role_options.options("orchestrator"), given) == ({"orchestrator_restart": False}, [])


def test_every_default_passes_its_own_check():
    for role in ("p2p", "orchestrator", "vast"):
        defaults = {name: value for name, value in _role_options.defaults(role).items() if "{{" not in str(value)}
        assert _settings.validate(_role_options.options(role), defaults)[1] == [], role


def known():
    return {*_role_options.options("p2p"), *_role_options.options("orchestrator")}


def test_a_misspelt_setting_suggests_the_right_one():
    given = ["p2p_windw", "p2p_seed_count", "p2p_fail_om", "orchestrator_restrat", "orchestrator_sandbo", "p2p_window"]
    faults = _settings.find_misspelt(given, known())
    assert len(faults) == 5 and faults["orchestrator_restrat"] == "orchestrator_restart"


@pytest.mark.parametrize(
    "given, meant",
    [
        ("orchestator_restart", "orchestrator_restart"),
        ("orchestrater-port", "orchestrator_port"),
        ("P2pWindow", "p2p_window"),
        ("p2p.window", "p2p_window"),
        ("orchestrator_token", "orchestrator_cluster_token"),
    ],
)
def test_a_typo_anywhere_in_a_setting_name_is_detected(given, meant):
    assert _settings.find_misspelt([given], known()) == {given: meant}


@pytest.mark.parametrize(
    ("variables", "given", "option"),
    [
        ({"p2p_dry_run": "true"}, True, "--check"),
        ({"dry_run": True}, False, "--check"),
        ({"p2p_check_only": True}, True, "--check"),
        ({"p2p_limit": "vast"}, True, "-l"),
        ({"limit": "vast"}, True, "-l"),
        ({"p2p_dry_run": "false"}, True, None),
        # Of the inventory.
        ({"p2p_host": {"ssh_host": "x"}}, False, None),
        # The operator's own, which another variable uses.
        ({"dry_run": True, "p2p_busy": "{{ 'leave' if dry_run else 'wait' }}"}, True, None),
    ],
)
def test_a_variable_cannot_ask_for_a_check_or_a_limit(variables, given, option):
    texts = [f"{name}=x" for name in variables] + [f'{{"{name}": "x"}}' for name in variables]
    faults = _settings.ineffective_variables(variables, texts if given else ())
    assert [option in fault for fault in faults] == ([True] if option else [])


def test_variables_of_the_collection_are_not_misspelt_settings():
    root = pathlib.Path(_settings.__file__).parents[3]
    files = [*root.glob("roles/*/tasks/*.yml"), *root.glob("playbooks/*.yml"), *root.glob("plugins/inventory/*.py")]
    names = {name for file in files for name in re.findall(r"\b(?:p2p|orchestrator)_\w+", file.read_text())}
    assert {"p2p_provider", "p2p_judged", "p2p_leases", "p2p_report_written"} <= names
    assert _settings.find_misspelt(names, known()) == {}


@pytest.mark.parametrize("value", ["beta-1, gamma-1", '["beta-1","gamma-1"]', "beta-1,gamma-1", ["beta-1", "gamma-1"]])
def test_a_list_is_read_as_people_type_it(value):
    found, faults = _settings.validate(_role_options.options("p2p"), {"p2p_gone": value})
    assert (found, faults) == ({"p2p_gone": ["beta-1", "gamma-1"]}, [])


VALUES = {
    "p2p_gone": {("a", "b"): ["a,b", "a, b,", "a b", "a; b", "a\nb", "- a\n- b", "a and b", "['a','b']", ["a, b"]]},
    "p2p_add_relays": {
        True: ["yes", "Y", "on", "1", 1, "enabled", "true,", "\u201ctrue\u201d"],
        False: ["no", "off", 0, "disabled"],
    },
    "p2p_window": {
        180.0: ["180", "180 ", "'180'", "180s", "3m", "3 min", "3 minutes", "2m 60s"],
        3600.0: ["1h", "60m", "1 hr"],
    },
    "p2p_lag_limit_ms": {1000.0: ["1000", "1000ms", "1s"]},
    "orchestrator_stop_seconds": {120: ["120", "2m", 120.0]},
    "p2p_batch": {30: ["30", "30%", "30 %", 30.0]},
    "orchestrator_port": {8770: ["8770", "08770", ":8770", "8770,"]},
    "p2p_busy": {"wait": ["Wait", "WAIT,", "'wait'"]},
    "orchestrator_user": {"ubuntu": ["ubuntu ", "'ubuntu'", "\u201cubuntu\u201d", "\u00a0ubuntu"]},
    "orchestrator_environment": {
        ("A", "B"): ["A=1 B=2", "A=1\nB=2\n"],
        ("A",): [{"A": "1"}, "A=1", '{"A": "1"}', "{A: 1}"],
    },
}


@pytest.mark.parametrize("name", VALUES)
def test_a_value_is_read_as_people_type_it(name):
    options = _role_options.options(name.partition("_")[0])
    for right, texts in VALUES[name].items():
        for text in texts:
            found, faults = _settings.validate(options, {name: text})
            value = found.get(name)
            assert (tuple(value) if isinstance(value, (list, dict)) else value, faults) == (right, []), text


@pytest.mark.parametrize(
    "name, value, meant",
    [
        ("p2p_window", "3x", "seconds"),
        ("p2p_window", True, "seconds"),
        ("p2p_batch", "0.3", "a whole number"),
        ("p2p_window", "inf", "2 to 3600"),
        ("p2p_lag_limit_ms", "1.500", "milliseconds"),
        ("orchestrator_stop_seconds", "infinity", "seconds"),
        ("orchestrator_stop_seconds", float("inf"), "seconds"),
        ("p2p_disk_limit_percent", "0.85", "85"),
        ("p2p_disk_limit_percent", "15% free", "a number"),
        ("p2p_busy", "restrt", "did you mean restart?"),
        ("p2p_add_relays", "perhaps", "true or false"),
        ("orchestrator_port", "8770-8780", "a whole number"),
        ("p2p_gone", {"a": 1}, "a list"),
        ("p2p_pinned_seeds", "h:1", "a list of mappings"),
    ],
)
def test_an_ambiguous_value_is_rejected_and_shown(name, value, meant):
    (fault,) = _settings.validate(_role_options.options(name.partition("_")[0]), {name: value})[1]
    assert fault.startswith(f"{name} is ") and str(value) in fault and meant in fault


def test_the_values_of_a_mapping_are_not_shown():
    given = {"orchestrator_environment": ["TOKEN=s3cret"], "orchestrator_extra_args": {"--auth-token": "s3cret"}}
    faults = _settings.validate(_role_options.options("orchestrator"), given)[1]
    assert len(faults) == 2 and "s3cret" not in str(faults)


def test_settings_of_all_hosts_are_validated_and_reported_together():
    run, nodes = _role_options.options("p2p"), _role_options.options("orchestrator")
    variables = {
        "a": {"p2p_window": 10},
        "b": {"orchestrator_port": "eight", "p2p_maintenance": "disk", "orchestrator_path": "{{ x }}"},
        "c": {"orchestrator_port": "eight", "orchestrator_restrat": False},
    }
    faults, warnings = _settings.validate_host_variables(run, nodes, variables, {"p2p_timeot": 60})
    assert len(faults) == 3 and not warnings
    (message,) = _settings.inconsistent_settings(run, variables)
    assert message.startswith("p2p_window applies to the whole run, but has another value for a than")
    for words in ("'eight'", "Did you mean orchestrator_restart?", "Did you mean p2p_timeout?"):
        assert any(words in fault for fault in faults), words
    assert any(fault.endswith("(set for b, c)") for fault in faults)


TOKEN = "0123456789abcdef0123456789abcdef"


@pytest.mark.parametrize(
    "own, warned",
    [
        ({"orchestrator_token": TOKEN, "orchestrator_cluster_token": "{{ orchestrator_token }}"}, False),
        ({"orchestrator_args": ["-v"], "their_unit": {"command": "{{ ['x'] + orchestrator_args }}"}}, False),
        ({"orchestrator_ports": [8770, 8772]}, True),
        ({"orchestrator_restarts": True}, True),
        # Written as 0123456.
        ({"orchestrator_revision": 42798}, True),
        ({"orchestrator_revision": "0123456"}, False),
    ],
)
def test_an_operators_own_variable_is_accepted(own, warned):
    """A variable is accepted if others refer to it, or if its value would change nothing as the setting it resembles.

    If it may still be a mistake, there is a warning.
    """
    found = _settings.validate_host_variables(
        _role_options.options("p2p"), _role_options.options("orchestrator"), {"a": own}, {}, has_own_playbook=True
    )
    assert found.errors == [] and bool(found.warnings) == warned


@pytest.mark.parametrize("name", ["orchestrator_firewall_sources", "orchestrator_requirements_files", "p2p_gone"])
def test_an_empty_text_leaves_a_list_as_it_is(name):
    assert _settings.validate(_role_options.options(name.partition("_")[0]), {name: ""}) == ({}, [])


def test_a_time_may_be_switched_off():
    assert _settings.validate(_role_options.options("p2p"), {"p2p_busy_wait": False}) == ({"p2p_busy_wait": 0}, [])


def test_quotes_within_an_item_of_a_list_stay():
    found, _faults = _settings.validate(
        _role_options.options("orchestrator"), {"orchestrator_extra_args": "--name='a b'"}
    )
    assert found == {"orchestrator_extra_args": ["--name='a b'"]}


@pytest.mark.parametrize("given", ["--port 8771", ["--port 8771"], "--a=1 --b=2"])
def test_two_arguments_in_one_item_are_refused(given):
    (fault,) = _settings.validate(_role_options.options("orchestrator"), {"orchestrator_extra_args": given})[1]
    assert fault.startswith("orchestrator_extra_args ") and "8771" not in fault


def test_choices_ignore_case():
    found, faults = _settings.validate(_role_options.options("orchestrator"), {"orchestrator_consensus": " Raft"})
    assert (found, faults) == ({"orchestrator_consensus": "raft"}, [])


@pytest.mark.parametrize("used", (5, 50, 70, 85))
def test_the_disk_limit_is_the_used_percentage(used):
    given = {"p2p_disk_limit_percent": used}
    assert _settings.validate(_role_options.options("p2p"), given) == (given, [])
