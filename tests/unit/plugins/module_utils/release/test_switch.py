# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A checkout's files match its commit after every move, also where git has run as root."""

from __future__ import annotations

import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.entries import (
    GenerationError,
    PartialChangeError,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store
from ansible_collections.ringrift.p2p.plugins.module_utils._node.privileges import Actor, command_as_user
from ansible_collections.ringrift.p2p.plugins.module_utils._release import (
    checkout_request,
    differences,
    ownership,
    space,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._release.checkout import Checkout
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import ReleaseError

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(os.geteuid() != 0, reason="acts as another user, which only root can"),
]

OWNER = Actor(34567, 34567)
SEEDS = 'BOOTSTRAP_SEEDS = ["100.64.0.1:8770"]\n'
FIRST = {"app/main.py": f"{SEEDS}v = 1\n", "README": "one\n"}
# Root's pull creates the folder of these files.
SECOND = {**FIRST, "app/new/changed.py": f"{SEEDS}v = 2\n", "app/new/deleted.py": "v = 2\n", 'app/new/a "b" [c]': "2"}
THIRD = {
    "app/main.py": f"{SEEDS}v = 3\n",
    "README": "one\n",
    "app/new/changed.py": f"{SEEDS}v = 3\n",
    "app/new/added.py": "v = 3\n",
    'app/new/a "b" [c]': "3",
}


class Node:
    """A remote, and a clone of its first commit that belongs to OWNER."""

    def __init__(self, folder, *clone_options):
        self.folder, self.remote, self.tree = folder, folder / "remote", folder / "home/tree"
        self.store = Store(str(folder / "state"))
        self.remote.mkdir()
        self.git("init", "--quiet", "--initial-branch=main", where=self.remote)
        self.oldest = self.publish({"README": "zero\n"})
        self.first = self.publish(FIRST)
        self.git("clone", "--quiet", *clone_options, f"file://{self.remote}", str(self.tree), where=folder)
        # Git reads another user's remote only if its own process allows that.
        self.git("config", "remote.origin.uploadpack", "git -c safe.directory=* upload-pack")
        subprocess.run(["chown", "-R", f"{OWNER.uid}:{OWNER.gid}", self.tree.parent], check=True)

    def git(self, *words, where=None, user=None, umask=0o022):
        settings = ("user.name=test", "user.email=test@example.com", "safe.directory=*", "core.hooksPath=/dev/null")
        command = ["git", *(word for one in settings for word in ("-c", one)), "-C", str(where or self.tree), *words]
        done = subprocess.run(
            command_as_user(command, user or Actor(0, 0)),
            check=True,
            capture_output=True,
            text=True,
            env={"PATH": os.environ["PATH"]},
            preexec_fn=lambda: os.umask(umask),
        )
        return done.stdout.strip()

    def publish(self, files):
        self.git("rm", "-r", "--quiet", "--ignore-unmatch", ".", where=self.remote)
        for name, text in files.items():
            (self.remote / name).parent.mkdir(parents=True, exist_ok=True)
            (self.remote / name).write_text(text)
        self.git("add", "--all", where=self.remote)
        self.git("commit", "--quiet", "--message", "x", where=self.remote)
        return self.git("rev-parse", "HEAD", where=self.remote)

    def root_pulls(self, files=None, **options):
        commit = self.publish(files or SECOND)
        self.git("pull", "--quiet", "--ff-only", **options)
        return commit

    def become_mixed(self):
        """Do what release 1.6.0 did after a pull by root. Return the commit that git reports."""
        self.second, commit = self.root_pulls(), self.publish(THIRD)
        subprocess.run(["chown", "-R", str(OWNER.uid), self.tree / ".git"], check=True)
        self.git("fetch", "--quiet", user=OWNER)
        with contextlib.suppress(subprocess.CalledProcessError):
            self.git("checkout", "--quiet", "-B", "main", commit, user=OWNER)
        assert self.git("rev-parse", "HEAD") == commit and self.files() != THIRD
        return commit

    def fetch(self, revision, check, reference="refs/heads/main"):
        parameters = {"path": str(self.tree), "revision": revision, "reference": reference, "requirements": []}
        paths = {"interpreter": "/usr/bin/python3", "import_folders": [], "user_base": None}
        return checkout_request.run({**parameters, **paths, "branch": None, "id_length": None}, check)

    def update(self, revision, branch="main"):
        """Preview an update and run it. Both must report the same, and the preview must change nothing."""
        entries = [{"path": str(self.tree), "revision": revision, "branch": branch}]
        before, reference = self.everything(), branch and f"refs/heads/{branch}"
        preview = self.fetch(revision, True, reference), self.store.present(entries, check=True)
        assert self.everything() == before
        result = self.fetch(revision, False, reference), self.store.present(entries)
        assert result == preview and result[0]["changed"] and result[1]["changed"]
        return result[0]["done"][0]

    def files(self):
        paths = [path for path in self.tree.rglob("*") if path.is_file() and ".git" not in path.parts]
        return {str(path.relative_to(self.tree)): path.read_text() for path in paths}

    def everything(self):
        return {path: (path.lstat().st_uid, path.is_file() and path.read_bytes()) for path in self.tree.rglob("*")}

    def differences(self):
        return Checkout(str(self.tree)).differing_files()


@pytest.fixture
def folder():
    with tempfile.TemporaryDirectory() as made:
        os.chmod(made, 0o755)
        yield pathlib.Path(made)


@pytest.fixture
def node(folder):
    return Node(folder)


def seed_edit(node, name, seed="192.0.2.1:8770"):
    node.store.present([{"path": str(node.tree / name), "seeds": [seed]}])
    assert seed in node.files()[name]


@pytest.mark.parametrize("clone", [(), ("--depth=1",)], ids=["full", "shallow"])
@pytest.mark.parametrize("afterwards", ["status", "gc", "fetch"])
def test_an_update_and_its_rollback_work_after_root_has_pulled(folder, clone, afterwards):
    node = Node(folder, *clone)
    node.root_pulls()
    third = node.publish(THIRD)
    node.git(afterwards)
    assert "giving the folders that root has created" in node.update(third)
    assert node.files() == THIRD
    node.store.rolled_back()
    assert node.files() == SECOND


def test_an_update_works_in_a_clone_that_root_has_made_in_a_users_home(node):
    subprocess.run(["chown", "-R", "0:0", node.tree], check=True)
    node.update(node.publish(THIRD))
    assert node.files() == THIRD


@pytest.mark.parametrize("undo", ["rolled_back", "withdrawn", "absent"])
def test_each_kind_of_undo_works_after_root_has_pulled_again(node, undo):
    node.update(node.publish({**FIRST, "README": "two\n"}))
    node.root_pulls(THIRD)
    preview = getattr(node.store, undo)(check=True)
    assert getattr(node.store, undo)() == preview
    assert node.files() == FIRST


def test_a_mixed_checkout_is_recognized_and_repaired_on_its_branch(node):
    third = node.become_mixed()
    stale = ['app/new/a "b" [c]', "app/new/added.py", "app/new/changed.py", "app/new/deleted.py"]
    assert node.differences() == ([], stale, [])
    assert "replacing 4 files" in node.update(third, branch=None)
    assert node.files() == THIRD and node.git("branch", "--show-current") == "main"
    assert node.fetch(third, False) == {"changed": False, "done": []}
    node.store.rolled_back()
    assert node.files() == THIRD


@pytest.mark.parametrize("has_seed_edit", [False, True])
def test_a_mixed_checkout_is_updated(node, has_seed_edit):
    node.become_mixed()
    if has_seed_edit:
        seed_edit(node, "app/new/changed.py")
    fourth = {**THIRD, "README": "four\n"}
    node.update(node.publish(fourth))
    assert node.files() == fourth


def test_a_mixed_checkout_is_moved_back(node):
    node.become_mixed()
    Checkout(str(node.tree)).switch(node.second, "main")
    assert node.files() == SECOND and node.git("status", "--porcelain") == ""


def test_an_edit_is_kept_and_the_advice_is_never_a_push(node):
    third = node.become_mixed()
    (node.tree / "app/new/changed.py").write_text("mine\n")
    assert node.differences().edited == ["app/new/changed.py"]
    preview, run = node.fetch(third, True), node.fetch(third, False)
    assert preview == run and "git stash" in run["msg"] and "chown" in run["msg"] and "push" not in run["msg"]
    assert node.files()["app/new/changed.py"] == "mine\n"


def test_an_earlier_version_that_the_operator_has_staged_is_an_edit(node):
    node.update(node.publish(THIRD))
    node.git("checkout", node.first, "--", "app/main.py")
    assert node.differences() == (["app/main.py"], [], [])


def test_a_file_that_the_operator_has_put_back_after_its_deletion_stays(node):
    node.update(node.publish({"app/main.py": "v = 2\n"}))
    (node.tree / "README").write_text(FIRST["README"])
    assert node.differences() == ([], [], [])


def test_a_rollback_keeps_other_edits_and_its_preview_predicts_a_conflict(node):
    node.update(node.publish(THIRD))
    (node.tree / "README").write_text("mine\n")
    (node.tree / "app/main.py").write_text("mine\n")
    for check in (True, False):
        with pytest.raises(GenerationError, match=r"local changes \(app/main\.py\)"):
            node.store.rolled_back(check=check)
    (node.tree / "app/main.py").write_text(THIRD["app/main.py"])
    node.store.rolled_back()
    assert node.files() == {**FIRST, "README": "mine\n"}


@pytest.mark.parametrize("edit_first", [True, False], ids=["seeds before the update", "seeds after the update"])
def test_the_collections_seed_edits_never_mix_two_commits(node, edit_first):
    if edit_first:
        seed_edit(node, "app/main.py")
        assert node.differences() == ([], [], ["app/main.py"])
    node.update(node.publish(THIRD))
    assert node.files() == THIRD
    seed_edit(node, "app/main.py", "192.0.2.2:8770")
    node.store.absent()
    assert node.files() == FIRST


@pytest.mark.parametrize("name", ["app/new/changed.py", "app/new/deleted.py"])
def test_a_file_that_git_leaves_behind_fails_the_update_and_the_old_commit_returns(node, monkeypatch, name):
    second, third = node.root_pulls(), node.publish(THIRD)
    node.fetch(third, False)
    real_git = Checkout.git

    def git(self, *words, **options):
        output = real_git(self, *words, **options)
        if words[0] == "checkout" and third in words:
            (node.tree / name).write_text(SECOND[name])
        return output

    monkeypatch.setattr(Checkout, "git", git)
    with pytest.raises(GenerationError, match=f"could not make these files match .*{name}.*nothing was changed"):
        node.store.present([{"path": str(node.tree), "revision": third, "branch": "main"}])
    assert node.files() == SECOND and node.git("rev-parse", "HEAD") == second


def test_the_files_of_a_killed_switch_are_restored(node, monkeypatch):
    third = node.publish(THIRD)
    node.fetch(third, False)
    real_git = Checkout.git

    def git(self, *words, **options):
        if words[0] == "checkout":
            (node.tree / "app/main.py").write_text(THIRD["app/main.py"])
            raise KeyboardInterrupt
        return real_git(self, *words, **options)

    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        patch.setattr(Checkout, "git", git)
        node.store.present([{"path": str(node.tree), "revision": third, "branch": "main"}])
    node.store.recover()
    assert node.files() == FIRST


def test_what_root_keeps_private_is_refused_by_the_preview_and_the_run(node):
    node.root_pulls(umask=0o077)
    third, before = node.publish(THIRD), node.everything()
    preview, run = node.fetch(third, True), node.fetch(third, False)
    assert preview == run and f"sudo chown -R {OWNER.uid} {node.tree}" in run["msg"]
    assert node.everything() == before
    subprocess.run(["chown", "-R", str(OWNER.uid), node.tree], check=True)
    node.update(third)
    assert node.files() == THIRD


def test_root_gives_away_no_file_and_no_folder_that_git_does_not_need(node):
    node.root_pulls()
    (node.tree / "data").mkdir()
    (node.tree / "app/new/notes").write_text("root's\n")
    node.update(node.publish(THIRD))
    assert [(node.tree / name).stat().st_uid for name in ("data", "app/new/notes", "app/new")] == [0, 0, OWNER.uid]


@pytest.mark.parametrize("link", ["app/new", ".git/refs/tags", ".git/objects/info", ".git/logs"])
def test_root_does_not_follow_a_link_out_of_the_checkout(node, link):
    elsewhere = node.folder / "elsewhere"
    (elsewhere / "inner").mkdir(parents=True)
    (elsewhere / "HEAD").write_text("")
    subprocess.run(["rm", "-rf", node.tree / link], check=True)
    (node.tree / link).symlink_to(elsewhere)
    third = node.publish(THIRD)
    node.fetch(third, False)
    with contextlib.suppress(ReleaseError):
        Checkout(str(node.tree)).switch(third, "main")
    assert {path.name: path.stat().st_uid for path in elsewhere.rglob("*")} == {"inner": 0, "HEAD": 0}
    assert elsewhere.stat().st_uid == 0


def test_a_folder_that_becomes_a_link_after_the_check_is_not_given_away(node):
    node.root_pulls()
    found = ownership.survey([], ["app/new/changed.py"], str(node.tree), OWNER)
    (node.tree / "app/new").rename(node.folder / "elsewhere")
    (node.tree / "app/new").symlink_to(node.folder / "elsewhere")
    with pytest.raises(PermissionError, match="has changed"):
        ownership.give_folders(found, OWNER)
    assert (node.folder / "elsewhere").stat().st_uid == 0


def test_hooks_never_run_and_the_owners_configuration_only_runs_as_the_owner(node):
    node.root_pulls()
    third, log = node.publish(THIRD), node.tree.parent / "log"
    for name in ("post-checkout", "reference-transaction"):
        (node.tree / ".git/hooks" / name).write_text(f"#!/bin/sh\necho hook >>{log}\n")
        (node.tree / ".git/hooks" / name).chmod(0o755)
    (node.tree / ".git/info/attributes").write_text("*.py filter=own\n")
    node.git("config", "filter.own.smudge", f"id -u >>{log}; cat")
    node.update(third)
    assert set(log.read_text().split()) == {str(OWNER.uid)}


@pytest.mark.parametrize("clone", [(), ("--depth=1",)], ids=["full", "shallow"])
@pytest.mark.parametrize("has_filters", [True, False])
def test_a_short_commit_id_is_resolved_even_if_only_the_remote_has_it(folder, clone, has_filters):
    node = Node(folder, *clone)
    node.git("config", "uploadpack.allowFilter", str(has_filters), where=node.remote)
    second = node.publish(SECOND)
    node.publish(THIRD)
    checkout, before = Checkout(str(node.tree)), node.everything()
    for commit in (node.first, second, node.oldest):
        assert checkout.resolve(commit[:7]) == {"reference": None, "revision": commit}
    with pytest.raises(ReleaseError, match="no branch or tag '0123abc', and no single commit"):
        checkout.resolve("0123abc")
    assert node.everything() == before


def test_a_tag_that_looks_like_a_commit_id_is_a_tag(node):
    second = node.publish(SECOND)
    node.git("tag", "20260101", where=node.remote)
    node.git("fetch", "--quiet", "--tags")
    assert Checkout(str(node.tree)).resolve("20260101") == {"reference": "refs/tags/20260101", "revision": second}


LARGE = {**FIRST, "README": "two\n" * 50000, **{f"app/tables/{number}.py": "# é\n" * 100000 for number in range(4)}}


@pytest.fixture
def small_disk(folder):
    """Return a node whose checkout is on a disk of its own, and a function that leaves it so many free kilobytes."""
    disk = folder / "home"
    disk.mkdir()
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=20m", "none", disk], check=False).returncode:
        pytest.skip("a disk can't be mounted here")

    def leave(kilobytes):
        size = shutil.disk_usage(disk).used // 1024 + kilobytes
        subprocess.run(["mount", "-o", f"remount,size={size}k", disk], check=True)

    try:
        yield Node(folder), leave
    finally:
        subprocess.run(["umount", disk], check=True)


def move(node, revision):
    return node.store.present([{"path": str(node.tree), "revision": revision, "branch": "main"}])


@pytest.mark.parametrize("check", [True, False], ids=["preview", "run"])
def test_a_commit_that_does_not_fit_is_refused_before_a_file_is_touched(small_disk, check):
    node, leave = small_disk
    large = node.publish(LARGE)
    leave(900)
    assert "MB free. Free some space" in node.fetch(large, check)["msg"]
    assert node.files() == FIRST


def test_a_disk_that_fills_during_the_switch_leaves_the_old_commit(small_disk, monkeypatch):
    node, leave = small_disk
    large = node.publish(LARGE)
    node.fetch(large, False)
    monkeypatch.setattr(space, "check", lambda *_arguments: None)
    leave(900)
    with pytest.raises(GenerationError, match="nothing was changed"):
        move(node, large)
    assert node.files() == FIRST
    assert (node.git("rev-parse", "HEAD"), node.git("branch", "--show-current")) == (node.first, "main")
    assert node.git("status", "--porcelain") == ""
    leave(9000)
    node.update(large)
    assert node.files() == LARGE


def test_files_that_cannot_be_restored_are_reported_and_never_count_as_edits(small_disk, monkeypatch):
    node, leave = small_disk
    large = node.publish(LARGE)
    node.fetch(large, False)
    run_git = Checkout.git

    def fail_to_restore(checkout, *arguments, **options):
        if arguments[0] in ("checkout", "reset") and "--" in arguments:
            raise ReleaseError("No space left on device")
        return run_git(checkout, *arguments, **options)

    with monkeypatch.context() as patch:
        patch.setattr(space, "check", lambda *_arguments: None)
        patch.setattr(Checkout, "git", fail_to_restore)
        leave(900)
        with pytest.raises(PartialChangeError) as failure:
            move(node, large)
    assert "nothing was changed" not in str(failure.value)
    assert node.differences().edited == []
    leave(9000)
    move(node, large)
    assert node.files() == LARGE


@pytest.mark.parametrize(("text", "is_edit"), [("", False), ("two\ntw", False), ("two\nmine\n", True)])
def test_a_file_that_a_killed_switch_has_cut_short_is_stale_unless_it_was_edited_since(node, text, is_edit):
    large = node.publish(LARGE)
    node.fetch(large, False)
    node.git("update-ref", differences.TARGET_REFERENCE, large, user=OWNER)
    node.git("update-ref", differences.SOURCE_REFERENCE, node.first, user=OWNER)
    (node.tree / "README").write_text(text)
    assert node.differences()[:2] == ((["README"], []) if is_edit else ([], ["README"]))


def test_a_file_that_the_operator_has_shortened_after_a_switch_is_an_edit(node):
    node.update(node.publish(LARGE))
    (node.tree / "README").write_text("two\n")
    assert node.differences().edited == ["README"]
