# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The entries of a generation: the wanted files, as in the option `files` of `node_config`. Pure functions."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import re
import typing as t

from .._starts.environment import format_environment


class Command(t.TypedDict):
    """A command that starts an orchestrator."""

    python: str
    script: str
    arguments: t.Sequence[str]
    directory: str


class _CommandDetails(t.TypedDict, total=False):
    # The names of the options and variables that our files set.
    overridden: t.Sequence[str]


class CommandOf(_CommandDetails):
    """The service whose command is wanted, and the command to use if the node has none."""

    service: str
    port: int
    otherwise: Command


class Entry(t.TypedDict, total=False):
    """A wanted file. Exactly one of the forms in `FORMS`, or an edit, is given. The others are missing or None."""

    path: str
    # The whole file.
    content: str | None
    content_base64: str | None
    secret: str | None
    environment: t.Mapping[str, str] | None
    # The target of a symbolic link.
    link: str | None
    # The commit of a git checkout, and its branch.
    revision: str | None
    branch: str | None
    # The command that the node started its orchestrator with, see `own_command`.
    command_of: CommandOf | None
    # Edits of somebody else's file: of a script that a container runs at its start (with `block` and `without`), of
    # settings where the last one counts, of any text (with `block`), and of the lists of seeds in Python source.
    on_start: bool
    at_end: str | None
    disable_lines: t.Sequence[str]
    seeds: t.Sequence[str]
    block: str | None
    without: t.Sequence[str]
    disable_as: str
    mode: str | None
    owner: str | None
    group: str | None
    # A user whose primary group is used as `group`.
    readable_by: str | None
    # No diff shows the content.
    sensitive: bool
    # A diff shows only digests.
    brief: bool


FORMS = ("content", "content_base64", "secret", "environment", "link", "revision", "command_of")
EDITS = ("on_start", "at_end", "disable_lines", "seeds")


class GenerationError(Exception):
    """A generation can't be written or restored. `faults` are all reasons, each with its place and what to do."""

    def __init__(self, faults: str | t.Iterable[str]) -> None:
        self.faults = [faults] if isinstance(faults, str) else list(faults)
        super().__init__("; ".join(self.faults))


def digest(content: bytes) -> str:
    """The hexadecimal SHA-256 of bytes."""
    return hashlib.sha256(content).hexdigest()


def is_secret(entry: Entry) -> bool:
    """Whether only the owner of the file may read it."""
    return any(entry.get(name) is not None for name in ("secret", "environment", "command_of"))


def is_edit(entry: Entry) -> bool:
    """Whether an entry edits an existing file instead of replacing it."""
    return any(entry.get(name) for name in EDITS) or entry.get("block") is not None


def content_of(entry: t.Mapping[str, object]) -> bytes:
    """The content of an entry for a whole file."""
    wanted = t.cast(Entry, entry)
    secret, environment, encoded = wanted.get("secret"), wanted.get("environment"), wanted.get("content_base64")
    if secret is not None:
        # Secrets come with and without a newline at the end.
        return (str(secret).rstrip("\n") + "\n").encode("utf-8")
    if environment is not None:
        return format_environment(environment).encode("utf-8")
    if encoded is not None:
        return base64.b64decode(encoded, validate=True)
    return str(wanted["content"]).encode("utf-8")


def generation_id(entries: t.Iterable[Entry], remove: t.Iterable[str]) -> str:
    """The identity of a generation if the caller gives none: a digest of all its entries."""
    texts = sorted(json.dumps(dict(entry), sort_keys=True, default=str) for entry in entries)
    return digest("\n".join([*texts, *sorted(remove)]).encode("utf-8"))


def faults_of(entries: t.Sequence[Entry], remove: t.Sequence[str]) -> list[str]:
    """Everything that is wrong with the entries themselves."""
    faults: list[str] = []
    seen: set[str] = set()
    for position, entry in enumerate(entries):
        path = entry.get("path") or ""
        place = f"files[{position}] ({path})"
        faults += [f"{place}: {fault}" for fault in [*_path_faults(path, seen), *_form_faults(entry)]]
        seen.add(path)
    for position, path in enumerate(remove):
        faults += [f"remove[{position}] ({path}): {fault}" for fault in _path_faults(path, seen)]
        seen.add(path)
    return faults


def _path_faults(path: str, seen: t.Container[str]) -> t.Iterator[str]:
    if not os.path.isabs(path) or os.path.normpath(path) != path or path == "/":
        yield "the path must be absolute, without '.', '..', and double or trailing slashes"
    if "\0" in path or "\n" in path:
        yield "the path contains a newline or a zero byte"
    if path in seen:
        yield "the path is listed twice; list it once, in files or in remove"


def _form_faults(entry: Entry) -> t.Iterator[str]:
    edits = [name for name in EDITS if entry.get(name)]
    if not edits and entry.get("block") is not None:
        edits = ["block"]
    given = [name for name in FORMS if entry.get(name) is not None] + edits
    if len(given) != 1:
        yield f"give exactly one of {', '.join(FORMS)}, or an edit ({', '.join(EDITS)})"
    if entry.get("seeds"):
        from .._release.seed_edit import seed_faults

        yield from seed_faults(entry["seeds"])
    if entry.get("link") == "":
        yield "the link has no target"
    mode = entry.get("mode")
    if mode is not None and not re.match(r"^0?[0-7]{3,4}\Z", str(mode)):
        yield f"mode {mode!r} is not octal, such as '0644'"
    for pattern in entry.get("disable_lines") or ():
        try:
            re.compile(pattern)
        except re.error as exc:
            yield f"disable_lines: {pattern!r} is not a regular expression: {exc}"
    environment = entry.get("environment")
    if environment is not None:
        try:
            format_environment(environment)
        except ValueError as exc:
            yield f"environment: {exc}"
    if entry.get("group") is not None and entry.get("readable_by") is not None:
        yield "group and readable_by both set the group; give only one"
    if entry.get("content_base64") is not None:
        try:
            content_of(entry)
        except ValueError as exc:
            yield f"content_base64 is not base64: {exc}"
