# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    ``restart``, ``update`` and ``setup`` playbooks - on the Mac that is the controller, they also restart that Mac's orchestrator, after the nodes.
    ``restart -l <mac>`` gives it the role that the cluster's hosts file prescribes, and ``update`` fast-forwards its checkout if that is clean
    and on the requested branch. The other playbooks never change a Mac, and name these commands instead of a line of shell.
bugfixes:
  - >-
    The commands for a Mac no longer run ``launchctl unload`` and ``load``, which could leave the leader off, and could restart the orchestrator
    of another Mac.
  - After a rollback, ``next`` reports a Mac that still runs the commit that was rolled back.
