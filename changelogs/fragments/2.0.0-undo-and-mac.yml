# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    Findings - ``REVISION_SKEW.mac_updates_itself`` reports a Mac whose start pulls new commits. ``REMOTE_HEALER`` reads the Mac's agent.
  - >-
    Mac - an update names the other programs of the checkout that still run the old code, such as ``master_loop.py``.
  - >-
    ``uninstall`` names each node that keeps the collection, including one that is ``offline``.
breaking_changes:
  - >-
    Mac - ``stabilize`` on the Mac restarts its orchestrator last if a repair needs that, and if the restart loads no other code. To prevent it,
    pass ``-l`` without the Mac.
  - >-
    ``uninstall`` refuses a removal that would bring a second leader back. Make the edit that it names, and run it again.
bugfixes:
  - >-
    Rollback - a node whose preview fails no longer stops the others, and the next rollback tries it again. A rollback with ``-l`` no longer
    discards the rest of an interrupted one.
  - >-
    Undo - the command after an update's ``undo`` no longer goes back two commits, and no longer reverses a failover or a retirement between the
    update's runs.
  - >-
    Update - the disk space is checked first, and a failed switch of the code restores the previous commit. A failed update no longer claims
    changes that it has discarded.
  - >-
    Keeper - a node whose keeper has lost its files no longer counts as protected, and ``setup`` repairs it.
  - >-
    Failover - if the new leader's jobs prevent its restart, ``next`` prints the command that gives them up.
  - >-
    Mac - a restart validates the agent's file, enables its label, and loads the file again, so a correction takes effect. The scheduled check's
    label is enabled too.
  - >-
    Mac - an error of ``launchctl`` or an agent that does not parse is reported, and no longer counts as a missing agent.
  - >-
    Mac - no Ansible worker calls the resolver, which could crash it.
