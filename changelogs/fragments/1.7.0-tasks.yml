# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  Each task is one playbook, which ends with its result and also does the Mac's part. A planned restart keeps a training's model, and the chat
  gives the cause of a problem and its cost. Before you upgrade, read ``docs/reference/upgrading.md``.
major_changes:
  - The playbooks ``setup``, ``update`` and ``restart`` each do one task. They give up self-play, and skip a node with any other job at once. With ``p2p_busy_wait``, they wait for such nodes without a lease, and continue on each that becomes free.
  - The playbook ``uninstall`` removes the collection from the nodes, and the scheduled check. Each node keeps its code and its hosts file.
minor_changes:
  - Every plan names each change of commit, and each node that ends up stopped.
  - A run that edits the hosts file gives it to every node that it can reach, as its last step.
  - A run states whether it has fulfilled its request, in its last lines, as ``result`` in ``report.json``, and as ``result=`` at the end of the summary line.
  - The commands after ``next`` and ``undo`` repeat the whole request, pin the commit and the run, and spell playbooks as you did.
  - Minor findings stay on the line ``minor``, and are no longer the next step of a healthy cluster.
  - A node whose own supervisor runs the orchestrator is no longer reported as a fault.
  - A refusal prints only its reason and the way out.
bugfixes:
  - A rollback with ``p2p_run`` also undoes all later runs, on every node. The ``undo`` of an update in several runs undoes all of them.
  - A node that a rollback skips stays as it was, so that a later rollback can finish.
  - The hosts file only names a new leader once that has taken over.
  - While the voters have a newer hosts file, neither ``rollback`` nor ``p2p_gone`` nor ``recover`` writes it.
  - A run refuses a typed ``orchestrator_revision`` without an update, a guess such as ``p2p_update``, a misspelt node after ``-l``, and ``p2p_maintenance=<node>``. It warns about other typed names that have no effect.
  - A limit that selects no managed node is explained.
  - A probe that timed out no longer invalidates a saved plan.
  - An update judges its commit by all nodes that have it. No voter gets it before a worker, or after most of the nodes that have it have crashed.
  - A diagnosis only blames a change if most comparable nodes fail with it.
  - Ctrl-C during a change of leader no longer leaves two leaders.
