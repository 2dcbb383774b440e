# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`~` means the home of the user who logged in, whichever way that user became root."""

from __future__ import annotations

import os
import pwd

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import observed_node

NOBODY = pwd.getpwnam("nobody").pw_uid


@pytest.mark.parametrize(
    "ancestors, user",
    [
        ([("bash", 0), ("su", NOBODY), ("sh", NOBODY), ("sshd", NOBODY), ("sshd", 0)], "nobody"),
        ([("bash", 0), ("su", 0), ("sshd-session", NOBODY), ("sshd", 0)], "nobody"),
        # Root has logged in, to an SSH server that another user started.
        ([("su", 0), ("sshd", 0), ("su", NOBODY), ("entrypoint", NOBODY)], None),
        ([("sh", 0), ("entrypoint", NOBODY)], None),
    ],
)
def test_the_user_who_called_su_is_found(tmp_path, ancestors, user):
    for pid, (name, uid) in enumerate([("python3", 0), *ancestors], os.getpid()):
        folder = tmp_path / str(pid)
        folder.mkdir()
        (folder / "comm").write_text(f"{name}\n")
        (folder / "stat").write_text(f"{pid} ({name}) S {pid + 1}{' 0' * 20}\n")
        (folder / "status").write_text(f"Name:\t{name}\nUid:\t{uid}\t0\t0\t0\n")
    assert observed_node._user_who_called_su(str(tmp_path)) == user
