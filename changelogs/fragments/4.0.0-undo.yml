# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Each provider's role lists its steps, and the installation has a play of its own.
  - With a lost leader, ``recover.yml`` accepts ``p2p_leader``.
  - "``next`` offers ``setup.yml`` for the protection, and only after all severe findings and risks."
security_fixes:
  - No rollback or removal writes an earlier cluster token.
  - A later cluster no longer gets the token of a set-up that was interrupted.
  - A password in a log line is also masked if a sentence follows it.
bugfixes:
  - The files in ``/etc/ringrift`` keep their readers when a run takes that folder over.
  - An update checks the packages of a Mac on which the commit was made.
  - A rollback that the leader can't follow is refused before any change, and none changes the code under a service that is between two starts.
  - The checksum files of networks block no update, and stay as they are beside their network.
  - The refusal of a new cluster shows the commands that it refers to, and a finding about an empty machine names the folder that was searched.
  - A cluster that has never started is no longer reported to have lost its quorum.
  - A check reports a GPU that gets no work because its evaluator keeps an old commit, and a model that earlier RingRift has overwritten between checks.
