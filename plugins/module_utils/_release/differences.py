# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the files of a checkout with its commit.

Git exits with 0 if it can't replace a file, and a killed git leaves its work half done. The files that remain from
another commit are *stale*, and so are those that an unfinished switch has cut short. Git has their content, so
replacing them loses nothing, unlike replacing an edit. The checksums of networks never count (see `checksums`).
"""

from __future__ import annotations

import contextlib
import os
import stat
import typing as t

from .._node.privileges import acting_as
from .._ringrift.layout import CHECKSUM
from . import ownership
from .layout import ReleaseError
from .repository import Repository
from .seeds import SEEDS_VARIABLE

# This reference is set before a switch, because the reflog only has the switches that have finished.
TARGET_REFERENCE = "refs/ringrift-p2p/target"
# This reference has the commit that a switch leaves. It exists until the files are those of one commit again.
SOURCE_REFERENCE = "refs/ringrift-p2p/source"
# A stale file is recognized if it is from one of this many commits that were checked out last.
_MAX_EARLIER_COMMITS = 20
_SUBMODULE_MODE = "160000"
# A version of a file is the ID of its content, or one of these.
MISSING, UNKNOWN = "missing", "unknown"


class Differences(t.NamedTuple):
    """The files that differ from the checked-out commit, relative to the work tree."""

    edited: list[str]
    stale: list[str]
    # Only their seed lists are edited, as the collection does.
    seeds_only: list[str]


class Change(t.NamedTuple):
    """The versions of a file in the checked-out commit and in another one."""

    name: str
    current: str
    other: str


def tracked_changes(repository: Repository) -> dict[str, bool]:
    """Return the tracked files that differ from the commit, and for each whether the difference is staged."""
    options = ("--porcelain", "-z", "--untracked-files=no", "--no-renames", "--ignore-submodules")
    entries = repository.git("status", *options, strip=False).split("\0")
    return {entry[3:]: entry[0] != " " for entry in entries if entry and not CHECKSUM.fullmatch(entry[3:])}


def changes_to(
    repository: Repository, commits: t.Iterable[str], environment: t.Mapping[str, str] | None = None
) -> list[Change]:
    """Return what each of these commits has differently from the checked-out one."""
    head = repository.git("rev-parse", "HEAD")
    pairs = "".join(f"{commit} {head}\n" for commit in commits if commit != head)
    if not pairs:
        return []
    options = ("--stdin", "--no-commit-id", "-r", "-z", "--no-renames")
    fields = repository.git("diff-tree", *options, environment=environment, input_text=pairs).split("\0")
    changes = []
    for description, name in zip(fields[::2], fields[1::2]):
        # It has the two modes, the two IDs and a letter.
        words = description.lstrip(":").split()
        if _SUBMODULE_MODE not in words[:2] and not CHECKSUM.fullmatch(name):
            current, other = (version if version.strip("0") else MISSING for version in words[2:4])
            changes.append(Change(name, current, other))
    return changes


def versions_on_disk(repository: Repository, names: t.Iterable[str]) -> dict[str, str]:
    """Return the version that each file has in the work tree."""
    versions, readable, links = {}, [], {}
    with acting_as(repository.actor):
        for name in names:
            path, versions[name] = f"{repository.root}/{name}", UNKNOWN
            try:
                mode = os.lstat(path).st_mode
                if stat.S_ISLNK(mode):
                    links[name] = os.readlink(path)
                elif stat.S_ISREG(mode):
                    os.close(os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_NOFOLLOW))
                    readable.append(name)
            except (FileNotFoundError, NotADirectoryError):
                versions[name] = MISSING
            except OSError:
                continue
    versions.update(zip(readable, repository.git_on_files(["hash-object"], readable)))
    for name, target in links.items():
        versions[name] = repository.git("hash-object", "--stdin", input_text=target)
    return versions


def find(repository: Repository) -> Differences:
    """Sort the files that differ from the checked-out commit by the reason for that."""
    is_staged = tracked_changes(repository)
    earlier: dict[str, set[str]] = {}
    leftovers = set()
    references = _references(repository)
    for change in _earlier_changes(repository, references.values()):
        earlier.setdefault(change.name, set()).add(change.other)
        if change.current == MISSING and _may_be_leftover(repository, change.name):
            leftovers.add(change.name)
    unstaged = {name for name in earlier if name in is_staged and not is_staged[name]}
    on_disk = versions_on_disk(repository, sorted(unstaged | (leftovers - is_staged.keys())))
    stale = {name for name, version in on_disk.items() if version in earlier[name]}
    if SOURCE_REFERENCE in references:
        stale.update(_half_switched(repository, changes_to(repository, references.values()), is_staged))
    result = Differences([], [], [])
    for name in sorted(is_staged.keys() - stale):
        if _has_only_other_seeds(repository, name, [f"HEAD:{name}"]):
            result.seeds_only.append(name)
        elif name in unstaged and _has_only_other_seeds(repository, name, earlier[name] - {MISSING}):
            stale.add(name)
        else:
            result.edited.append(name)
    return result._replace(stale=sorted(stale))


def _references(repository: Repository) -> dict[str, str]:
    """Return the commits of the last switch, by their reference."""
    words = repository.git("for-each-ref", "--format=%(refname) %(objectname)", TARGET_REFERENCE, SOURCE_REFERENCE)
    return dict(zip(words.split()[::2], words.split()[1::2]))


def _half_switched(repository: Repository, changes: t.Sequence[Change], tracked: t.Container[str]) -> set[str]:
    """Return the files that an unfinished switch has deleted, replaced or cut short. `tracked` ones differ for git."""
    on_disk, found = versions_on_disk(repository, {change.name for change in changes}), set()
    for name, current, other in changes:
        version = on_disk[name]
        if version == current:
            # Only the index may be that of the other commit.
            is_affected = name in tracked
        elif version in (other, MISSING):
            is_affected = True
        else:
            is_affected = version != UNKNOWN and any(_is_start_of(repository, name, one) for one in (current, other))
        if is_affected:
            found.add(name)
    return found


def _is_start_of(repository: Repository, name: str, version: str) -> bool:
    """Return whether a file has only the first bytes of this version."""
    if version == MISSING:
        return False
    try:
        # The file is decoded like git's output. Its last character may be incomplete.
        with acting_as(repository.actor), open(f"{repository.root}/{name}", encoding="utf-8", errors="replace") as file:
            start = file.read().rstrip("\ufffd")
    except OSError:
        return False
    return repository.git("cat-file", "blob", version, strip=False).startswith(start)


def _earlier_changes(repository: Repository, switched: t.Iterable[str]) -> list[Change]:
    """Return the differences of the commits that were checked out before, or were about to be."""
    reflog = repository.git("log", "--walk-reflogs", "--max-count=200", "--format=%H", "HEAD", "--").split()
    return changes_to(repository, list(dict.fromkeys([*switched, *reflog]))[:_MAX_EARLIER_COMMITS])


def _may_be_leftover(repository: Repository, name: str) -> bool:
    """Return whether git would have been unable to delete this module. Any other untracked file is the operator's."""
    with contextlib.suppress(OSError):
        folder = os.path.dirname(f"{repository.root}/{name}")
        return name.endswith(".py") and not ownership.is_writable(folder, repository.actor)
    return False


def _has_only_other_seeds(repository: Repository, name: str, versions: t.Iterable[str]) -> bool:
    text = repository.files.text(f"{repository.tree}/{name}") if name.endswith(".py") else None
    # Parsing is slow, and few files have a seed list.
    return bool(text and SEEDS_VARIABLE in text and any(fits(repository, text.encode(), one) for one in versions))


def fits(repository: Repository, source: bytes, version: str) -> bool:
    """Return whether a source is this version of a file, such as `HEAD:main.py`, apart from its seed lists."""
    from .seed_edit import same_except_seeds

    try:
        return same_except_seeds(repository.git("cat-file", "blob", version).encode(), source)
    except ReleaseError:
        # The commit does not have the file.
        return False
