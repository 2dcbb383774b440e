# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types of the settings agree with the argument specifications of the roles."""

from __future__ import annotations

import types
import typing as t

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _settings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _role_options, _types
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file import _host_entry, _values

KINDS = {"int": int, "float": float, "bool": bool, "str": str, "path": str, "list": list, "dict": dict}
OF_RUN = {name: option for name, option in _role_options.options("p2p").items() if not option.get("no_log")}
OF_NODE = {name.removeprefix("orchestrator_"): option for name, option in _role_options.options("orchestrator").items()}


def without_none(hint):
    is_optional = t.get_origin(hint) in (t.Union, types.UnionType) and type(None) in t.get_args(hint)
    return t.get_args(hint)[0] if is_optional else hint


@pytest.mark.parametrize(("record", "options"), [(_settings.Settings, OF_RUN), (_types.RoleOptions, OF_NODE)])
def test_each_option_has_a_key_of_its_type(record, options):
    assert record.__required_keys__ == options.keys()
    hints = t.get_type_hints(record)
    for name, option in options.items():
        hint = without_none(hints[name])
        if "choices" in option:
            assert t.get_args(hint) == tuple(option["choices"]), name
        elif option["type"] != "raw":
            assert (t.get_origin(hint) or hint) is KINDS[option["type"]], name


def test_a_setting_of_a_run_may_be_none_only_if_it_has_no_default():
    hints = t.get_type_hints(_settings.Settings)
    optional = {name for name in OF_RUN if hints[name] is not without_none(hints[name])}
    unset = {name for name, option in OF_RUN.items() if "default" not in option and option["type"] != "raw"}
    assert optional == {name for name in unset if _role_options.defaults("p2p").get(name) is None}


def test_the_tables_of_settings_have_only_settings():
    known = {*_role_options.options("p2p"), *_role_options.options("orchestrator")}
    assert {*_settings.RANGES, *_settings.DURATIONS} <= known


def test_each_converted_key_of_a_hosts_entry_has_a_type():
    assert _host_entry.EntryValues.__annotations__.keys() == _values.KINDS.keys()
