# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An undo is refused while another run works, also on a step for which that run holds no lease."""

from __future__ import annotations

import json
import os

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.controller import Run

pytestmark = pytest.mark.slow
PLAY = "ansible-playbook playbooks/"


def declare_training(operator):
    network, settings = operator.cluster.folder / "first.pth", operator.cluster.folder / "group_vars/p2p.yml"
    network.write_text("untrained")
    entry = {"node": operator.workers[0], "network": str(network), "iterations": 50}
    settings.parent.mkdir(exist_ok=True)
    settings.write_text(json.dumps({"p2p_trainings": {"lane": entry}}))


def status(run):
    return run.report["result"]["status"]


@pytest.mark.parametrize(
    ("option", "undo"),
    [
        ({"step": "install_training"}, "rollback.yml"),
        ({"step": "install_training"}, "uninstall.yml --check"),
        ({"what": "end"}, "rollback.yml"),
    ],
    ids=["a training's code", "a preview of an uninstall", "the verification"],
)
def test_an_undo_is_refused_until_the_update_has_its_report(monkeypatch, option, undo):
    with simulation.at_work(leader="hetzner-0", workers=1) as operator:
        declare_training(operator)
        operator.type(f"{PLAY}setup.yml")
        commit, action, undos = operator.push(), Run._action, []

        def undo_in_another_terminal(run, task, name, *arguments):
            if run.command.playbook == "update" and task[name] == option and not undos:
                with pytest.MonkeyPatch.context() as patch:
                    patch.setattr(os, "getppid", os.getpid)
                    undos.append(operator.type(PLAY + undo))
            return action(run, task, name, *arguments)

        monkeypatch.setattr(Run, "_action", undo_in_another_terminal)
        update = operator.type(f"{PLAY}update.yml")
        assert [status(run) for run in undos] == ["refused"], operator.transcript()
        assert undos[0].report["next"]["why"].startswith("Wait for the update of ")
        assert (status(update), operator.on(commit)) == ("done", list(operator.nodes)), operator.transcript()
        assert status(operator.type(PLAY + undo)) in ("done", "preview"), operator.transcript()
