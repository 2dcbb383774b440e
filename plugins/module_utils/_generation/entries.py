# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Defines and validates the entries of a generation: the desired files, as in the `files` option of `node_config`."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import re
import typing as t

from .._starts.environment_files import format_environment


class OrchestratorCommand(t.TypedDict):
    """A command that starts an orchestrator."""

    python: str
    script: str
    arguments: t.Sequence[str]
    directory: str


class _OptionalCommandKeys(t.TypedDict, total=False):
    # These are the names of the options and variables that the managed files set.
    overridden: t.Sequence[str]
    # Commands of users other than this one and root are ignored.
    user: str | None
    # The node has never started, so a process that runs there is no model for its command.
    is_first_start: bool


class CommandRequest(_OptionalCommandKeys):
    """The service whose original command is requested, and the command to use if the node has none."""

    service: str
    port: int
    otherwise: OrchestratorCommand


class FileEntry(t.TypedDict, total=False):
    """A desired file.

    Exactly one of the keys in `CONTENT_KEYS`, or one edit, is set. The others are missing or None.
    """

    path: str
    # These keys give the content of the whole file.
    content: str | None
    content_base64: str | None
    secret: str | None
    environment: t.Mapping[str, str] | None
    # This makes the file a symbolic link with this target.
    link: str | None
    # These are the commit and the branch of a git checkout.
    revision: str | None
    branch: str | None
    # This requests the command with which the node originally started its orchestrator. See `original_command`.
    command_of: CommandRequest | None
    # These keys edit a file that the collection does not own. `on_start` edits a container's on-start script, using
    # `block` and `without`. `at_end` appends to a file in which the last setting wins. `disable_lines` edits
    # any text, and `seeds` edits the seed lists in Python source.
    on_start: bool
    at_end: str | None
    disable_lines: t.Sequence[str]
    seeds: t.Sequence[str]
    block: str | None
    without: t.Sequence[str]
    mode: str | None
    owner: str | None
    group: str | None
    # This user's primary group is used as `group`.
    readable_by: str | None
    # This is when the content of a hosts file was last edited, in epoch seconds. The default is now.
    modified: float | None
    # If this is set, a diff never shows the content.
    sensitive: bool
    # If this is set, a diff shows only digests.
    brief: bool


CONTENT_KEYS = ("content", "content_base64", "secret", "environment", "link", "revision", "command_of")
EDIT_KEYS = ("on_start", "at_end", "disable_lines", "seeds")


class GenerationError(Exception):
    """A generation can't be written or restored. `faults` has every reason, each with its location and a fix."""

    def __init__(self, reasons: str | t.Iterable[str]) -> None:
        self.faults = [reasons] if isinstance(reasons, str) else list(reasons)
        super().__init__("; ".join(self.faults))


class PartialChangeError(GenerationError):
    """A change has failed, and some of its files could not be restored. The next write tries that again."""


def digest(content: bytes) -> str:
    """Return the hexadecimal SHA-256 of bytes."""
    return hashlib.sha256(content).hexdigest()


def is_secret(entry: FileEntry) -> bool:
    """Return whether only the owner of the file may read it."""
    return any(entry.get(name) is not None for name in ("secret", "environment", "command_of"))


def is_edit(entry: FileEntry) -> bool:
    """Return whether an entry edits an existing file instead of replacing it."""
    return any(entry.get(name) for name in EDIT_KEYS)


def content_of(entry: t.Mapping[str, object]) -> bytes:
    """Return the content of an entry that describes a whole file."""
    typed_entry = t.cast(FileEntry, entry)
    secret, environment, encoded = (
        typed_entry.get("secret"),
        typed_entry.get("environment"),
        typed_entry.get("content_base64"),
    )
    if secret is not None:
        # A secret may be given with or without a trailing newline.
        return (str(secret).rstrip("\n") + "\n").encode("utf-8")
    if environment is not None:
        return format_environment(environment).encode("utf-8")
    if encoded is not None:
        return base64.b64decode(encoded, validate=True)
    return str(typed_entry["content"]).encode("utf-8")


def generation_id(entries: t.Iterable[FileEntry], remove: t.Iterable[str]) -> str:
    """Return the default identity of a generation, which is a digest of all its entries."""
    undated = ({key: value for key, value in entry.items() if key != "modified"} for entry in entries)
    texts = sorted(json.dumps(entry, sort_keys=True, default=str) for entry in undated)
    return digest("\n".join([*texts, *sorted(remove)]).encode("utf-8"))


def validate_entries(entries: t.Sequence[FileEntry], remove: t.Sequence[str]) -> list[str]:
    """Validate the entries without accessing the node, and return one message for each error."""
    errors: list[str] = []
    seen: set[str] = set()
    for position, entry in enumerate(entries):
        path = entry.get("path") or ""
        location = f"files[{position}] ({path})"
        errors += [f"{location}: {error}" for error in [*_path_errors(path, seen), *_content_errors(entry)]]
        seen.add(path)
    for position, path in enumerate(remove):
        errors += [f"remove[{position}] ({path}): {error}" for error in _path_errors(path, seen)]
        seen.add(path)
    return errors


def _path_errors(path: str, seen: t.Container[str]) -> t.Iterator[str]:
    if not os.path.isabs(path) or os.path.normpath(path) != path or path == "/":
        yield "the path must be absolute, without '.', '..', and double or trailing slashes"
    if "\0" in path or "\n" in path:
        yield "the path contains a newline or a zero byte"
    if path in seen:
        yield "the path is listed twice; list it once, in files or in remove"


def _content_errors(entry: FileEntry) -> t.Iterator[str]:
    edits = [name for name in EDIT_KEYS if entry.get(name)]
    if entry.get("block") is not None and not entry.get("on_start"):
        yield "block needs on_start"
    content_keys = [name for name in CONTENT_KEYS if entry.get(name) is not None] + edits
    if len(content_keys) != 1:
        yield f"give exactly one of {', '.join(CONTENT_KEYS)}, or an edit ({', '.join(EDIT_KEYS)})"
    if entry.get("seeds"):
        from .._release.seed_edit import validate_seeds

        yield from validate_seeds(entry["seeds"])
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
