# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import subprocess
import threading

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import privileges


def test_root_can_do_no_more_than_the_user_it_acts_as(home, vault, user):
    with privileges.acting_as(user):
        with pytest.raises(PermissionError):
            vault.read_bytes()
        with pytest.raises(PermissionError):
            (home.parent / "new").touch()
        (home / "new").touch()
    assert (home / "new").stat().st_uid == user.uid
    assert vault.read_bytes() == b"root's secret"


def test_privileges_are_restored_after_an_error(home, vault, user, other_user):
    with pytest.raises(ZeroDivisionError), privileges.acting_as(user):
        raise ZeroDivisionError
    assert vault.read_bytes()
    with privileges.acting_as(user):
        with privileges.acting_as(other_user), pytest.raises(PermissionError):
            (home / "others").touch()
        # The inner block returns to the user, not to root, and can't gain privileges.
        with privileges.acting_as(privileges.ROOT), pytest.raises(PermissionError):
            vault.read_bytes()
        (home / "own").touch()


def test_other_threads_keep_their_privileges(vault, user):
    read, go = [], threading.Event()

    def look():
        go.wait()
        read.append(vault.read_bytes())

    thread = threading.Thread(target=look)
    thread.start()
    with privileges.acting_as(user):
        go.set()
        thread.join()
    assert read == [b"root's secret"]


def test_the_groups_of_root_do_not_help_the_user(ground, user):
    script = (
        "import os, sys\n"
        "from ansible_collections.ringrift.p2p.plugins.module_utils._node import privileges\n"
        "os.setgroups([4242])\n"
        "with privileges.acting_as(privileges.Actor(*map(int, sys.argv[1:3]))):\n"
        "    try: print(open(sys.argv[3]).read())\n"
        "    except PermissionError: print('refused')\n"
    )
    path = ground / "of the group"
    path.write_text("secret")
    os.chown(path, 0, 4242)
    path.chmod(0o640)
    done = subprocess.run(
        ["python3", "-c", script, str(user.uid), str(user.gid), str(path)],
        capture_output=True,
        text=True,
        check=True,
        env={**os.environ, "PYTHONPATH": "playbooks/collections"},
        cwd=os.path.abspath(os.path.join(os.path.dirname(__file__), *[os.pardir] * 5)),
    )
    assert done.stdout == "refused\n"


def test_a_command_run_as_a_user_only_has_that_users_permissions(home, vault, user):
    script = f"id -u; id -g; id -G; cat {vault}; touch {home}/made; id -ru"
    done = subprocess.run(
        privileges.command_as_user(["sh", "-c", script], user), capture_output=True, text=True, check=False, cwd="/"
    )
    assert done.stdout.split() == [str(user.uid), str(user.gid), str(user.gid), str(user.uid)]
    assert "ermission denied" in done.stderr
    assert (home / "made").stat().st_uid == user.uid


def test_a_missing_or_forbidden_command_is_an_error(vault, user):
    for program in ("no-such-program", str(vault)):
        done = subprocess.run(privileges.command_as_user([program], user), capture_output=True, text=True, check=False)
        assert (done.returncode, done.stderr.partition(":")[0]) == (127, program)


def test_without_root_nothing_changes(monkeypatch, other_user):
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    assert privileges.command_as_user(["id"], other_user) == ["id"]
    with privileges.acting_as(other_user):
        assert privileges.current_actor().gid == os.getegid()
