# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of the operator's own orchestrator, in a folder or an archive on the controller, and their release."""

from __future__ import annotations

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

from ...module_utils._release.rules import LARGEST_RELEASE, SCRIPT
from .._base import _macos

# Where the orchestrator's folder may be in a source.
PREFIXES = ("", "ai-service/")
SKIPPED = frozenset((".git", "__pycache__", ".venv", "venv", "node_modules", ".pytest_cache"))


class SourceError(Exception):
    """A release can't be made. The message says where the fault is, and what to do."""


class Packed(t.TypedDict):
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


class File(t.NamedTuple):
    """A file of a source."""

    size: int
    executable: bool
    # In nanoseconds. In an archive, all files have the time of the archive.
    modified: int
    open: t.Callable[[], t.IO[bytes]]


class Source(t.NamedTuple):
    """The files of a folder or an archive (the `place`), with links to files inside it."""

    place: str
    files: dict[str, File]
    left_out: list[str]


def in_folder(path: Path) -> Source:
    """The files of a folder."""
    top, found = path.resolve(), Source(str(path), {}, [])
    for where, folders, names in os.walk(top):
        folders[:] = sorted(name for name in folders if name not in SKIPPED)
        for name in sorted(names + [item for item in folders if os.path.islink(os.path.join(where, item))]):
            inner, real = (Path(where) / name).relative_to(top).as_posix(), (Path(where) / name).resolve()
            if name.endswith(".pyc"):
                continue
            if real.is_file() and top in real.parents and not SKIPPED & set(real.relative_to(top).parts):
                status = real.stat()
                executable = bool(status.st_mode & stat.S_IXUSR)
                content = functools.partial(io.FileIO, real)
                found.files[inner] = File(status.st_size, executable, status.st_mtime_ns, content)
            else:
                found.left_out.append(inner)
    return found


@contextlib.contextmanager
def in_archive(path: str, place: str) -> t.Iterator[Source]:
    """The files of a tar archive, compressed or not. Raises SourceError, also if the archive is incomplete."""
    try:
        with tarfile.open(path, "r:*") as tar:
            found, modified = Source(place, {}, []), os.stat(path).st_mtime_ns
            members = {os.path.normpath(item.name): item for item in tar.getmembers()}
            for name, item in members.items():
                if set(name.split("/")) & SKIPPED or name.endswith(".pyc") or item.isdir():
                    continue
                # The target of a hard link is a path from the top.
                folder = os.path.dirname(name) if item.issym() else ""
                linked = item.issym() or item.islnk()
                target = members.get(os.path.normpath(os.path.join(folder, item.linkname)), item) if linked else item
                if target.isreg() and not name.startswith(("/", "..")):
                    content = t.cast(t.Callable[[], t.IO[bytes]], functools.partial(tar.extractfile, target))
                    found.files[name] = File(target.size, bool(target.mode & stat.S_IXUSR), modified, content)
                else:
                    found.left_out.append(name)
            yield found
    except (tarfile.TarError, EOFError) as exc:
        raise SourceError(f"{place} is neither a folder nor a tar archive: {exc}") from exc


def prefix_of(source: Source) -> str:
    """The path of the orchestrator's folder: the top, `ai-service/`, or one of these in the only folder at the top.

    Raises SourceError.
    """
    tops = {name.partition("/")[0] for name in source.files}
    only = f"{tops.pop()}/" if len(tops) == 1 else ""
    for prefix in (*PREFIXES, *(only + prefix for prefix in PREFIXES)):
        if prefix + SCRIPT in source.files:
            return prefix
    raise SourceError(f"{source.place}: it holds no {SCRIPT}, neither at its top nor under ai-service/")


def describe(files: t.Mapping[str, tuple[str, bool]], revision: str | None, shared: t.Sequence[str]) -> tuple[str, str]:
    """`(release, text of RELEASE.json)`. The release only depends on the content, not on where it comes from.

    `files`: {name: (its digest, whether it may be executed)}.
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
    """The SHA-256 of the rest of a file."""
    total = hashlib.sha256()
    for block in iter(lambda: handle.read(1 << 20), b""):
        total.update(block)
    return total.hexdigest()


def pack(source: Source, revision: str | None, shared: list[str], folder: Path) -> Packed:
    """Packs the orchestrator's folder of a source into an archive in `folder`. Raises SourceError.

    `revision`: the commit, if it comes from git.
    """
    if revision is None:
        # A commit is taken as it is, because its files don't come and go.
        source = source._replace(
            files={name: file for name, file in source.files.items() if not _macos.is_metadata(name)}
        )
    prefix = prefix_of(source)
    own = {name[len(prefix) :]: file for name, file in sorted(source.files.items()) if name.startswith(prefix)}
    files = {
        name: file
        for name, file in own.items()
        if name != "RELEASE.json" and not any(f"{name}/".startswith(f"{path}/") for path in shared)
    }
    if sum(file.size for file in files.values()) > LARGEST_RELEASE:
        raise SourceError(
            f"{source.place} holds more than {LARGEST_RELEASE // 1024 // 1024} MiB; a release is source, not data: "
            "give a smaller one"
        )
    described = {}
    for name, file in files.items():
        with file.open() as handle:
            described[name] = (digest(handle), file.executable)
    release_id, manifest = describe(described, revision, shared)
    # The same files may come from a repository and from a folder. Their manifests differ, so each has its own archive.
    origin_id = hashlib.sha256(manifest.encode("utf-8")).hexdigest()[:8]
    path = folder / f"source-{release_id}-{origin_id}.tar.gz"
    spare = folder / f".{path.name}.{os.getpid()}"
    text = manifest.encode("utf-8")
    files["RELEASE.json"] = File(len(text), False, 0, functools.partial(io.BytesIO, text))
    # Without a time and a name in the header, the same files always make the same archive.
    with open(spare, "wb") as raw, gzip.GzipFile("", "wb", 6, raw, mtime=0) as zipped, tarfile.open(
        fileobj=zipped, mode="w"
    ) as tar:
        for name, file in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = file.size, 0o755 if file.executable else 0o644
            with file.open() as handle:
                tar.addfile(entry, handle)
    os.replace(spare, path)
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
