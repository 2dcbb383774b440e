# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - diagnose - a lost model is found by comparing the worker's files with the leader's, so a crash and a training that outlasts its claim are
    covered. The finding has a command that copies the model to a new file on the leader, and queues it for evaluation.
  - diagnose - each GPU is evaluated by its own trainings (``NO_WORK.trainings_fail``, ``NO_WORK.no_training``), and a training on a node without a
    GPU is reported (``NO_WORK.trains_without_gpu``).
bugfixes:
  - diagnose - a finding about failed work stays until that work succeeds. A busy GPU, a restart or deleted queue items no longer resolve it.
  - diagnose - a slow ``/models/inventory`` no longer hides the leader's queue (``NO_WORK.models_unknown``).
  - diagnose - ``NO_WORK.refused`` is also reported if the leader has restarted shortly before the hosts file was edited.
  - diagnose - healthy trainings no longer raise ``WORK_STUCK.no_results``. That cause and ``NO_WORK.no_games`` are no longer reported, and stay valid
    in mutes. ``history.activity.deliveries`` in ``report.json`` is always empty, and ``observation.games_unchanged_since`` is always null.
