# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make releases of the operator's orchestrator from a git repository, or a folder or archive on the controller.

A release is named after its content, so the same content is the same release wherever it comes from. It is packed on
the controller, so nodes need neither git nor its keys.
"""

import contextlib
import fcntl
import hashlib
import json
import os
import re
import subprocess
import tempfile
import typing as t
from pathlib import Path

from ...module_utils._node import procfs
from ...module_utils._release.layout import validate_shared_path
from ...module_utils._release.requirements import without_password
from .._base._ssh import NOT_INTERACTIVE
from . import _source_tree
from ._source_tree import PackedRelease, SourceError, SourceTree
from ._types import Source

_GIT_TIMEOUT = 300.0
_FULL_REVISION = re.compile(r"[0-9a-f]{40}([0-9a-f]{24})?\Z")

_Output = int | t.IO[bytes]


class SourceSettings(t.TypedDict, total=False):
    # Paths that all releases of a node share.
    shared: t.Sequence[str]
    # For `git`.
    repository: str
    revision: str
    key_file: str
    verify_tag: bool
    # For `local`.
    path: str


def release(source: Source, settings: SourceSettings, cache: str) -> PackedRelease:
    """Make a release in the folder `cache`, or find it there. `source` is `git` or `local`. Raises SourceError."""
    shared = [str(path) for path in settings.get("shared") or []]
    errors = [*_validate(source, settings), *filter(None, map(validate_shared_path, shared))]
    if errors:
        raise SourceError("; ".join(errors))
    folder = Path(os.path.expanduser(cache)) / "sources"
    try:
        folder.mkdir(parents=True, exist_ok=True, mode=0o700)
        with _cache_lock(folder / ".lock"):
            if source == "git":
                return _from_git(settings, shared, folder)
            return _from_path(Path(os.path.expanduser(str(settings["path"]))), shared, folder)
    except OSError as exc:
        raise SourceError(f"{exc.filename or folder}: {exc.strerror or exc}") from exc


def _validate(source: Source, settings: SourceSettings) -> t.Iterator[str]:
    if source == "git" and not settings.get("repository"):
        yield "orchestrator_source is git, but orchestrator_repository is not set"
    revision = str(settings.get("revision") or "")
    if source == "git" and (not revision or revision.startswith("-")):
        yield f"orchestrator_revision {revision!r} is not a branch, a tag or a commit"
    if source == "local" and not settings.get("path"):
        yield (
            "orchestrator_source is local, but orchestrator_local_path is not set to a folder or archive on the "
            "controller"
        )


def _from_path(path: Path, shared: list[str], folder: Path) -> PackedRelease:
    if not path.exists():
        raise SourceError(
            f"{path} does not exist on the controller; set orchestrator_local_path to a folder or a tar archive"
        )
    opened: t.ContextManager[SourceTree] = (
        contextlib.nullcontext(_source_tree.read_folder(path))
        if path.is_dir()
        else _source_tree.open_archive(str(path), str(path))
    )
    with opened as source:
        files = [[name, *file[:3]] for name, file in sorted(source.files.items())]
        record_path = _cache_record_path(folder, "local", [str(path.resolve()), shared, files])
        return _cached_release(record_path) or _pack_and_record(source, None, shared, record_path)


def _cache_record_path(folder: Path, kind: str, signature: list[object]) -> Path:
    """Return the path of the file that records which release was made from a source with this signature."""
    return folder / f"{kind}-{hashlib.sha256(json.dumps(signature).encode('utf-8')).hexdigest()[:32]}.json"


def _cached_release(record_path: Path) -> PackedRelease | None:
    """Return the recorded release if its archive is still intact, or else None."""
    try:
        packed: PackedRelease = json.loads(record_path.read_text(encoding="utf-8"))
        with open(packed["path"], "rb") as stream:
            is_intact = _source_tree.digest(stream) == packed["sha256"]
    except OSError, ValueError, KeyError, TypeError:
        return None
    return packed if is_intact else None


def _pack_and_record(source: SourceTree, revision: str | None, shared: list[str], record_path: Path) -> PackedRelease:
    packed = _source_tree.pack(source, revision, shared, record_path.parent)
    _write_cache_file(record_path, json.dumps(packed).encode("utf-8"))
    return packed


# --- git -------------------------------------------------------------------------------------------------------------


def _from_git(settings: SourceSettings, shared: list[str], folder: Path) -> PackedRelease:
    repository, revision = str(settings["repository"]), str(settings["revision"])
    url = without_password(repository)
    mirror = folder / f"{hashlib.sha256(repository.encode('utf-8')).hexdigest()[:16]}.git"
    if not (mirror / "HEAD").exists():
        _git(None, ["init", "--quiet", "--bare", str(mirror)])
    fetch_marker = mirror / f"ringrift-fetched-{_run_key()}"
    # A known commit needs no fetch. A branch is fetched once per run, so that all nodes get the same commit.
    if not fetch_marker.exists() and not (_FULL_REVISION.match(revision) and _resolve_commit(mirror, revision)):
        refspecs = ["+refs/heads/*:refs/heads/*", "+refs/tags/*:refs/tags/*"]
        fetch = ["fetch", "--quiet", "--prune", "--force", "--no-recurse-submodules", "--", repository, *refspecs]
        _git(mirror, fetch, settings.get("key_file") or "")
        for old in mirror.glob("ringrift-fetched-*"):
            old.unlink()
        fetch_marker.touch()
    names = [f"refs/tags/{revision}"]
    if settings.get("verify_tag"):
        _verify_tag(mirror, revision, url)
    else:
        names = [revision, f"refs/heads/{revision}", *names]
    commit = next(filter(None, (_resolve_commit(mirror, name) for name in names)), None)
    if not commit:
        raise SourceError(
            f"{url} has no branch, tag or commit {revision!r}; set orchestrator_revision to an existing one"
        )
    record_path = _cache_record_path(folder, "git", [commit, shared])
    cached = _cached_release(record_path)
    if cached:
        return cached
    with tempfile.NamedTemporaryFile(dir=str(folder), prefix=".archive-") as stream:
        _git(mirror, ["archive", "--format=tar", commit], output=stream)
        stream.flush()
        with _source_tree.open_archive(stream.name, f"{url} at {commit}") as source:
            return _pack_and_record(source, commit, shared, record_path)


def _verify_tag(mirror: Path, tag: str, url: str) -> None:
    """Raise SourceError unless `tag` is signed by a key that git trusts for the controller's user."""
    try:
        _git(mirror, ["verify-tag", "--", f"refs/tags/{tag}"])
    except SourceError as exc:
        raise SourceError(
            f"{url}: {tag!r} is not a tag whose signature this controller trusts ({exc}); sign it, add its key to git "
            "(gpg, or gpg.ssh.allowedSignersFile), or turn off orchestrator_verify_tag"
        ) from exc


def _resolve_commit(mirror: Path, name: str) -> str | None:
    try:
        return _git(mirror, ["rev-parse", "--verify", "--quiet", "--end-of-options", f"{name}^{{commit}}"])
    except SourceError:
        return None


def _git(mirror: Path | None, arguments: t.Sequence[str], key_file: str = "", output: _Output = subprocess.PIPE) -> str:
    environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
    key = os.path.expanduser(key_file).replace("'", "'\\''")
    ssh = " ".join(["ssh -o BatchMode=yes", *NOT_INTERACTIVE])
    if key_file:
        ssh += f" -o IdentitiesOnly=yes -i '{key}'"
    environment.update(GIT_TERMINAL_PROMPT="0", LC_ALL="C", GIT_SSH_COMMAND=ssh)
    git_dir = [f"--git-dir={mirror}"] if mirror else []
    try:
        process = subprocess.run(
            ["git", "-c", "protocol.ext.allow=never", *git_dir, *arguments],
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.PIPE,
            timeout=_GIT_TIMEOUT,
            check=False,
        )
    except FileNotFoundError as exc:
        raise SourceError(
            "git is not installed on the controller; install it, or use orchestrator_source: local"
        ) from exc
    except subprocess.TimeoutExpired as exc:
        raise SourceError(
            f"git took longer than {_GIT_TIMEOUT:g} s; is the repository reachable from the controller?"
        ) from exc
    if process.returncode != 0:
        message = process.stderr.decode(errors="replace").strip().splitlines()
        raise SourceError(f"git {arguments[0]}: {without_password(' | '.join(message[-2:]))}")
    return (process.stdout or b"").decode(errors="replace").strip()


def _run_key() -> str:
    """Return a key that identifies the run. All of its task processes have the same parent."""
    parent = os.getppid()
    return f"{parent}-{procfs.start_ticks(parent) or 0}"


@contextlib.contextmanager
def _cache_lock(path: Path) -> t.Iterator[None]:
    """Lock a file in the cache, because several processes may build the same release at once."""
    with open(path, "a", encoding="ascii") as handle:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield


def _write_cache_file(path: Path, content: bytes) -> None:
    """Write a file in the cache atomically. Raises OSError."""
    temporary = path.with_name(f"{path.name}.{os.getpid()}")
    temporary.write_bytes(content)
    os.replace(temporary, path)
