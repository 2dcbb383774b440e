# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - The scheduled check and ``stabilize`` save each training loop's best network and metrics in ``p2p_networks_directory``. Run ``schedule.yml``
    again to enable that.
  - A check judges a training loop by its progress (``TRAINING_LOOP``), and the table shows its iteration and stage.
minor_changes:
  - The scheduled check also copies missing models to the leader, and a model that was overwritten before that is reported.
  - A copy of a model must leave 10 GB free, instead of 30 % of the disk.
bugfixes:
  - RingRift's training loop, self-play worker and evaluator no longer delay the restart of their node's orchestrator.
  - An update or a rollback no longer changes the code under these services. An update names the nodes that keep their commit.
