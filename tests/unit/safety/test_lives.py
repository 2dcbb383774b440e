# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Random lives of a training, with an operator who obeys. `make sequences` plays many more."""

import os

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis.work import _free_machines
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts._training_record import Trainings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring.chat import _problem_text
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan.trainings import _placements
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _cluster_question

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences import lives
from ansible_collections.ringrift.p2p.tests.simulation.sequences.invariants import Violation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.obedience import Obedient


@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 12))])
def test_a_life_without_a_cluster_violates_no_invariant(seed):
    lives.play(seed, steps=8)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_a_life_in_a_cluster_violates_no_invariant(seed):
    lives.play(seed, steps=6, has_cluster=True)


# --- each invariant finds its fault ---


def test_advice_that_ends_a_training_is_a_violation(trains, monkeypatch):
    monkeypatch.setattr(Trainings, "needing", lambda *_: None)
    monkeypatch.setattr(_free_machines, "why_needed", lambda *_: None)
    trains.rent(trains.second)
    trains.declare(trains.second)
    with pytest.raises(Violation, match="was told to destroy"):
        for _check in range(6):
            Obedient(trains).wait(1)


def test_a_training_that_no_step_starts_is_a_violation(life, monkeypatch):
    monkeypatch.setattr(_placements, "plan", lambda *_: None)
    life.declare()
    with pytest.raises(Violation, match="neither runs nor is saved"):
        Obedient(life).settle()


def test_a_cluster_that_does_not_exist_is_a_violation(trains, monkeypatch):
    monkeypatch.setattr(_cluster_question, "answer", lambda *_: True)
    with pytest.raises(Violation, match="speaks of|has taken"):
        Obedient(trains).play("diagnose")


def test_a_loss_that_the_chat_omits_is_a_violation(trains, monkeypatch):
    monkeypatch.setattr(_problem_text, "blocks", lambda *_, **__: [])
    trains.destroy(trains.first)
    with pytest.raises(Violation, match="no message names it"):
        Obedient(trains).wait(4)
