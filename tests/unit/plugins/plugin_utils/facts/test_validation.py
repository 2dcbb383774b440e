# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observations are validated, and no valid one breaks a plan or a diagnosis."""

from __future__ import annotations

import copy
import json
import os
import pathlib
import random
import re
import typing as t

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import probe_runner
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import Observation
from ansible_collections.ringrift.p2p.plugins.modules import node_info
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _text
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _role_options
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis import _diagnosis
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _validation
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology import _plan
from ansible_collections.ringrift.p2p.tests.support import completion, plan_clusters

# `make attack` tries 100000.
MUTATIONS = int(os.environ.get("MUTATIONS", "500"))
ODD = (
    None,
    True,
    -1,
    0,
    2**60,
    1e308,
    float("nan"),
    float("inf"),
    "",
    "\x1b[2J",
    "\ud800",
    [],
    {},
    [[]],
    {"a": 1},
    "x" * 99,
)


def made(hint: t.Any, chance: random.Random) -> t.Any:
    """A random value of this type."""
    if t.is_typeddict(hint):
        return {key: made(inner, chance) for key, inner in _validation.field_types(hint).items()}
    kind, arguments = t.get_origin(hint), t.get_args(hint)
    if type(None) in arguments:
        return None if chance.random() < 0.2 else made(arguments[0], chance)
    if kind is t.Literal:
        return chance.choice(arguments)
    if kind is dict:
        return {chance.choice(("a", "hetzner-cpu1", "/etc/x", "203.0.113.40:8770")): made(arguments[1], chance)}
    if kind is list:
        return [made(arguments[0], chance) for _number in range(chance.randint(0, 2))]
    if hint is str:
        return chance.choice(("", "true", "hetzner-cpu1", "100.64.0.9:8770", "a b", "stale", "orchestrator"))
    return {bool: chance.random() < 0.5, int: chance.randint(0, 9), float: chance.random() * 1000}[hint]


def observation(name: str, seed: int = 1) -> dict[str, t.Any]:
    return {**made(Observation, random.Random(seed)), "node_id": name}


def test_a_real_observation_is_accepted_unchanged(tmp_path: pathlib.Path) -> None:
    (tmp_path / "proc").mkdir()
    seen = probe_runner.observe({"node_id": "a", "port": 1, "files": ["/etc/none"]}, Files(str(tmp_path), "/root"))
    assert _validation.validate(json.loads(json.dumps(seen)), "a") == seen
    here = probe_runner.observe({"node_id": "a", "port": 1, "candidates": ["127.0.0.1:1"]})
    checked = _validation.validate(json.loads(json.dumps(here)), "a")
    assert checked.keys() == here.keys() and checked["candidates"]["127.0.0.1:1"]["tries"] == 3


def test_unknown_keys_are_dropped() -> None:
    answers = observation("a")
    with_more = {**answers, "ansible_facts": {"x": 1}, "disk": {**answers["disk"], "ansible_become_password": "x"}}
    assert _validation.validate(with_more, "a") == _validation.validate(answers, "a")


@pytest.mark.parametrize(
    ("change", "place"),
    [
        ({"time": "now"}, "observation.time"),
        ({"time": True}, "observation.time"),
        ({"time": float("nan")}, "observation.time"),
        ({"node_id": "b"}, "observation.node_id"),
        ({"addresses": "10.0.0.1"}, "observation.addresses"),
        ({"locks": [{}]}, "observation.locks[0]"),
        ({"init": ["systemd"]}, "observation.init"),
        ({"hostname": "x" * _validation.MAX_OBSERVATION_SIZE}, "observation.hostname"),
        ({"addresses": ["x"] * _validation.MAX_OBSERVATION_SIZE}, "observation.addresses"),
    ],
)
def test_an_invalid_observation_is_rejected_with_the_path_of_the_error(change: dict[str, t.Any], place: str) -> None:
    with pytest.raises(_validation.InvalidObservation) as caught:
        _validation.validate({**observation("a"), **change}, "a")
    assert str(caught.value).startswith(place)


def test_control_characters_in_an_observation_are_escaped() -> None:
    answers = {**observation("a"), "hostname": "\x1b]0;x\x07\u202eabc\n", "errors": {"\x1b[2J": "\ud800 é ünï"}}
    found = _validation.validate(answers, "a")
    assert found["hostname"] == "\\x1b]0;x\\x07\\u202eabc\\x0a"
    assert found["errors"] == {"\\x1b[2J": "\\ud800 é ünï"}


def test_voters_and_a_few_other_nodes_watch_the_cluster() -> None:
    names = [f"n{number}" for number in range(100)]
    first = _validation.select_observers(names, ["n1", "n2", "elsewhere"], "run 1")
    assert first[:2] == ["n1", "n2"] and len(first) == 2 + _validation.EXTRA_OBSERVERS and set(first) <= set(names)
    assert first == _validation.select_observers(reversed(names), ["n2", "n1"], "run 1")
    assert first != _validation.select_observers(names, ["n1", "n2"], "run 2")
    assert _validation.select_observers(["a"], [], "r") == ["a"]


def mutate(value: t.Any, chance: random.Random) -> None:
    """Changes the value at one random place."""
    while True:
        keys = list(value) if isinstance(value, dict) else range(len(value)) if isinstance(value, list) else []
        if not keys:
            return
        key = chance.choice(list(keys))
        inner = value[key]
        if not isinstance(inner, (dict, list)) or not inner or chance.random() < 0.2:
            break
        value = inner
    way = chance.random()
    if way < 0.15:
        del value[key]
    elif way < 0.25 and isinstance(value, dict):
        value[chance.choice(("\x1b", "", "a" * 40))] = value.pop(key)
    elif way < 0.35 and isinstance(value, list):
        value.append(copy.deepcopy(chance.choice(ODD)))
    elif way < 0.65 and isinstance(inner, (int, float)) and not isinstance(inner, bool):
        value[key] = chance.choice((-inner, inner * 1e9, inner + 0.5, 0, -1, 2**52))
    elif way < 0.65 and isinstance(inner, str):
        value[key] = chance.choice(
            ("", "\x1b[31m" + inner, inner * 3, "100.64.0.1", "[::1]:x", ":", "²", "1.²", "nobody")
        )
    else:
        value[key] = copy.deepcopy(chance.choice(ODD))


@pytest.mark.slow
def test_no_mutated_observation_breaks_a_run() -> None:
    cluster = plan_clusters.lab()
    names = list(cluster["hosts"])
    chance = random.Random(20261124)
    targets = {name: {"files": {"/etc/x": "aa"}, "generation": "g", "release": "r"} for name in names}
    let_in = 0
    for number in range(MUTATIONS):
        answers = {name: observation(name, number * 31 + index) for index, name in enumerate(chance.sample(names, 3))}
        for value in answers.values():
            for _change in range(chance.choice((0, 1, 1, 2, 5))):
                mutate(value, chance)
        seen, invalid = {}, {}
        for name, value in answers.items():
            try:
                seen[name] = _validation.validate(value, name)
                let_in += 1
            except _validation.InvalidObservation as exc:
                invalid[name] = _text.printable(str(exc), lines=False)
        planned = _plan.plan(cluster, seen, {})
        context = completion.context({"targets": targets, "invalid": invalid})
        result = _diagnosis.diagnose(cluster, planned, seen, _role_options.default_settings(), context)
        shown = json.dumps(result, ensure_ascii=False)
        # JSON escapes control characters.
        assert "\\u001b" not in shown and not any("\ud800" <= character <= "\udfff" for character in shown)
    assert let_in > MUTATIONS / 2


def test_the_documentation_names_each_part_of_an_observation() -> None:
    returned = yaml.safe_load(node_info.RETURN)["observation"]["description"]
    assert re.findall(r"C\((\w+)\)", returned[1]) == list(_validation.OBSERVATION_FIELDS), "run make docs"
