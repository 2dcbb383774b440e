# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Mac's checkout moves without touching the checksum of a promoted network."""

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import _local_mac, _mac_code
from ansible_collections.ringrift.p2p.tests.support.git_checkouts import NETWORK, checksum_commits


@pytest.mark.parametrize("second", ["old", "new", None])
def test_a_promotion_is_no_edit_and_survives_both_moves(tmp_path, second):
    first, newer = checksum_commits(tmp_path, "old", second)
    (tmp_path / NETWORK).write_text("weights")
    (tmp_path / f"{NETWORK}.sha256").write_text("promoted")
    folder = str(tmp_path / "ai-service")
    for move, commit in ((_mac_code.fast_forward, newer), (_mac_code.move_back, first)):
        move(folder, commit)
        checkout = _local_mac.read_checkout(folder, commit, "main")
        assert (checkout.position, checkout.has_edits) == ("same", False)
        assert (tmp_path / f"{NETWORK}.sha256").read_text() == "promoted"
