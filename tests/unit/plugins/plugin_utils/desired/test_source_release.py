# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operator's own orchestrator, from a repository, a folder or an archive to a release on a node: real git, real
files.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.privileges import current_actor
from ansible_collections.ringrift.p2p.plugins.module_utils._release import install as installing
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import ReleaseError
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _source_release, _source_tree
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired._source_release import SourceError

FIELDLIKE = Path(__file__).resolve().parents[4] / "fixtures/fieldlike" / "ai_service"
SHARED = ["data", "logs", "config/distributed_hosts.yaml"]


def git(folder, *words):
    environment = {"PATH": os.environ["PATH"], "HOME": str(folder), "GIT_CONFIG_NOSYSTEM": "1"}
    identity = ["-c", "user.name=t", "-c", "user.email=t@example.com", "-c", "init.defaultBranch=main"]
    return subprocess.run(
        ["git", *identity, *words], cwd=str(folder), env=environment, check=True, capture_output=True, text=True
    ).stdout.strip()


@pytest.fixture
def checkout(tmp_path):
    """Create a repository like RingRift's, with the orchestrator in a subfolder."""
    tree = tmp_path / "checkout"
    shutil.copytree(str(FIELDLIKE), str(tree / "ai-service"), ignore=shutil.ignore_patterns("__pycache__"))
    (tree / "ai-service" / "data").mkdir()
    (tree / "ai-service" / "data" / "tracked.json").write_text("{}", encoding="utf-8")
    (tree / "README.md").write_text("a game\n", encoding="utf-8")
    git(tree, "init", "--quiet")
    git(tree, "add", "-A")
    git(tree, "commit", "--quiet", "-m", "one")
    return tree


def from_git(checkout, cache, revision="main", monkeypatch=None, run="run-1"):
    if monkeypatch is not None:
        monkeypatch.setattr(_source_release, "_run_key", lambda: run)
    return _source_release.release(
        "git", {"repository": str(checkout), "revision": revision, "shared": SHARED}, str(cache)
    )


def install(root, packed, check=False, **changes):
    wanted = {
        "root": str(root),
        "release": packed["release"],
        "archive": packed["path"],
        "sha256": packed["sha256"],
        "switch": False,
        "keep": 8,
        "shared": SHARED,
        "interpreter": sys.executable,
    }
    return installing.install(dict(wanted, **changes), current_actor(), check)


def test_the_same_content_is_the_same_release_wherever_it_comes_from(checkout, tmp_path):
    packed = from_git(checkout, tmp_path / "cache")
    assert packed["revision"] == git(checkout, "rev-parse", "HEAD")
    folder = _source_release.release("local", {"path": str(checkout), "shared": SHARED}, str(tmp_path / "other"))
    alone = _source_release.release(
        "local", {"path": str(checkout / "ai-service"), "shared": SHARED}, str(tmp_path / "other")
    )
    archive = tmp_path / "top.tar.gz"
    with tarfile.open(str(archive), "w:gz") as tar:
        tar.add(str(checkout), arcname="ringrift-1.0")
    unpacked = _source_release.release("local", {"path": str(archive), "shared": SHARED}, str(tmp_path / "other"))
    assert {item["release"] for item in (folder, alone, unpacked)} == {packed["release"]}
    # They have different archives in the cache, because a run may deploy both.
    beside = from_git(checkout, tmp_path / "other")
    for item in (folder, beside):
        with open(item["path"], "rb") as stream:
            assert _source_tree.digest(stream) == item["sha256"]
    names = json.loads(packed["manifest"])["files"]
    assert "scripts/p2p_orchestrator.py" in names and names["scripts/p2p_orchestrator.py"][1] is True
    assert not any(name.startswith(("data/", ".git")) or name == "README.md" for name in names)


def test_a_branch_is_fetched_once_in_each_run(checkout, tmp_path, monkeypatch):
    first = from_git(checkout, tmp_path / "cache", monkeypatch=monkeypatch)
    (checkout / "ai-service" / "more.py").write_text("MORE = 1\n", encoding="utf-8")
    git(checkout, "add", "-A")
    git(checkout, "commit", "--quiet", "-m", "two")
    assert from_git(checkout, tmp_path / "cache", monkeypatch=monkeypatch) == first
    second = from_git(checkout, tmp_path / "cache", monkeypatch=monkeypatch, run="run-2")
    assert second["release"] != first["release"]
    # A known commit needs no repository.
    shutil.move(str(checkout), str(tmp_path / "gone"))
    assert from_git(checkout, tmp_path / "cache", first["revision"], monkeypatch, "run-3") == first


def test_a_changed_folder_is_another_release(checkout, tmp_path):
    settings = {"path": str(checkout), "shared": SHARED}
    first = _source_release.release("local", settings, str(tmp_path / "cache"))
    Path(first["path"]).write_bytes(b"damaged")
    again = _source_release.release("local", settings, str(tmp_path / "cache"))
    assert again["release"] == first["release"] and Path(again["path"]).stat().st_size > 1000
    (checkout / "ai-service" / "scripts" / "p2p_keepalive.sh").write_text("#!/bin/sh\n", encoding="utf-8")
    assert _source_release.release("local", settings, str(tmp_path / "cache"))["release"] != first["release"]


def test_errors_in_a_source_say_what_to_do(checkout, tmp_path):
    cache = str(tmp_path / "cache")
    with pytest.raises(
        SourceError, match=r"orchestrator_repository is not set; orchestrator_revision '' is not a branch"
    ):
        _source_release.release("git", {}, cache)
    with pytest.raises(SourceError, match="has no branch, tag or commit 'nowhere'"):
        from_git(checkout, tmp_path / "cache", "nowhere")
    with pytest.raises(SourceError, match="'--upload-pack=x' is not a branch"):
        from_git(checkout, tmp_path / "cache", "--upload-pack=x")
    with pytest.raises(SourceError, match="does not exist on the controller"):
        _source_release.release("local", {"path": str(tmp_path / "none")}, cache)
    (tmp_path / "empty").mkdir()
    with pytest.raises(SourceError, match="contains no scripts/p2p_orchestrator.py"):
        _source_release.release("local", {"path": str(tmp_path / "empty")}, cache)
    (tmp_path / "text").write_text("no archive", encoding="utf-8")
    with pytest.raises(SourceError, match="neither a folder nor a tar archive"):
        _source_release.release("local", {"path": str(tmp_path / "text")}, cache)
    with tarfile.open(tmp_path / "whole.tar.gz", "w:gz") as tar:
        tar.add(checkout, "ai-service")
    (tmp_path / "half.tar.gz").write_bytes((tmp_path / "whole.tar.gz").read_bytes()[:-300])
    with pytest.raises(SourceError, match="neither a folder nor a tar archive"):
        _source_release.release("local", {"path": str(tmp_path / "half.tar.gz")}, cache)
    with pytest.raises(SourceError, match="'../x'"):
        _source_release.release("local", {"path": str(checkout), "shared": ["../x", "data"]}, cache)
    with pytest.raises(SourceError) as caught:
        _source_release.release("git", {"repository": "file://user:hunter2@localhost/none", "revision": "main"}, cache)
    assert "hunter2" not in str(caught.value)


def test_links_to_other_folders_are_omitted_and_reported(checkout, tmp_path):
    (tmp_path / "secret").write_text("secret", encoding="utf-8")
    (checkout / "ai-service" / "out").symlink_to(tmp_path / "secret")
    (checkout / "ai-service" / "inside.py").symlink_to("app/p2p/constants.py")
    git(checkout, "add", "-A")
    git(checkout, "commit", "--quiet", "-m", "links")
    local = _source_release.release("local", {"path": str(checkout), "shared": SHARED}, str(tmp_path / "cache"))
    for packed in (from_git(checkout, tmp_path / "cache"), local):
        assert packed["left_out"] == ["out"]
        names = json.loads(packed["manifest"])["files"]
        assert names["inside.py"][0] == names["app/p2p/constants.py"][0]


def test_a_release_shares_the_state_of_a_checkout_and_does_not_change_it(checkout, tmp_path):
    root = tmp_path / "node" / "ai-service"
    shutil.copytree(str(checkout / "ai-service"), str(root))
    (root / "scripts" / "p2p_orchestrator.py").write_text("changed = 1\n", encoding="utf-8")
    before = {path: path.read_bytes() for path in root.rglob("*") if path.is_file()}
    packed = from_git(checkout, tmp_path / "cache")
    predicted = install(root, packed, check=True)
    assert predicted["changed"] and not (root / "releases").exists()
    assert install(root, packed)["done"] == predicted["done"] == ["unpacked release " + packed["release"]]
    assert not install(root, packed)["changed"]
    assert {path: path.read_bytes() for path in before} == before
    release = root / "releases" / packed["release"]
    assert (release / "data").resolve() == root / "data" and (release / "logs").resolve() == root / "logs"
    assert (release / "data" / "tracked.json").read_text(encoding="utf-8") == "{}"
    assert os.readlink(str(release / "config" / "distributed_hosts.yaml")) == "../../../config/distributed_hosts.yaml"
    assert os.access(str(release / "scripts" / "p2p_orchestrator.py"), os.X_OK)
    # The release runs with the shared state, and only fails because it does not know this option.
    environment = dict(os.environ, PYTHONPATH=str(release), PYTHONDONTWRITEBYTECODE="1")
    done = subprocess.run(
        [sys.executable, "scripts/p2p_orchestrator.py", "--no-such-flag", "--port", "1"],
        cwd=str(release),
        env=environment,
        capture_output=True,
        check=False,
        timeout=900,
    )
    assert done.returncode == 2
    assert (root / "data" / "coordination" / "p2p_supervisor.json").exists()


def test_a_release_with_missing_packages_is_refused(checkout, tmp_path):
    (checkout / "ai-service" / "requirements.txt").write_text(
        "pytest>=1\nnobody-has-this==2.0\n-e .\n", encoding="utf-8"
    )
    packed = _source_release.release("local", {"path": str(checkout), "shared": SHARED}, str(tmp_path / "cache"))
    with pytest.raises(ReleaseError) as caught:
        install(tmp_path / "node", packed, switch=True, requirements=["requirements.txt"])
    message = "its requirements are not met: nobody-has-this is missing"
    assert f"{message} (requirements.txt:2" in str(caught.value)
    assert f"{sys.executable} -m pip install nobody-has-this==2.0`" in str(caught.value)
    assert installing.current_release(str(tmp_path / "node")) is None
    # The next run refuses it again.
    with pytest.raises(ReleaseError, match="nobody-has-this"):
        install(tmp_path / "node", packed, switch=True, requirements=["requirements.txt"], check=True)


@pytest.mark.slow
@pytest.mark.parametrize("source", ["git", "local"])
def test_a_release_is_compared_with_the_checkout_and_then_with_the_current_release(checkout, tmp_path, source):
    listed, root = checkout / "ai-service" / "requirements.txt", tmp_path / "node"
    listed.write_text("never-installed==1\n", encoding="utf-8")
    shutil.copytree(checkout / "ai-service", root)

    def deploy(text):
        listed.write_text(text, encoding="utf-8")
        git(checkout, "add", "-A")
        git(checkout, "commit", "--quiet", "-m", "next")
        origin = {"path": str(checkout), "repository": str(checkout), "revision": "main", "shared": SHARED}
        packed = _source_release.release(source, origin, str(tmp_path / git(checkout, "rev-parse", "HEAD")))
        install(root, packed, switch=True, requirements=["requirements.txt"])
        assert installing.current_release(str(root)) == packed["release"]

    deploy("# a comment\nnever-installed==1\n")
    deploy("never-installed==2\n")
    deploy("pytest\n")
    with pytest.raises(ReleaseError, match="never-installed is missing"):
        deploy("pytest\nnever-installed==1\n")


def test_a_broken_interpreter_is_reported(checkout, tmp_path):
    (checkout / "ai-service" / "requirements.txt").write_text("pytest>=1\n", encoding="utf-8")
    packed = _source_release.release("local", {"path": str(checkout), "shared": SHARED}, str(tmp_path / "cache"))
    with pytest.raises(ReleaseError, match="can't be checked with /nonexistent/python: .*; choose another interpreter"):
        install(
            tmp_path / "node", packed, switch=True, interpreter="/nonexistent/python", requirements=["requirements.txt"]
        )
    assert installing.current_release(str(tmp_path / "node")) is None


def test_a_release_with_installed_packages_is_accepted(checkout, tmp_path):
    (checkout / "ai-service" / "requirements.txt").write_text("pytest>=1\n-e .\n", encoding="utf-8")
    packed = _source_release.release("local", {"path": str(checkout), "shared": SHARED}, str(tmp_path / "cache"))
    result = install(tmp_path / "node", packed, switch=True, requirements=["requirements.txt", "requirements-gpu.txt"])
    assert result["requirements"] == {"checked": ["requirements.txt"], "unread": ["requirements.txt:2: -e ."]}
    assert installing.current_release(str(tmp_path / "node")) == packed["release"]
    assert "requirements" not in install(tmp_path / "node", packed, switch=True, requirements=["requirements.txt"])


def test_a_damaged_archive_is_refused(checkout, tmp_path):
    packed = from_git(checkout, tmp_path / "cache")
    with pytest.raises(ReleaseError, match="damaged"):
        install(tmp_path / "node", packed, sha256="0" * 64)
    assert not (tmp_path / "node" / "releases" / packed["release"]).exists()


def test_file_names_that_are_not_utf_8_are_kept(checkout, tmp_path):
    odd = os.fsencode(str(checkout / "ai-service")) + b"/caf\xe9"
    with open(odd + b".txt", "wb") as stream:
        stream.write(b"x")
    os.symlink("/etc", odd + b"-out")
    packed = _source_release.release("local", {"path": str(checkout), "shared": SHARED}, str(tmp_path / "cache"))
    assert packed["left_out"] == ["caf\\xe9-out"]
    json.dumps(packed).encode("utf-8")
    install(tmp_path / "node", packed, interpreter=None)
    release = tmp_path / "node" / "releases" / packed["release"]
    assert b"caf\xe9.txt" in os.listdir(os.fsencode(str(release)))
    assert not install(tmp_path / "node", packed, interpreter=None)["changed"]


def test_links_to_skipped_folders_are_omitted(checkout, tmp_path):
    (checkout / "ai-service" / "leak").symlink_to("../.git/config")
    packed = _source_release.release("local", {"path": str(checkout), "shared": SHARED}, str(tmp_path / "cache"))
    assert packed["left_out"] == ["leak"] and "leak" not in json.loads(packed["manifest"])["files"]


@pytest.mark.skipif(shutil.which("ssh-keygen") is None, reason="signs with ssh-keygen")
def test_only_signed_tags_are_accepted_with_verify_tag(checkout, tmp_path, monkeypatch):
    keys = tmp_path / "keys"
    keys.mkdir()
    for name in ("ours", "theirs"):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(keys / name)], check=True)
        signing = ["-c", "gpg.format=ssh", "-c", f"user.signingkey={keys / name}"]
        git(checkout, *signing, "tag", "-s", "-m", "signed", f"signed-by-{name}")
    git(checkout, "tag", "-a", "-m", "not signed", "unsigned")
    (keys / "allowed").write_text(f"t@example.com {(keys / 'ours.pub').read_text()}", encoding="utf-8")
    home = tmp_path / "home"
    home.mkdir()
    (home / ".gitconfig").write_text(f'[gpg "ssh"]\n\tallowedSignersFile = {keys}/allowed\n', encoding="utf-8")
    monkeypatch.setenv("HOME", str(home))

    def take(revision):
        wanted = {"repository": str(checkout), "revision": revision, "shared": SHARED, "verify_tag": True}
        return _source_release.release("git", wanted, str(tmp_path / "cache"))

    assert take("signed-by-ours")["revision"] == git(checkout, "rev-parse", "HEAD")
    for revision in ("signed-by-theirs", "unsigned", "main", git(checkout, "rev-parse", "HEAD")):
        with pytest.raises(SourceError, match="is not a tag whose signature this controller trusts"):
            take(revision)
