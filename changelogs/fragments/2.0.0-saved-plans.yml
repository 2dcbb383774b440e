# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - A saved plan binds only which nodes are restarted, their commit, the edits of the hosts file, and the kinds of result that may be lost.
    A run follows it if it would do that or less. The plan no longer binds ``-l`` or settings, so keep them on the command line.
  - The file ``plan.json`` has format 2, and a plan of an earlier release is refused. Repeat the preview. If a program reads ``premises``,
    use its new keys ``restarts``, ``commits``, ``edits`` and ``losses``.
bugfixes:
  - The ``next`` of a preview is no longer refused because self-play has started, or because something else has changed that adds nothing to the run.
  - A plan lists the missing models that the run would copy, and no longer says that there is nothing to do.
