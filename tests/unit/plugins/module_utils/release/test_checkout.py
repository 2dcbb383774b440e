# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's git checkout is moved to another revision and back, with real repositories."""

from __future__ import annotations

import os
import subprocess
import sys
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.entries import GenerationError
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store
from ansible_collections.ringrift.p2p.plugins.module_utils._release import checkout_request
from ansible_collections.ringrift.p2p.plugins.module_utils._release.checkout import Checkout
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import ReleaseError
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.layout import TRAINING_LOOP
from ansible_collections.ringrift.p2p.tests.support.git_checkouts import SCRIPT, SOURCE, commit, git


@pytest.fixture
def place(tmp_path):
    """Return a remote, and the node's clone of it at the first commit. The remote's main is two commits ahead."""
    remote, node = tmp_path / "remote", tmp_path / "node"
    remote.mkdir()
    git(remote, "init", "--quiet", "--initial-branch=main")
    commit(remote, SOURCE)
    git(tmp_path, "clone", "--quiet", str(remote), str(node))
    commit(remote, SOURCE + "# two\n")
    commit(remote, SOURCE + "# three\n")
    return remote, node


def service(node):
    return Checkout(str(node / "ai-service"))


def fetch(node, revision, reference="refs/heads/main", check=False, requirements=()):
    return service(node).fetch(revision, reference, sys.executable, requirements, check)


def everything(folder):
    return {str(path): path.read_bytes() for path in sorted(folder.rglob("*")) if path.is_file()}


def test_a_branch_or_tag_is_resolved_to_the_remotes_commit(place):
    remote, node = place
    git(remote, "tag", "--annotate", "--message", "x", "v2", "HEAD~1")
    main = git(remote, "rev-parse", "main")
    assert service(node).resolve("main") == {"reference": "refs/heads/main", "revision": main}
    assert service(node).resolve("v2") == {
        "reference": "refs/tags/v2",
        "revision": git(remote, "rev-parse", "v2^{commit}"),
    }
    assert service(node).resolve(main) == {"reference": None, "revision": main}
    with pytest.raises(ReleaseError, match="no branch or tag 'nothing'"):
        service(node).resolve("nothing")


def test_check_mode_shows_the_move_and_changes_no_file(place):
    remote, node = place
    before, main = everything(node), git(remote, "rev-parse", "main")
    move = fetch(node, main, check=True)
    assert move == f"from {git(node, 'rev-parse', 'HEAD')[:12]} to {main[:12]}, 2 commits forward"
    assert everything(node) == before
    assert fetch(node, main) == move
    assert git(node, "rev-parse", "origin/main") == main


@pytest.mark.parametrize("reference", ["refs/heads/main", None])
def test_a_generation_moves_the_checkout_and_a_rollback_moves_it_back(place, tmp_path, reference):
    remote, node = place
    first, main = git(node, "rev-parse", "HEAD"), git(remote, "rev-parse", "main")
    store, config = Store(str(tmp_path / "state")), tmp_path / "node.conf"

    def write(**moves):
        checkout = [{"path": str(node / "ai-service"), **moves}] if moves else []
        return store.present([*checkout, {"path": str(config), "content": "same\n"}], (), "g1")

    write()
    store.proved("g1")
    (node / "data.db").write_text("not tracked")
    fetch(node, main, reference)
    result = write(revision=main, branch="main" if reference else None)
    assert git(node, "rev-parse", "HEAD") == main and (node / "data.db").exists()
    assert git(node, "rev-parse", "--abbrev-ref", "HEAD") == ("main" if reference else "HEAD")
    assert (result["diff"][0]["before"], result["diff"][0]["after"].split()[0]) == (f"{first} (main)\n", main)
    # The configuration is the same, but it has not been proved with this code.
    assert store.withdrawn("g1")["changed"]
    assert git(node, "rev-parse", "HEAD") == first and config.exists()
    assert store.forward()["changed"] and git(node, "rev-parse", "HEAD") == main
    store.proved("g1")
    back = store.rolled_back("g1")
    assert back["generation"] == "g1" and back["done"] == [
        f"rolled back one generation: {node / 'ai-service'} (changed)"
    ]
    assert git(node, "rev-parse", "HEAD") == first and git(node, "rev-parse", "--abbrev-ref", "HEAD") == "main"
    assert git(node, "status", "--porcelain") == "?? data.db"


def test_nothing_changes_if_git_refuses_the_checkout(place, tmp_path):
    remote, node = place
    revision = commit(remote, "theirs\n", "settings.yml")
    fetch(node, revision)
    (node / "settings.yml").write_text("the operator's\n")
    (node / ".git" / "info" / "exclude").write_text("settings.yml\n")
    before, config = git(node, "rev-parse", "HEAD"), tmp_path / "node.conf"
    wanted = [{"path": str(config), "content": "x\n"}, {"path": str(node), "revision": revision, "branch": "main"}]
    with pytest.raises(GenerationError, match=r"settings\.yml.*nothing was changed"):
        Store(str(tmp_path / "state")).present(wanted)
    assert git(node, "rev-parse", "HEAD") == before and not config.exists()
    assert (node / "settings.yml").read_text() == "the operator's\n"


def test_a_stale_git_lock_is_reported(place):
    remote, node = place
    main = git(remote, "rev-parse", "main")
    fetch(node, main)
    lock = node / ".git" / "index.lock"
    lock.touch()
    with pytest.raises(ReleaseError, match=str(lock)):
        service(node).switch(main, "main")


def test_the_checkout_moves_back_if_the_rest_of_its_generation_fails(place, tmp_path):
    remote, node = place
    before, main = git(node, "rev-parse", "HEAD"), git(remote, "rev-parse", "main")
    fetch(node, main)
    seen = []

    def finish(_paths):
        seen.append(git(node, "rev-parse", "HEAD"))
        raise GenerationError("systemd does not read its units")

    with pytest.raises(GenerationError, match="does not read"):
        Store(str(tmp_path / "state"), finish=finish).present([{"path": str(node), "revision": main, "branch": "main"}])
    assert seen == [main, before] and git(node, "rev-parse", "HEAD") == before


def test_local_changes_and_commits_are_refused_but_edited_seeds_are_not(place):
    remote, node = place
    main, source = git(remote, "rev-parse", "main"), node / SCRIPT
    source.write_text(SOURCE.replace('"100.64.0.1:8770"', '"192.0.2.1:8770",\n    "100.64.0.1:8770",'))
    fetch(node, main)
    service(node).switch(main, "main")
    assert source.read_text() == SOURCE + "# three\n"

    source.write_text(SOURCE + "# by hand\n")
    with pytest.raises(ReleaseError, match=SCRIPT):
        fetch(node, main)
    commit(node, SOURCE + "# by hand\n")
    with pytest.raises(ReleaseError, match="1 commits"):
        fetch(node, main)


@pytest.mark.parametrize("full_id", [True, False])
@pytest.mark.slow
def test_a_partial_clone_can_be_updated_again_and_again(place, tmp_path, full_id):
    """A partial clone fetches a commit as soon as something checks whether it exists."""
    remote, _node = place
    git(remote, "config", "uploadpack.allowFilter", "true")
    git(remote, "config", "uploadpack.allowAnySHA1InWant", "true")
    node = tmp_path / "partial"
    git(tmp_path, "clone", "--quiet", "--filter=tree:0", f"file://{remote}", str(node))
    for number in range(3):
        main = commit(remote, SOURCE + f"# more {number}\n")
        git(node, "cat-file", "-e", main)
        reference = None if full_id else "refs/heads/main"
        before = everything(node / ".git" / "refs")
        assert "1 commits forward" in fetch(node, main, reference, check=True)
        assert everything(node / ".git" / "refs") == before
        assert "1 commits forward" in fetch(node, main, reference)
        service(node).switch(main, None if full_id else "main")
        assert git(node, "rev-parse", "HEAD") == main


def test_a_commit_that_exists_locally_needs_no_remote(place):
    remote, node = place
    first, main = git(node, "rev-parse", "HEAD"), git(remote, "rev-parse", "main")
    fetch(node, main)
    service(node).switch(main, "main")
    git(node, "remote", "set-url", "origin", "/gone")
    assert "2 commits back" in fetch(node, first, None)
    with pytest.raises(ReleaseError, match="/gone"):
        fetch(node, "1" * 40, None)


def test_a_revision_with_missing_packages_is_refused_and_the_checkout_stays(place):
    remote, node = place
    before = git(node, "rev-parse", "HEAD")
    lacking = commit(remote, "-r more.txt\nnot-installed-there>=1.2\n", "ai-service/requirements.txt")
    assert lacking[:12] in fetch(node, lacking, check=True)
    for check in (True, False):
        with pytest.raises(ReleaseError, match=r"-m pip install 'not-installed-there>=1\.2'`"):
            fetch(node, lacking, requirements=["requirements.txt", "none.txt"], check=check)
    assert git(node, "rev-parse", "HEAD") == before and git(node, "status", "--porcelain") == ""


@pytest.mark.parametrize("check", [True, False])
def test_only_requirements_that_differ_from_the_checked_out_revision_are_checked(place, check):
    remote, node = place
    commit(remote, "\n\nnever-installed==1\n", "shared.txt")
    (remote / "ai-service/linked.txt").symlink_to("../shared.txt")
    current = commit(remote, "-r linked.txt\n", "ai-service/requirements.txt")
    fetch(node, current)
    service(node).switch(current, "main")

    comment = commit(remote, SOURCE + "# only a comment\n")
    assert "1 commits forward" in fetch(node, comment, requirements=["requirements.txt"], check=check)
    with pytest.raises(ReleaseError, match="can't be checked with /bin/false"):
        service(node).fetch(comment, "refs/heads/main", "/bin/false", ["requirements.txt"], check)
    added = commit(remote, "\n\nnever-installed==2\nnew-one\n", "shared.txt")
    with pytest.raises(ReleaseError, match=r"not met: new-one is missing \(linked\.txt:4: new-one\)\. "):
        fetch(node, added, requirements=["requirements.txt"], check=check)


def test_an_error_of_the_remote_is_shown_without_the_password(place):
    _remote, node = place
    git(node, "remote", "set-url", "origin", "http://somebody:hunter2hunter2@127.0.0.1:1/x.git")
    with pytest.raises(ReleaseError) as error:
        service(node).resolve("main")
    assert "127.0.0.1" in str(error.value) and "hunter2" not in str(error.value)


@pytest.mark.skipif(os.geteuid() != 0, reason="acts as another user, which only root can")
def test_root_moves_a_users_checkout_as_that_user(place, tmp_path):
    remote, node = place
    for above in [one for one in tmp_path.parents if "pytest-" in str(one)]:
        above.chmod(0o755)
    tmp_path.chmod(0o755)
    main = git(remote, "rev-parse", "main")
    for path in (tmp_path, *tmp_path.rglob("*")):
        os.chown(str(path), 34567, 34567)
    checkout = service(node)
    checkout.fetch(main, "refs/heads/main", "/usr/bin/python3", [], False)
    checkout.switch(main, "main")
    assert {path.stat().st_uid for path in (node, *node.rglob("*"))} == {34567}


def test_the_revision_that_a_process_was_started_from_is_found(place):
    remote, node = place
    first, main = git(node, "rev-parse", "HEAD"), git(remote, "rev-parse", "main")
    now = time.time()
    fetch(node, main)
    service(node).switch(main, "main")
    moves = node / ".git" / "logs" / "HEAD"
    clone, move = moves.read_text().splitlines()[:1], moves.read_text().splitlines()[-1:]
    earlier = [line.replace(f" {int(now) // 100}", f" {int(now) // 100 - 9}") for line in clone]
    moves.write_text("\n".join(earlier + move) + "\n")
    assert service(node).revision_at(now - 100) == first
    assert service(node).revision_at(now + 100) == main
    assert service(node).revision_at(now - 10000) is None


def saved_commits(node):
    return git(node, "for-each-ref", "--format=%(objectname)", "refs/heads/ringrift-saved-*").split()


@pytest.mark.parametrize("leave", [["--detach"], ["-b", "other"]], ids=["detached", "on another branch"])
def test_an_update_never_moves_the_unpushed_commits_of_a_branch_that_is_not_checked_out(place, leave):
    remote, node = place
    first, main = git(node, "rev-parse", "HEAD"), git(remote, "rev-parse", "main")
    unpushed = commit(node, "mine\n", "notes.txt")
    git(node, "checkout", "--quiet", *leave, first)
    for attempt in (lambda: fetch(node, main), lambda: service(node).switch(main, "main")):
        with pytest.raises(ReleaseError, match="git branch -m main <name>"):
            attempt()
    assert git(node, "rev-parse", "main") == unpushed
    git(node, "branch", "-m", "main", "mine")
    service(node).switch(main, "main")
    assert git(node, "rev-parse", "main", "mine").split() == [main, unpushed]


def test_a_rollback_refuses_a_later_commit_on_the_branch_but_not_one_that_the_remote_has_lost(place):
    remote, node = place
    first, main = git(node, "rev-parse", "HEAD"), git(remote, "rev-parse", "main")
    fetch(node, main)
    service(node).switch(main, "main")
    commit(node, "mine\n", "notes.txt")
    with pytest.raises(ReleaseError, match="commits that its remote doesn't have"):
        service(node).switch(first, "main")
    git(node, "reset", "--quiet", "--hard", main)
    git(remote, "reset", "--quiet", "--hard", first)
    git(node, "fetch", "--quiet")
    service(node).switch(first, "main")
    assert git(node, "rev-parse", "main") == first


def request(node, revision, check=False, **options):
    parameters = {"path": str(node / "ai-service"), "revision": revision, "reference": None, "branch": "main"}
    parameters.update(id_length=9, interpreter=sys.executable, requirements=[], import_folders=[], user_base=None)
    return checkout_request.run({**parameters, **options}, check)


def test_a_shallow_detached_worker_gets_the_leaders_version_text(place, tmp_path):
    remote, worker = place[0], tmp_path / "shallow"
    git(tmp_path, "clone", "--quiet", "--depth=1", remote.as_uri(), str(worker))
    git(worker, "checkout", "--quiet", "--detach")
    head, store = git(worker, "rev-parse", "HEAD"), Store(str(tmp_path / "state"))
    assert service(worker).version_text() == f"HEAD@{head[:7]}"
    before = everything(worker)
    assert request(worker, head, check=True)["changed"]
    assert everything(worker) == before
    for number, revision in enumerate((head, commit(remote, SOURCE + "# four\n"), git(remote, "rev-parse", "main~3"))):
        assert request(worker, revision)["changed"]
        store.present([{"path": str(worker / "ai-service"), "revision": revision, "branch": "main"}], (), f"g{number}")
        assert service(worker).version_text() == f"main@{revision[:9]}"
        assert not request(worker, revision)["changed"]


def test_a_preview_reports_the_version_of_the_commit_even_if_packages_are_missing(place):
    remote, node = place
    assert request(node, git(remote, "rev-parse", "main"), check=True)["has_access_policy"] is False
    commit(remote, "", "ai-service/scripts/p2p/access_policy.py")
    revision = commit(remote, "no-such-package\n", "ai-service/requirements.txt")
    result = request(node, revision, check=True, requirements=["requirements.txt"])
    assert (result["failed"], result["has_access_policy"]) == (True, True)
    assert result["install"].endswith("no-such-package")


@pytest.mark.parametrize(("changes", "content"), [(["code"], "repaired\n"), (["code", "settings"], "first\n")])
def test_the_rollback_of_an_update_keeps_its_repairs_but_not_its_settings(place, tmp_path, changes, content):
    remote, node = place
    first, main = git(node, "rev-parse", "HEAD"), git(remote, "rev-parse", "main")
    store, config = Store(str(tmp_path / "state")), tmp_path / "p2p.conf"
    store.present([{"path": str(config), "content": "first\n"}], (), "g1", situation={}, run="1.0Z")
    store.proved("g1")
    git(node, "checkout", "--quiet", "--detach")
    fetch(node, main)
    files = [{"path": str(node), "revision": main, "branch": "main"}, {"path": str(config), "content": "repaired\n"}]
    store.present(files, (), "g2", situation={"changes": changes}, run="2.0Z")
    store.proved("g2")
    for is_changed in (True, False):
        assert store.rolled_back(run="2.0Z", retain=["repairs"], branch="main")["changed"] is is_changed
        assert (service(node).position(), config.read_text()) == ({"revision": first, "branch": "main"}, content)
    assert store.forward()["changed"]
    assert (git(node, "rev-parse", "HEAD"), config.read_text()) == (main, "repaired\n")
    store.rolled_back(run="1.0Z", retain=["repairs"])
    assert not config.exists()


def test_a_rollback_saves_commits_that_were_made_on_no_branch_after_the_update(place):
    (remote, node), branch = place, None
    first, main = git(node, "rev-parse", "HEAD"), git(remote, "rev-parse", "main")
    fetch(node, main)
    service(node).switch(main, branch)
    assert saved_commits(node) == []
    hotfix = commit(node, "mine\n", "notes.txt")
    for revision in (first, hotfix, main, first):
        service(node).switch(revision, branch)
        assert git(node, "rev-parse", "HEAD") == revision and saved_commits(node) == [hotfix]


def force_push(remote, node):
    git(node, "pull", "--quiet")
    git(remote, "commit", "--quiet", "--amend", "--message", "reworded")


def plant(name, committed="ai-service/new/fix.py"):
    def obstacle(remote, node):
        commit(remote, "x = 1\n", committed)
        (node / ".git/info/exclude").write_text("*.ignored\n")
        (node / name).parent.mkdir(parents=True, exist_ok=True)
        (node / name).write_text("")

    return obstacle


@pytest.mark.parametrize("check", [True, False], ids=["preview", "run"])
@pytest.mark.parametrize(
    ("obstacle", "message"),
    [
        (force_push, "force-push"),
        (plant("ai-service/new/fix.py"), "untracked files .*new/fix.py"),
        (plant("ai-service/new"), "untracked files .*ai-service/new"),
        (plant("ai-service/new/fix.py/inside"), "untracked files .*inside"),
        (plant("a[1].ignored", "a[1].ignored"), "untracked files .*ignored"),
        (plant(".git/index.lock"), "index.lock exists"),
        (plant(".git/HEAD.lock"), "HEAD.lock exists"),
        (plant(".git/refs/heads/main.lock"), "main.lock exists"),
    ],
)
def test_the_preview_and_the_run_refuse_the_same_checkouts(place, obstacle, message, check):
    remote, node = place
    obstacle(remote, node)
    with pytest.raises(ReleaseError, match=message):
        fetch(node, git(remote, "rev-parse", "HEAD"), check=check)


def test_an_untracked_file_beside_a_new_one_is_not_in_the_way(place):
    remote, node = place
    plant("ai-service/new/other.py")(remote, node)
    assert fetch(node, git(remote, "rev-parse", "HEAD"), check=True).endswith("3 commits forward")


def test_a_shallow_clone_goes_to_an_earlier_commit_and_forward_again(place, tmp_path):
    remote, node = place[0], tmp_path / "shallow"
    git(tmp_path, "clone", "--quiet", "--depth=1", f"file://{remote}", str(node))
    earlier, before = git(remote, "rev-parse", "HEAD~2"), everything(node)
    assert fetch(node, earlier, None, check=True).endswith(f"to {earlier[:12]}")
    assert everything(node) == before
    fetch(node, earlier, None)
    service(node).switch(earlier, None)
    newest = commit(remote, SOURCE + "# four\n")
    fetch(node, newest)
    service(node).switch(newest, "main")
    assert git(node, "rev-parse", "HEAD") == newest


def test_a_checkout_does_not_move_while_a_training_service_runs_its_code(place, tmp_path):
    remote, node = place
    first, main = git(node, "rev-parse", "HEAD"), git(remote, "rev-parse", "main")
    store, entries = Store(str(tmp_path / "state")), [{"path": str(node), "revision": main, "branch": "main"}]
    fetch(node, main)
    (node / "ai-service" / TRAINING_LOOP).write_text("print(flush=True)\ninput()\n")
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen([sys.executable, TRAINING_LOOP], cwd=node / "ai-service", **pipes) as loop:
        loop.stdout.readline()
        with pytest.raises(GenerationError, match=f"a training service with PID {loop.pid} runs the code"):
            store.present(entries)
        assert git(node, "rev-parse", "HEAD") == first
        assert (node / SCRIPT).read_text() == SOURCE
        loop.communicate(b"\n")
    store.present(entries)
    assert git(node, "rev-parse", "HEAD") == main
