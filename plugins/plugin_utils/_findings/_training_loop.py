# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The causes about RingRift's training loop, and about models that only a node has."""

import typing as t

from ...module_utils._ringrift.launch import SELFPLAY_SWITCH, TRAINING_SWITCH
from ._entry import DIAGNOSE, STABILIZE, STABILIZE_NODE, Entry, node_command

Cause = t.Literal[
    "TRAINING_LOOP.stopped", "TRAINING_LOOP.restarting", "TRAINING_LOOP.stalled", "TRAINING_LOOP.ended",
    "TRAINING_LOOP.finished", "TRAINING_LOOP.switched_off", "MODEL_UNSAVED.due", "MODEL_UNSAVED.failing",
    "MODEL_UNSAVED.lost", "TRAINING_LOOP.differs", "TRAINING_LOOP.crashed", "TRAINING_LOOP.waiting",
    "TRAINING_LOOP.lost", "TRAINING_LOOP.idle", "TRAINING_LOOP.plateau", "TRAINING_LOOP.refused", "ONLY_TRAINS",
    "TRAINING_LOOP.unknown", "TRAINING_LOOP.rejected", "TRAINING_LOOP.invalid", "TRAINING_UPDATED", "MACHINE_SILENT",
    "SCHEDULE_BROKEN",
]  # fmt: skip

RETIRE = STABILIZE.with_variables(p2p_gone=["NODE"])
# A run refuses to retire a machine that it still reaches, so this command can't be the next step by itself.
GIVE_UP = f"You can give the machine up: destroy it at its provider, and then run `{RETIRE}`."
AT_PROVIDER = (
    "Look at the machine at your provider first. A restarted pod has a new port: put that into the hosts file, and run "
    "`stabilize`."
)
_STATUS = node_command("systemctl status ringrift-training", "reads")

CAUSES: dict[Cause, Entry] = {
    "TRAINING_LOOP.stopped": Entry(
        "high",
        "A training that should run does not",
        "Fix what its last lines show, and start its unit. If it is meant to be off, disable the unit.",
        first=_STATUS,
    ),
    "TRAINING_LOOP.restarting": Entry(
        "high",
        "The training loop keeps restarting",
        "Fix what its last lines show. If they say `Best model disagrees`, it was stopped during a promotion: copy the "
        "candidate of its last iteration over `models/best.pth`.",
        first=_STATUS,
    ),
    "TRAINING_LOOP.stalled": Entry(
        "high",
        "The training loop makes no progress",
        "Read its last lines, and restart it. On the same commit, it keeps its games, but trains again and loses an "
        "unfinished evaluation.",
        first=_STATUS,
    ),
    "TRAINING_LOOP.crashed": Entry(
        "high",
        "An iteration of a training has crashed",
        "Read its log. If the error comes from its entry or from RingRift's code, correct that. The runner tries three "
        "times in a row.",
        first=_STATUS,
    ),
    "TRAINING_LOOP.waiting": Entry(
        "high",
        "A training waits, because its GPU can't be used",
        "Fix CUDA's error, for example with a restart of the machine, and the training continues by itself. After a "
        "change of the GPU or its driver, `stabilize` replaces the environment. Otherwise, move the training.",
        first=_STATUS,
    ),
    "TRAINING_LOOP.lost": Entry(
        "high",
        "The machine of a training does not respond",
        f"{AT_PROVIDER} If it is gone for good, add another machine to the hosts file, and name that as `node` in the "
        "entry <name>. This then continues the training from its saved set.",
        first=RETIRE,
        waits=True,
    ),
    "TRAINING_LOOP.unknown": Entry(
        "high",
        "The machine of a training can't be checked, so nothing more is saved",
        "<remedy> The training may still run. If the machine is no longer yours, name another as `node` in the entry "
        "<name>, and run `stabilize`.",
        first=DIAGNOSE,
        waits=True,
    ),
    "TRAINING_LOOP.invalid": Entry(
        "high",
        "An entry of p2p_trainings is invalid",
        "Correct it. Until then, checks still save its training, but no run starts, changes or stops any.",
        first=DIAGNOSE,
        waits=True,
    ),
    "TRAINING_LOOP.rejected": Entry(
        "medium",
        "A training's new version has failed",
        "It continues with the version that has worked. To keep that, undo the update or the edit. Otherwise, correct "
        "its entry and run `stabilize`, or RingRift's code and run `update`. To try the same again, run "
        f"`{STABILIZE_NODE}`.",
        first=_STATUS,
    ),
    "TRAINING_UPDATED": Entry(
        "info", "A training has finished an iteration with its new version", "No action is needed.", first=DIAGNOSE
    ),
    "MACHINE_SILENT": Entry(
        "medium",
        "A machine without a training can't be reached, and may still bill",
        "Make sure that it is destroyed at its provider, and then retire it.",
        first=RETIRE,
    ),
    "SCHEDULE_BROKEN": Entry(
        "high",
        "The scheduled check can't run, so nothing saves the trainings or alerts you",
        "`stabilize` renews it, with its interval and its options.",
        first=STABILIZE,
    ),
    "TRAINING_LOOP.idle": Entry(
        "high",
        "A machine that only trains has no training",
        f"{GIVE_UP} To use it instead, declare a training for it.",
        first=DIAGNOSE,
    ),
    "TRAINING_LOOP.plateau": Entry(
        "high",
        "The training loop reports a plateau",
        "The training continues, and may still promote a candidate. Look at its curve in the report, and decide "
        "whether to change its options or to stop it.",
        first=_STATUS,
    ),
    "TRAINING_LOOP.refused": Entry(
        "high",
        "The training loop's quality gate keeps refusing its candidates",
        "The training continues without the data of these iterations. Read the gate's warnings under `quality_gate` in "
        "its metrics, and decide whether to change its options or to stop it.",
        first=_STATUS,
    ),
    "TRAINING_LOOP.ended": Entry(
        "high",
        "A training has ended before its last iteration",
        "Start it again, unless you have ended it. If its files are gone, continue from its last saved set (see "
        "docs/trainings.md#what-is-saved).",
        first=_STATUS,
        is_over=True,
    ),
    "TRAINING_LOOP.finished": Entry(
        "info", "The training loop has finished its iterations", "Start it again to train further.", first=_STATUS
    ),
    "TRAINING_LOOP.switched_off": Entry(
        "info",
        "The training loop is switched off",
        f"To run it, set {SELFPLAY_SWITCH} and {TRAINING_SWITCH} to true in /etc/ringrift/node.conf, and start its "
        "unit.",
        first=_STATUS,
    ),
    "TRAINING_LOOP.differs": Entry(
        "medium",
        "A training is not as p2p_trainings declares it",
        "`stabilize` starts, changes, moves and stops the trainings of this controller (see docs/trainings.md).",
        first=STABILIZE,
    ),
    "ONLY_TRAINS": Entry(
        "info",
        "The machine is only for declared trainings",
        "No action is needed. It has no orchestrator, because that would get no work.",
        first=DIAGNOSE,
    ),
    # Every iteration of a healthy loop leads to this, so it only counts as a repair once the copy is overdue.
    "MODEL_UNSAVED.due": Entry(
        "low",
        "The training loop's latest files are not saved yet",
        "`stabilize` and the scheduled check copy them to `p2p_networks_directory`.",
    ),
    "MODEL_UNSAVED.failing": Entry(
        "high",
        "The training loop's latest files are still only on its node",
        "`stabilize` copies them to `p2p_networks_directory`, or says why it can't.",
        "A copy must leave 1 GB free. If the evidence shows no failure, run `schedule` again.",
        repair="models",
    ),
    "MODEL_UNSAVED.lost": Entry(
        "medium",
        "A finished model, or a file that a training needs, is gone and has no copy",
        "Train it again. The scheduled check fetches such models before the next training can overwrite them.",
        is_over=True,
    ),
}
