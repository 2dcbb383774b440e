# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - A check reports a checkout whose files are a mix of two commits, or have been edited (``CHECKOUT_DIFFERS``). An update repairs the former.
  - With ``orchestrator_update``, ``orchestrator_revision`` accepts the short commit ID that the table of nodes shows.
  - A hosts file of more than 2 MiB is refused at once.
bugfixes:
  - Runs ignore ``RemoteCommand``, ``RequestTTY`` and port forwards in ``~/.ssh/config``. To keep a forward, add ``-o ClearAllForwardings=no`` to
    ``ansible_ssh_common_args``.
  - An update, a rollback and ``undo.pyz`` work in a checkout in which root has fetched or pulled, and verify the files before the restart. A node
    could restart on a mix of two commits.
  - Undoing an update no longer restores the newer commit's version of a file whose seed list the collection has edited.
  - The filters ``cluster_report_markdown`` and ``cluster_report_lines`` accept the reports of all earlier releases again.
  - In ``report.json``, ``history.activity`` has the keys ``false_load``, ``leaderless`` and ``process_errors`` again. They are always empty.
