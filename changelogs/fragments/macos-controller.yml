# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - The inventory plugin raises the limit on open files. With the default of macOS, runs crashed at about 35 nodes.
  - On a Mac with a locale other than English, ``stabilize`` could not acquire its lease and repaired nothing.
  - "``.DS_Store`` and ``._*`` files in ``orchestrator_local_path`` are ignored. A folder that was deployed with such files is deployed once more, without them."
  - "With ``become_method: su``, ``~`` in ``ringrift_path`` now means the home of the user who logged in."
minor_changes:
  - No action plugin returns ``skipped`` any more, which ansible-core deprecates. In check mode, ``node_evidence`` reports ``ok`` with an empty ``path``.
