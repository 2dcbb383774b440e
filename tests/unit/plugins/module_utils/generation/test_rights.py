# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Root writes in a user's folder with the user's permissions. The tests use real user IDs and real links."""

from __future__ import annotations

import os

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import preflight
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.entries import GenerationError
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store

USER = 34567
pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="acts as other users, which only root can")


@pytest.fixture
def home(tmp_path):
    """Create a user's folder, next to a folder that only root can enter."""
    for name, owner, mode in (("home", USER, 0o755), ("private", 0, 0o700)):
        (tmp_path / name).mkdir()
        (tmp_path / name).chmod(mode)
        os.chown(str(tmp_path / name), owner, owner)
    tmp_path.chmod(0o755)
    for above in [one for one in tmp_path.parents if "pytest-" in str(one)]:
        above.chmod(0o755)
    return tmp_path / "home"


@pytest.fixture
def store(tmp_path):
    return Store(str(tmp_path / "state"))


def test_a_file_in_a_users_folder_always_belongs_to_the_user(home, store):
    wanted = [{"path": str(home / "config" / "hosts.yaml"), "content": "hosts: {}\n", "owner": "root"}]
    store.present(wanted)
    for path in (home / "config", home / "config" / "hosts.yaml"):
        assert (path.stat().st_uid, path.stat().st_gid) == (USER, USER)
    assert not store.present(wanted)["changed"]


def test_root_follows_no_link_that_a_user_planted(home, store, tmp_path):
    target = tmp_path / "private" / "hosts.yaml"
    target.write_text("root's\n")
    os.symlink("../private", str(home / "config"))
    os.lchown(str(home / "config"), USER, USER)
    with pytest.raises(GenerationError, match="Permission denied"):
        store.present([{"path": str(home / "config" / "hosts.yaml"), "content": "overwritten\n"}])
    with pytest.raises(GenerationError, match="Permission denied"):
        store.present([{"path": str(home / "config" / "new.yaml"), "content": "new\n"}])
    assert os.listdir(str(tmp_path / "private")) == ["hosts.yaml"] and target.read_text() == "root's\n"


def test_a_file_that_only_root_can_read_is_not_read_in_a_users_folder(home, store):
    (home / ".env.local").write_text("A_KEY_OF_ROOT=1\n")
    (home / ".env.local").chmod(0o600)
    with pytest.raises(GenerationError, match="as the owner of its folder"):
        store.present([{"path": str(home / ".env.local"), "disable_lines": ["^A_KEY"]}])
    assert (home / ".env.local").stat().st_uid == 0


def test_paths_that_the_user_can_not_write_are_refused_first(home, store, tmp_path):
    (home / "data").mkdir()
    (home / "logs").mkdir()
    (home / "logs" / "p2p.log").write_text("")
    os.chown(str(home / "logs"), USER, USER)
    paths = [str(home / name) for name in ("data", "logs/*", "state/new")]
    wanted = [{"path": str(tmp_path / "node.conf"), "content": "x\n"}]
    with pytest.raises(GenerationError) as caught:
        store.present(wanted, writable_by={"user": str(USER), "paths": paths})
    assert [fault.split()[-1] for fault in caught.value.faults] == [f"{home}/data", f"{home}/logs/p2p.log"]
    assert not (tmp_path / "node.conf").exists()
    assert store.present(wanted, writable_by={"user": "root", "paths": paths})["changed"]
    with pytest.raises(GenerationError, match="there is no user 'nobody-of-that-name'"):
        store.present(wanted, writable_by={"user": "nobody-of-that-name", "paths": paths})


def test_the_permissions_of_the_users_groups_count(home):
    (home / "data").mkdir(mode=0o775)
    (home / "data").chmod(0o775)
    os.chown(str(home / "data"), 0, USER)
    assert preflight.check_write_access(USER, [str(home / "data")]) == []


@pytest.mark.parametrize("first_line", ["#!/bin/bash", "#!/usr/bin/env sh", ""])
def test_a_script_that_its_shell_can_not_parse_is_reported(first_line):
    fault = preflight.check_shell_syntax("/root/onstart.sh", first_line + "\nif true; then\n")
    assert str(fault).startswith("/root/onstart.sh: ")
    bashism = first_line + "\nwords=(one two)\n"
    assert (preflight.check_shell_syntax("/root/onstart.sh", bashism) is None) is ("bash" in first_line)


def test_checking_a_script_does_not_run_it(tmp_path):
    assert (
        preflight.check_shell_syntax("/root/onstart.sh", f"#!/bin/sh\ntouch {tmp_path}/run\n$(touch {tmp_path}/run)\n")
        is None
    )
    assert os.listdir(str(tmp_path)) == []
