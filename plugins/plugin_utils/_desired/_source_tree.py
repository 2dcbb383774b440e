# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the operator's orchestrator from a folder or an archive on the controller, and pack it as a release."""

import contextlib
import functools
import gzip
import hashlib
import io
import json
import os
import re
import stat
import tarfile
import typing as t
from pathlib import Path

from ...module_utils._release.layout import MAX_RELEASE_BYTES
from ...module_utils._ringrift.layout import SCRIPT
from .._base import _macos

# Where the orchestrator's folder may be in a source.
PREFIXES = ("", "ai-service/")
SKIPPED_FOLDERS = frozenset((".git", "__pycache__", ".venv", "venv", "node_modules", ".pytest_cache"))


class SourceError(Exception):
    """A release can't be made. The message says what is wrong and what to do."""


class PackedRelease(t.TypedDict):
    """A packed release."""

    release: str
    # The commit, if it comes from git.
    revision: str | None
    # The text of RELEASE.json.
    manifest: str
    # The archive, and its digest.
    path: str
    sha256: str
    # Files that are not in the release, such as links to other folders.
    left_out: list[str]


class SourceFile(t.NamedTuple):
    """A file of a source."""

    size: int
    executable: bool
    # In nanoseconds. In an archive, all files have the time of the archive.
    modified: int
    open: t.Callable[[], t.IO[bytes]]


class SourceTree(t.NamedTuple):
    """The files of a folder or an archive. Links are followed if they lead to files inside it."""

    location: str
    files: dict[str, SourceFile]
    left_out: list[str]


def read_folder(path: Path) -> SourceTree:
    """List the files of a folder."""
    top, tree = path.resolve(), SourceTree(str(path), {}, [])
    for parent, folders, names in os.walk(top):
        folders[:] = sorted(name for name in folders if name not in SKIPPED_FOLDERS)
        for name in sorted(names + [folder for folder in folders if os.path.islink(os.path.join(parent, folder))]):
            relative, real = (Path(parent) / name).relative_to(top).as_posix(), (Path(parent) / name).resolve()
            if name.endswith(".pyc"):
                continue
            if real.is_file() and top in real.parents and not SKIPPED_FOLDERS & set(real.relative_to(top).parts):
                status = real.stat()
                executable = bool(status.st_mode & stat.S_IXUSR)
                opener = functools.partial(io.FileIO, real)
                tree.files[relative] = SourceFile(status.st_size, executable, status.st_mtime_ns, opener)
            else:
                tree.left_out.append(relative)
    return tree


@contextlib.contextmanager
def open_archive(path: str, location: str) -> t.Iterator[SourceTree]:
    """Yield the files of a tar archive, compressed or not. Raises SourceError, also if it is truncated."""
    try:
        with tarfile.open(path, "r:*") as tar:
            tree, modified = SourceTree(location, {}, []), os.stat(path).st_mtime_ns
            members = {os.path.normpath(member.name): member for member in tar.getmembers()}
            for name, member in members.items():
                if set(name.split("/")) & SKIPPED_FOLDERS or name.endswith(".pyc") or member.isdir():
                    continue
                # The target of a hard link is relative to the root of the archive.
                folder = os.path.dirname(name) if member.issym() else ""
                linked = member.issym() or member.islnk()
                target = (
                    members.get(os.path.normpath(os.path.join(folder, member.linkname)), member) if linked else member
                )
                if target.isreg() and not name.startswith(("/", "..")):
                    opener = t.cast(t.Callable[[], t.IO[bytes]], functools.partial(tar.extractfile, target))
                    tree.files[name] = SourceFile(target.size, bool(target.mode & stat.S_IXUSR), modified, opener)
                else:
                    tree.left_out.append(name)
            yield tree
    except (tarfile.TarError, EOFError) as exc:
        raise SourceError(f"{location} is neither a folder nor a tar archive: {exc}") from exc


def prefix_of(source: SourceTree) -> str:
    """Return the path of the orchestrator's folder in a source. Raises SourceError.

    That is the root or `ai-service/`. If the source has a single top-level folder, both are also tried inside it.
    """
    top_level = {name.partition("/")[0] for name in source.files}
    single_folder = f"{top_level.pop()}/" if len(top_level) == 1 else ""
    for prefix in (*PREFIXES, *(single_folder + prefix for prefix in PREFIXES)):
        if prefix + SCRIPT in source.files:
            return prefix
    raise SourceError(f"{source.location} contains no {SCRIPT}, neither at its root nor under ai-service/")


def describe(files: t.Mapping[str, tuple[str, bool]], revision: str | None, shared: t.Sequence[str]) -> tuple[str, str]:
    """Return the release ID and the text of RELEASE.json. The ID depends on the content, not on its origin.

    `files` has the digest of each file, and whether it is executable.
    """
    content = {"files": files, "shared": sorted(shared)}
    release = hashlib.sha256(json.dumps(content, sort_keys=True).encode("utf-8")).hexdigest()[:16]
    requirements = {
        name: sha256
        for name, (sha256, _executable) in files.items()
        if re.match(r"^requirements[^/]*\.txt$|^pyproject\.toml$", name)
    }
    origin = {"revision": revision} if revision else {}
    manifest = {**content, "release": release, "kind": "source", "requirements": requirements, **origin}
    return release, json.dumps(manifest, indent=1, sort_keys=True) + "\n"


def digest(handle: t.IO[bytes]) -> str:
    """Return the SHA-256 of the rest of an open file."""
    hasher = hashlib.sha256()
    for block in iter(lambda: handle.read(1 << 20), b""):
        hasher.update(block)
    return hasher.hexdigest()


def pack(source: SourceTree, revision: str | None, shared: list[str], folder: Path) -> PackedRelease:
    """Pack the orchestrator's folder of a source into an archive in `folder`. Raises SourceError.

    `revision` is the commit, if the source comes from git.
    """
    if revision is None:
        # Metadata files of macOS come and go in a folder. A commit is fixed, so it is taken unchanged.
        source = source._replace(
            files={name: file for name, file in source.files.items() if not _macos.is_metadata(name)}
        )
    prefix = prefix_of(source)
    in_prefix = {name[len(prefix) :]: file for name, file in sorted(source.files.items()) if name.startswith(prefix)}
    files = {
        name: file
        for name, file in in_prefix.items()
        if name != "RELEASE.json" and not any(f"{name}/".startswith(f"{path}/") for path in shared)
    }
    if sum(file.size for file in files.values()) > MAX_RELEASE_BYTES:
        raise SourceError(
            f"{source.location} is larger than {MAX_RELEASE_BYTES // 1024 // 1024} MiB; remove data files from it, "
            "because a release should only contain source code"
        )
    digests = {}
    for name, file in files.items():
        with file.open() as handle:
            digests[name] = (digest(handle), file.executable)
    release_id, manifest = describe(digests, revision, shared)
    # The same files may come from a repository and from a folder. Their manifests differ, so each has its own archive.
    origin_id = hashlib.sha256(manifest.encode("utf-8")).hexdigest()[:8]
    path = folder / f"source-{release_id}-{origin_id}.tar.gz"
    temporary = folder / f".{path.name}.{os.getpid()}"
    text = manifest.encode("utf-8")
    files["RELEASE.json"] = SourceFile(len(text), False, 0, functools.partial(io.BytesIO, text))
    # Without a time and a name in the header, the same files always produce the same archive.
    with (
        open(temporary, "wb") as raw,
        gzip.GzipFile("", "wb", 6, raw, mtime=0) as zipped,
        tarfile.open(fileobj=zipped, mode="w") as tar,
    ):
        for name, file in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = file.size, 0o755 if file.executable else 0o644
            with file.open() as handle:
                tar.addfile(entry, handle)
    os.replace(temporary, path)
    with open(path, "rb") as handle:
        sha256 = digest(handle)
    left_out = [name[len(prefix) :] for name in source.left_out if name.startswith(prefix)]
    return {
        "release": release_id,
        "revision": revision,
        "manifest": manifest,
        "path": str(path),
        "sha256": sha256,
        # Bytes that are not UTF-8 are escaped, so that the names can be shown.
        "left_out": sorted(os.fsencode(name).decode("utf-8", "backslashreplace") for name in left_out),
    }
