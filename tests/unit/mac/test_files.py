# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The backups of the files that a run edits on the Mac."""

from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import _mac_files


def test_a_second_edit_in_one_run_keeps_the_backup_of_the_original(tmp_path):
    agent = tmp_path / "agent.plist"
    agent.write_bytes(b"original")
    for content in (b"with its role", b"without healers"):
        _mac_files.apply(_mac_files.Edit(str(agent), content, "an edit"), "run")
    assert agent.read_bytes() == b"without healers"
    assert (tmp_path / "agent.plist.run~").read_bytes() == b"original"
