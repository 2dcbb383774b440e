# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The takeover of `/etc/ringrift` from the login user exposes none of the files in it."""

import os
import stat

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="gives files to another user, which only root can")
USER = 34567


def access(path):
    status = path.stat()
    return status.st_uid, status.st_gid, stat.S_IMODE(status.st_mode)


@pytest.mark.parametrize(("owner", "expected"), [(USER, (USER, USER, 0o600)), (0, (0, USER, 0o640))])
def test_a_file_that_only_its_folder_has_protected_stays_private(tmp_path, owner, expected):
    folder = tmp_path / "etc/ringrift"
    folder.mkdir(0o700, parents=True)
    os.chown(folder, USER, USER)
    settings = folder / "node.conf"
    settings.write_text("API_KEY=secret\n")
    settings.chmod(0o644)
    os.chown(settings, owner, owner)
    Store(str(tmp_path / "state")).present([{"path": str(folder / "node-id"), "content": "a\n"}])
    assert access(folder) == (0, 0, 0o755)
    assert access(settings) == expected
