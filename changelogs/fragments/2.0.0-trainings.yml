# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - >-
    Jobs - a run cordons the GPU nodes that it will restart, so that they claim no new work. It no longer waits for a training that RingRift has
    abandoned or pushed, if the keeper holds it.
  - >-
    Models - ``stabilize`` copies the finished models that the leader lacks to ``models/recovered_*`` on its machine.
minor_changes:
  - >-
    Findings - ``NO_WORK.training_abandoned`` reports that RingRift stops waiting for trainings after 300 s, and ``NO_WORK.training_pushed`` that
    the leader pushes trainings. ``NO_WORK.model_stranded`` lists their models.
  - >-
    Long wait - the Mac's restart and the removal of the scheduled check follow it, and it starts nothing after its deadline.
breaking_changes:
  - >-
    Settings - all playbooks default to ``p2p_busy=keep_trainings`` and ``p2p_busy_wait=360``, and ``setup`` no longer stores these settings.
    Delete both lines from ``group_vars/p2p.yml``. To keep waiting for self-play, set ``p2p_busy`` to ``wait``.
  - >-
    ``rollback`` and ``uninstall`` wait for the trainings and gauntlets of working nodes. Pass ``-e p2p_busy=restart`` to give them up.
  - >-
    Findings - ``NO_WORK.model_missing`` is of high severity, and replaces ``NO_WORK.models_missing``. Rename the latter in your mutes.
bugfixes:
  - >-
    Models - the remedy for a missing model no longer queues its copy for evaluation, where RingRift rated another model in its name.
  - >-
    Long wait - a node whose orchestrator has stopped no longer counts as updated.
