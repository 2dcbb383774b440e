# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the generation history in the format of the collection's first release.

That history is in `records/NNNNNN.json`, `origin.json` and, during a change, `journal.json`. File contents are stored
in the same way as today. The second release did not know these files: it started a new history, and deleted the
contents that only they referred to.
"""

from __future__ import annotations

import json
import os
import re
import typing as t

from .._node import files
from .._release.seeds import SOURCE_FOLDERS
from .._ringrift.layout import HOSTS_FILE
from . import history
from .history import GenerationRecord, History
from .managed_files import LEGACY_RECORDS_FOLDER, MAX_FILE_SIZE
from .path_states import PathStates

_BLOCK = re.compile(r"(?ms)^# BEGIN ringrift\.p2p$.*?^# END ringrift\.p2p$\r?\n?")
_BACKUP_NAME = re.compile(r"(.+\.py)\.\d+\.(\d{4}-\d\d-\d\d@\d\d:\d\d:\d\d)~\Z")
_DISABLED = re.compile(r"(?m)^([ \t]*)(?:: )?# ringrift\.p2p disabled: ")


def read(folder: str) -> History | None:
    """Read the first release's history in a state folder, or return None if it has none. Raises OSError, ValueError."""
    try:
        names = sorted(
            name for name in os.listdir(os.path.join(folder, LEGACY_RECORDS_FOLDER)) if name.endswith(".json")
        )
    except (FileNotFoundError, NotADirectoryError):
        return None
    records: list[GenerationRecord] = [_read_json(os.path.join(folder, LEGACY_RECORDS_FOLDER, name)) for name in names]
    # That release rolled back immediately if a restart failed, so a generation that is still applied has worked.
    records = [{**record, "proved": record["time"] if record["status"] == "applied" else None} for record in records]
    applied = [record for record in records if record["status"] == "applied"]
    origin: PathStates = {}
    for record in applied:
        origin = {**record["before"], **origin}
    if records and records[0]["sequence"] > 1:
        # The oldest records were deleted, so the original states are in a separate file.
        origin = {**origin, **_read_json(os.path.join(folder, "origin.json"))}
    pending = _read_json(os.path.join(folder, "journal.json")) or None
    return {"records": records, "origin": origin if applied else {}, "pending": pending}


def merge(first: History, later: History, can_restore: t.Callable[[str, str], object]) -> History:
    """Put the current generation and the origin of the `first` history underneath the `later` history.

    `later` comes from a release that did not know the first format. `can_restore(path, digest)` returns whether the
    content of a path is still available. If it is not, the path's state becomes `lost`.
    """
    current = history.current(first)
    if current is None:
        return later
    origin: PathStates = {
        path: {"kind": "lost"} if state["kind"] == "file" and not can_restore(path, state["sha256"]) else state
        for path, state in first["origin"].items()
    }
    # The contents of the earlier generations are gone, so the next rollback leads to the original files.
    return {
        **later,
        "records": [{**current, "sequence": 0}, *later["records"]],
        "origin": {**later["origin"], **origin},
    }


def possible_originals(edited: bytes) -> t.Iterator[bytes]:
    """Yield the contents that a file may have had before the first release edited it.

    That release marked its changes in scripts and environment files, and added a missing final newline.
    """
    yield edited
    text = _DISABLED.sub(r"\1", _BLOCK.sub("", edited.decode("utf-8", "surrogateescape")))
    for candidate in (text, text.rstrip("\r\n")):
        yield candidate.encode("utf-8", "surrogateescape")


def find_backups(origin: PathStates) -> list[tuple[str, str]]:
    """Return `(source file, backup file)` pairs, oldest first.

    The first release created these backups when it edited seed lists, but did not record them.
    """
    hosts_file = f"/{HOSTS_FILE}"
    roots = [path[: -len(hosts_file)] for path in origin if path.endswith(hosts_file)]
    names = [name for root in roots for folder in SOURCE_FOLDERS for name in files.Files().walk(f"{root}/{folder}")]
    matches = [match for match in map(_BACKUP_NAME.match, names) if match]
    return [(match[1], match[0]) for match in sorted(matches, key=lambda match: match[2])]


def _read_json(path: str) -> t.Any:
    try:
        return json.loads(files.read(path, MAX_FILE_SIZE))
    except FileNotFoundError:
        return {}
