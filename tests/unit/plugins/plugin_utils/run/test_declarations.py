# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The setting `p2p_trainings`, as people write it, and the stored ownership."""

import json
from pathlib import Path

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _declarations, _ownership

ENTRY = {"node": "vast-1", "network": "~/start.pth", "iterations": 50}


def test_options_become_words_whatever_their_spelling():
    options = (
        "{board_type: hex8, --num-players: 2, lr: 1e-4, skip-probes: yes, skip-quality-gate: no, model-version: v3}"
    )
    declared, errors = _declarations.parse({"a": {**ENTRY, "iterations": "50", "options": yaml.safe_load(options)}})
    words = "--board-type=hex8 --lr=1e-4 --lr-schedule=fixed --model-version=v3 --num-players=2 --skip-probes".split()
    assert (declared["a"]["options"], declared["a"]["iterations"], errors) == (words, 50, [])


@pytest.mark.parametrize(
    ("changes", "error"),
    [
        *(({"options": {name: "x"}}, "itself") for name in ("work-dir", "work", "model", "iterations", "log_file")),
        ({"options": {"supplemental-data-dir": "x"}}, "would be lost"),
        ({"options": {"train-window": 5, "train_window": 6}}, "twice"),
        ({"options": {"lr": [1]}}, "expected a name"),
        ({"options": "--lr 1"}, "expected a mapping"),
        ({"iteration": 5}, "Did you mean iterations?"),
        ({"board-type": "hex8"}, "under options"),
        *(({"iterations": value}, "whole number") for value in (0, True, 1.5, None)),
        ({"node": ["a", "b"]}, "one node"),
        ({"series": "a/b-1"}, "either network"),
        ({"network": None}, "either network"),
        *(({"revision": value}, "ID of a commit") for value in ("main", 1234567)),
    ],
)
def test_a_mistake_names_its_place(changes, error):
    declared, (message,) = _declarations.parse({"a": {**ENTRY, **changes}})
    assert not declared and message.startswith("p2p_trainings.a: ") and error in message


def test_all_mistakes_come_at_once():
    names = ("good", "../up", "my_selfplay", "train_py")
    entries = {name: {**ENTRY, "node": name} for name in names} | {"twin": {**ENTRY, "node": "Good"}, "text": "vast-1"}
    declared, errors = _declarations.parse(entries)
    assert list(declared) == ["good"] and len(errors) == 5


def test_the_sample_of_the_ownership_opens(tmp_path):
    sample = json.loads((Path(__file__).resolve().parents[4] / "fixtures/training.json").read_text())["ownership"]
    (tmp_path / "vast-1/hex8_2p-1").mkdir(parents=True)
    (tmp_path / "vast-1/hex8_2p-1/training.json").write_text(json.dumps(sample))
    assert _ownership.find(str(tmp_path))["hex8_2p"][0] == sample
