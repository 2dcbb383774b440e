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


@pytest.mark.parametrize(
    ("folder_access", "before", "after"),
    [
        ((0, USER, 0o750), (0, USER, 0o640), (0, USER, 0o640)),
        ((0, USER, 0o750), (0, 0, 0o644), (0, USER, 0o640)),
        ((0, USER, 0o750), (0, USER, 0o600), (0, USER, 0o600)),
        ((0, USER, 0o700), (0, USER, 0o640), (0, USER, 0o600)),
        ((0, USER, 0o750), (0, USER + 1, 0o640), (0, USER + 1, 0o600)),
        ((USER, USER, 0o700), (0, USER, 0o640), (0, USER, 0o640)),
        # The group 0 has another member, who could not enter the folder.
        ((USER, 0, 0o700), (0, 0, 0o644), (USER, 0, 0o600)),
    ],
)
def test_exactly_the_former_readers_keep_their_access(tmp_path, folder_access, before, after):
    folder = tmp_path / "etc/ringrift"
    folder.mkdir(parents=True)
    (folder / "keys").write_text("secret")
    for path, (uid, gid, mode) in ((folder, folder_access), (folder / "keys", before)):
        os.chown(path, uid, gid)
        path.chmod(mode)
    Store(str(tmp_path / "state")).present([{"path": str(folder / "node-id"), "content": "a\n"}])
    assert access(folder / "keys") == after


@pytest.mark.parametrize(("before", "after"), [(0o640, (0, USER, 0o640)), (0o644, (0, 0, 0o600))])
def test_a_new_token_keeps_its_group_unless_everybody_could_read_it(tmp_path, before, after):
    token = tmp_path / "etc/ringrift/cluster_auth_token"
    token.parent.mkdir(0o755, parents=True)
    token.write_text("old")
    os.chown(token, 0, USER)
    token.chmod(before)
    Store(str(tmp_path / "state")).present([{"path": str(token), "secret": "new", "owner": "root"}])
    assert access(token) == after
