# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The catalogue of causes, and the table of rules."""

from __future__ import annotations

import inspect
import pkgutil
import re
import typing as t
from importlib import import_module
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils import _diagnosis
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis._rules import RULES
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _advice, _catalogue
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings._catalogue import CATALOGUE, CAUSES
from ansible_collections.ringrift.p2p.tests.support.any_finding import causes_of

PLUGIN_UTILS = Path(_diagnosis.__file__).parents[1]
SOURCE = "".join(path.read_text() for path in PLUGIN_UTILS.rglob("*.py") if path.parent.name != "_findings")


def test_the_types_list_every_code_and_cause():
    assert sorted(CATALOGUE) == list(t.get_args(_catalogue.Code))
    assert sorted(CAUSES) == sorted(t.get_args(_catalogue.Cause))
    assert {_catalogue.code_of(cause) for cause in CAUSES} == set(CATALOGUE)


@pytest.mark.parametrize("code", CATALOGUE)
def test_a_mute_of_one_cause_cannot_be_mistaken_for_one_of_its_code(code):
    causes = causes_of(code)
    assert causes == [code] or (len(causes) > 1 and code not in causes)


def test_each_cause_has_its_own_summary():
    assert len({entry.summary for entry in CAUSES.values()}) == len(CAUSES)


@pytest.mark.parametrize("cause", CAUSES)
def test_an_entry_is_complete(cause):
    entry = CAUSES[cause]
    assert entry.summary and not entry.summary.endswith(".")
    assert entry.remedy.endswith((".", ":"))
    assert entry.first


def test_only_a_severe_cause_keeps_a_node_from_joining():
    assert {entry.severity for entry in CAUSES.values() if entry.prevents_joining} <= set(_catalogue.SEVERE)


def test_no_advice_is_a_limited_check_because_that_gives_no_verdict():
    commands = [entry.first for entry in (*CAUSES.values(), *_advice.OBSTACLES.values())]
    assert not [command for command in commands if "diagnose -l" in (command or "")]
    assert not re.search(r"DIAGNOSE} -l", SOURCE)


def test_every_rule_is_in_the_table():
    modules = pkgutil.walk_packages(_diagnosis.__path__, f"{_diagnosis.__name__}.")
    functions = (function for module in modules for function in vars(import_module(module.name)).values())
    rules = {item for item in functions if inspect.isfunction(item) and re.fullmatch(r"find|check_\w+", item.__name__)}
    takes_view = {rule for rule in rules if list(inspect.signature(rule).parameters) in (["view"], ["node"])}
    assert takes_view - set(RULES) == set()


def test_every_entry_is_used():
    assert [name for name in (*CAUSES, *_advice.OBSTACLES, *_advice.HINTS) if f'"{name}"' not in SOURCE] == []


def test_no_decision_reads_prose():
    text = r"""\[["'](summary|remedy|headline)["']\]"""
    assert not re.findall(rf"{text}(\.lower\(\))? (?:[=!]=|in |not in )|(?:[=!]=| in) \w+{text}", SOURCE)
