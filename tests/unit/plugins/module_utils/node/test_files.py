# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import errno
import hashlib
import os
import subprocess
import threading

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import files
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._node.privileges import Actor, acting_as


def plant(link, target, owner):
    os.symlink(target, link)
    os.lchown(link, *owner)


# --- reading ---------------------------------------------------------------------------------------------------------


def test_a_users_link_gives_root_no_more_access_than_the_user_has(ground, home, vault, user):
    (ground / "open").write_bytes(b"for everybody")
    plant(home / "log", vault, user)
    plant(home / "fine", ground / "open", user)
    plant(home / "up", "..", user)
    with pytest.raises(PermissionError):
        files.read(str(home / "log"))
    with pytest.raises(PermissionError):
        files.sha256(str(home / "up" / "vault"))
    assert files.read(str(home / "fine")) == b"for everybody"
    assert Files().text(str(home / "log")) is None
    assert Files().tail(str(home / "log"), 5) == []


def test_a_root_owned_link_is_followed_as_root_even_if_relative_and_nested(ground, vault):
    (ground / "real").mkdir()
    (ground / "real" / "beside").symlink_to("../vault")
    (ground / "way").symlink_to("real")
    assert files.read(str(ground / "way" / "beside")) == b"root's secret"


def test_a_chain_of_two_users_links_is_followed_as_nobody(ground, home, user, other_user):
    other = ground / "other"
    other.mkdir()
    os.chown(other, *other_user)
    for place, owner in ((home, user), (other, other_user)):
        (place / "private").write_bytes(b"x")
        os.chown(place / "private", *owner)
        (place / "private").chmod(0o600)
    plant(home / "to other", other / "private", user)
    with pytest.raises(PermissionError):
        files.read(str(home / "to other"))
    assert files.read(str(home / "private")) == b"x"


def test_a_link_loop_is_an_error(ground):
    (ground / "a").symlink_to("b")
    (ground / "b").symlink_to("a")
    for path in ("a", "a/x"):
        with pytest.raises(OSError) as caught:
            files.read(str(ground / path))
        assert caught.value.errno == errno.ELOOP


@pytest.mark.parametrize("kind", ["fifo", "folder", "device", "missing"])
def test_only_regular_files_are_read_and_no_file_blocks(ground, kind):
    path = ground / "x"
    if kind == "fifo":
        os.mkfifo(path)
    elif kind == "folder":
        path.mkdir()
    elif kind == "device":
        path = "/dev/zero"
    with pytest.raises(OSError):
        files.read(str(path))
    assert Files().bytes(str(path)) is None


def test_a_hard_linked_file_in_a_world_writable_folder_is_not_read(ground, vault):
    shared = ground / "shared"
    shared.mkdir()
    shared.chmod(0o1777)
    os.link(vault, shared / "p2p.log")
    with pytest.raises(OSError, match="several hard links"):
        files.read(str(shared / "p2p.log"))


def test_a_file_in_a_world_writable_folder_is_read_as_its_owner(ground, vault, user):
    shared = ground / "shared"
    shared.mkdir()
    shared.chmod(0o1777)
    plant(shared / "link", vault, user)
    (shared / "file").write_bytes(b"x")
    os.chown(shared / "file", *user)
    with pytest.raises(PermissionError):
        files.read(str(shared / "link"))
    assert files.read(str(shared / "file")) == b"x"


def test_reads_are_limited_but_a_digest_covers_the_whole_file(ground):
    content = os.urandom(3_000_000)
    (ground / "big").write_bytes(content)
    assert files.read(str(ground / "big"), 10) == content[:10]
    assert files.sha256(str(ground / "big")) == hashlib.sha256(content).hexdigest()


def test_the_tail_of_a_file_has_complete_lines_and_no_link_is_followed(ground):
    (ground / "log").write_text("first\nsecond\nthird\n")
    (ground / "line").write_text("x" * 100)
    (ground / "link").symlink_to(ground / "log")
    with files.open_folder(str(ground)) as folder:
        assert files.tail_in(folder, "log", 100) == b"first\nsecond\nthird\n"
        # A line without its beginning could be the rest of a secret.
        assert files.tail_in(folder, "log", 10) == b"third\n"
        assert files.tail_in(folder, "line", 50) == b""
        with pytest.raises(OSError):
            files.tail_in(folder, "link", 100)


def test_intermediate_folders_need_not_be_readable(ground, user):
    (ground / "way" / "inner").mkdir(parents=True)
    (ground / "way" / "inner" / "file").write_bytes(b"x")
    (ground / "way").chmod(0o711)
    read, write = os.pipe()
    child = os.fork()
    if child == 0:
        os.setgroups([])
        os.setgid(user.gid)
        os.setuid(user.uid)
        os.write(write, files.read(str(ground / "way" / "inner" / "file")))
        os._exit(0)
    assert os.waitpid(child, 0)[1] == 0
    assert os.read(read, 10) == b"x"


# --- writing ---------------------------------------------------------------------------------------------------------


def test_files_written_in_a_users_folder_belong_to_the_user_and_stay_inside_it(ground, home, vault, user):
    files.write(str(home / "new"), b"content", 0o600, Actor(0, 0))
    assert (home / "new").stat().st_uid == user.uid
    assert oct((home / "new").stat().st_mode) == "0o100600"
    plant(home / "trap", vault, user)
    files.write(str(home / "trap"), b"content")
    assert not (home / "trap").is_symlink()
    plant(home / "way", ground, user)
    for act in (
        lambda: files.write(str(home / "way" / "vault"), b"overwritten"),
        lambda: files.remove(str(home / "way" / "vault")),
        lambda: files.write_link(str(home / "way" / "vault"), "/x"),
        lambda: files.make_folders(str(home / "way" / "made")),
        lambda: files.locked(str(home / "way" / "lock")).__enter__(),
    ):
        with pytest.raises(PermissionError):
            act()
    assert vault.read_bytes() == b"root's secret"
    assert sorted(path.name for path in ground.iterdir()) == ["home", "vault"]


def test_mode_and_owner_stay_unless_they_are_given(ground, user):
    path = ground / "file"
    path.write_bytes(b"old")
    os.chown(path, *user)
    path.chmod(0o640)
    files.write(str(path), b"new")
    assert (path.read_bytes(), path.stat().st_uid, path.stat().st_mode & 0o777) == (b"new", user.uid, 0o640)
    files.write(str(path), b"newer", 0o600, Actor(0, 0))
    assert (path.read_bytes(), path.stat().st_uid, path.stat().st_mode & 0o777) == (b"newer", 0, 0o600)
    files.write(str(ground / "fresh"), b"")
    assert (ground / "fresh").stat().st_mode & 0o777 == 0o644


def test_a_full_disk_leaves_a_file_complete_or_unchanged(ground, monkeypatch):
    path = ground / "file"
    path.write_bytes(b"old")

    def full(*_arguments, **_more):
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    for name in ("write", "fsync", "rename"):
        with monkeypatch.context() as patch:
            patch.setattr(os, name, full)
            with pytest.raises(OSError, match="No space"):
                files.write(str(path), b"new")
        assert path.read_bytes() == b"old"
        assert [item.name for item in ground.iterdir()] == ["file"]


def test_a_link_is_replaced_atomically(ground):
    files.write_link(str(ground / "current"), "releases/a")
    files.write_link(str(ground / "current"), "releases/b")
    assert os.readlink(ground / "current") == "releases/b"
    assert files.remove(str(ground / "current")) is True
    assert files.remove(str(ground / "current")) is False


def test_folders_are_created_as_the_owner_of_their_parent(ground, home, user):
    assert files.make_folders(str(home / "a" / "b"), 0o700, Actor(0, 0)) == [str(home / "a"), str(home / "a" / "b")]
    assert {path.stat().st_uid for path in (home / "a", home / "a" / "b")} == {user.uid}
    assert files.make_folders(str(home / "a" / "b")) == []
    files.make_folders(str(ground / "given"), 0o750, user)
    assert ((ground / "given").stat().st_uid, (ground / "given").stat().st_mode & 0o777) == (user.uid, 0o750)


def test_folders_that_are_created_concurrently_are_accepted(ground, monkeypatch):
    make = files.create_folder

    def second(folder, name, mode, owner):
        os.mkdir(name, 0o700, dir_fd=folder.descriptor)
        return make(folder, name, mode, owner)

    monkeypatch.setattr(files, "create_folder", second)
    assert files.make_folders(str(ground / "a" / "b")) == [] and (ground / "a" / "b").is_dir()


def test_only_one_process_can_hold_a_lock(ground):
    path = str(ground / "lock")
    with files.locked(path), pytest.raises(BlockingIOError), files.locked(path):
        pass
    with files.locked(path):
        pass


def test_an_attacker_who_keeps_swapping_folders_and_links_gains_nothing(ground, home, vault, user):
    """Root writes, reads and creates folders in a user's folder, while the user swaps them for links to root's."""
    (home / "way").mkdir()
    os.chown(home / "way", *user)
    over = threading.Event()

    def attack():
        with acting_as(user):
            while not over.is_set():
                for act in (
                    lambda: os.rename(home / "way", home / "kept"),
                    lambda: os.symlink(ground, home / "way"),
                    lambda: os.unlink(home / "way"),
                    lambda: os.rename(home / "kept", home / "way"),
                    lambda: os.symlink(vault, home / "way" / "vault"),
                ):
                    try:
                        act()
                    except OSError:
                        continue

    thread = threading.Thread(target=attack)
    thread.start()
    try:
        for _round in range(300):
            for act in (
                lambda: files.write(str(home / "way" / "vault"), b"overwritten", 0o666, Actor(0, 0)),
                lambda: files.make_folders(str(home / "way" / "made" / "deep"), 0o777, user),
                lambda: files.remove(str(home / "way" / "vault")),
            ):
                try:
                    act()
                except OSError:
                    continue
            try:
                assert files.read(str(home / "way" / "vault")) != b"root's secret"
            except OSError:
                continue
    finally:
        over.set()
        thread.join()
    assert vault.read_bytes() == b"root's secret"
    assert (vault.stat().st_uid, vault.stat().st_mode & 0o777) == (0, 0o600)
    assert sorted(path.name for path in ground.iterdir()) == ["home", "vault"]


# --- users, and a tree -----------------------------------------------------------------------------------------------


def test_users_are_found_by_name_and_number():
    assert files.ids_of("root", "root") == files.ids_of(0, "0") == Actor(0, 0)
    assert files.ids_of("54321") == Actor(54321, 54321)
    assert files.user_name(0) == "root" and files.user_name(54321) == "54321"
    with pytest.raises(LookupError, match="no user 'no-such-user' on this host"):
        files.ids_of("no-such-user")
    with pytest.raises(LookupError, match="no group"):
        files.ids_of("root", "no-such-group")


def test_files_are_read_below_their_root(ground):
    for path, content in (
        ("etc/passwd", "root:x:0:0::/root:/bin/sh\nann:x:5:5::/home/ann:/bin/sh\n"),
        ("home/ann/a.txt", "1\n\n2\n3\n"),
    ):
        (ground / path).parent.mkdir(parents=True, exist_ok=True)
        (ground / path).write_text(content)
    tree = Files(str(ground), home="/home/ann")
    assert tree.expand("~/x/../y") == "/home/ann/y" == tree.expand("$HOME/y") == tree.expand("~ann/y")
    assert tree.expand("~nobody-here/x") == "~nobody-here/x"
    assert tree.text("~/a.txt") == "1\n\n2\n3\n" and tree.tail("~/a.txt", 2) == ["2", "3"]
    assert tree.names("/home") == ["ann"] and tree.glob("/home/*/*.txt") == ["/home/ann/a.txt"]
    assert list(tree.walk("/", skip=("etc",))) == ["/home/ann/a.txt"]
    assert list(tree.walk("~")) == ["/home/ann/a.txt"] and list(tree.walk("/none")) == []
    (ground / "home" / ".hidden").symlink_to("/no/where")
    assert tree.glob("/home/*") == ["/home/ann"] and tree.glob("/home/.*") == ["/home/.hidden"]
    assert tree.glob("/home/ann/a.txt") == ["/home/ann/a.txt"] and tree.glob("/*/ann/b*") == tree.glob("/x/*") == []
    assert tree.is_file("~/a.txt") and tree.is_directory("~") and tree.exists("/") and not tree.exists("~/b")
    assert tree.describe("~/none")["exists"] is False
    told = tree.describe("~/a.txt")
    assert (told["exists"], told["size"], told["sha256"]) == (True, 7, hashlib.sha256(b"1\n\n2\n3\n").hexdigest())


def test_a_name_that_is_not_utf_8_is_escaped(ground):
    (ground / "sub").mkdir()
    with open(os.fsencode(ground) + b"/sub/p2p_\xff.log", "wb"):
        pass
    assert Files().names(str(ground / "sub")) == ["p2p_\\xff.log"]


def test_root_does_not_describe_a_file_that_the_user_can_not_reach(ground, home, user):
    (ground / "closed").mkdir(mode=0o700)
    (ground / "closed" / "file").write_bytes(b"x")
    plant(home / "look", ground / "closed" / "file", user)
    assert Files().describe(str(home / "look"))["exists"] is False
    assert Files().exists(str(home / "look")) is False


def test_listing_a_users_folders_gives_root_no_more_access_than_the_user_has(ground, home, user):
    (ground / "closed").mkdir(mode=0o700)
    (ground / "closed" / "name").write_bytes(b"x")
    plant(home / "way", ground / "closed", user)
    for tree in (Files(), Files(home=str(home))):
        assert tree.glob(f"{home}/*/*") == tree.glob(f"{home}/way/*") == []
        assert list(tree.walk(str(home / "way"))) == []
        assert list(tree.walk(str(home))) == []
    assert Files().glob(f"{ground}/cl*/*") == [str(ground / "closed" / "name")]


def test_reading_many_files_gives_the_same_result_as_reading_each_one(ground, home, user):
    (ground / "closed").mkdir(mode=0o700)
    (ground / "closed" / "secret").write_bytes(b"root's")
    (home / "own").write_bytes(b"the user's")
    plant(home / "link", home / "own", user)
    plant(home / "planted", ground / "closed" / "secret", user)
    plant(home / "way", ground / "closed", user)
    os.mkfifo(home / "pipe")
    paths = [str(home / name) for name in ("none", "planted", "pipe", "own", "way/secret", "link")]
    assert list(Files().contents(paths, 8)) == [(str(home / "own"), b"the user"), (str(home / "link"), b"the user")]


def test_walking_a_path_leaks_no_descriptor(ground):
    before = len(os.listdir("/proc/self/fd"))
    for path in ("vault", "none", "none/none"):
        Files().describe(str(ground / path))
        with pytest.raises(OSError):
            files.read(str(ground / path / "x"))
    assert len(os.listdir("/proc/self/fd")) == before


def test_acting_as_an_unmapped_user_in_a_namespace_is_a_clear_error(ground):
    script = (
        "from ansible_collections.ringrift.p2p.plugins.module_utils._node import privileges\n"
        "try:\n"
        "    with privileges.acting_as(privileges.Actor(54321, 54321)): print('acted')\n"
        "except PermissionError as exc: print(exc)\n"
    )
    done = subprocess.run(
        ["unshare", "--user", "--map-root-user", "python3", "-c", script],
        capture_output=True,
        text=True,
        check=False,
        env={**os.environ, "PYTHONPATH": "playbooks/collections"},
        cwd=os.path.abspath(os.path.join(os.path.dirname(__file__), *[os.pardir] * 5)),
    )
    if done.returncode:
        pytest.skip(f"no user namespaces here: {done.stderr.strip()}")
    assert "does not let root act as uid 54321" in done.stdout


def test_a_volume_that_refuses_chown_accepts_world_readable_files(ground, user, monkeypatch):
    """RunPod's network volumes refuse chown, even for root."""

    def refuse(*_arguments):
        raise PermissionError(errno.EPERM, "Operation not permitted")

    monkeypatch.setattr(os, "fchown", refuse)
    files.write(str(ground / "hosts.yaml"), b"x", 0o644, user)
    files.write(str(ground / "own"), b"x", 0o600, Actor(0, 0))
    assert (ground / "hosts.yaml").read_bytes() == (ground / "own").read_bytes() == b"x"
    with pytest.raises(PermissionError):
        files.write(str(ground / "secret"), b"x", 0o600, user)
