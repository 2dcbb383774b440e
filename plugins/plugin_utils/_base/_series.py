# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One series on the controller: the history of a training, from its first iteration on.

- `best_<date>.pth` are its last networks, and `metrics.jsonl` has its latest metrics.
- `continue` links to the last complete *set*. That is a work folder from which the loop starts, with a `set.json`.
- `series.json` has the record. Format 1 has neither a record nor a set.
"""

import contextlib
import datetime
import hashlib
import json
import os
import shutil
import tempfile
import time
import typing as t
import zipfile
from pathlib import Path

from ...module_utils._ringrift.layout import METRICS

FORMAT, KEPT_NETWORKS = 2, 10
RECORD, SET, MANIFEST = "series.json", "continue", "set.json"


class Record(t.TypedDict):
    """The content of `series.json`."""

    format: int
    # The node and the work folder that continue the series. They are empty if that is not known.
    node: str
    path: str
    metrics_size: int
    metrics_digest: str
    # The digest of each network by its name, in the order of their arrival.
    networks: dict[str, str]
    # The state of the work folder at the last finished copy, when that was, and what its set has lacked.
    signature: str
    command: list[str]
    copied_at: float
    lacks: list[str]


class Manifest(t.TypedDict):
    """The content of `set.json`."""

    format: int
    # The last finished iteration, and when the node has written it.
    iteration: int
    finished_at: float
    # The command line and the commit that have finished it. They are empty if no check has seen them.
    command: list[str]
    commit: str
    # The digest of each file, by its path in the work folder.
    files: dict[str, str]


def digest_of(path: Path) -> str | None:
    """Return the SHA-256 of a file, or None if it can't be read."""
    with contextlib.suppress(OSError), path.open("rb") as stream:
        return hashlib.file_digest(stream, "sha256").hexdigest()
    return None


def is_whole(path: Path) -> bool:
    """Return False if a network or a data file is empty, or is a ZIP archive without its end. Raises OSError."""
    with path.open("rb") as stream:
        start = stream.read(4)
    return not b"PK\x03\x04".startswith(start) or zipfile.is_zipfile(path)


def read_record(path: Path, kind: type) -> t.Any:
    """Return a stored record, or None if it is missing or damaged."""
    with contextlib.suppress(OSError, ValueError, TypeError, KeyError):
        stored = json.loads(path.read_bytes())
        hints = t.get_type_hints(kind)
        if all(isinstance(stored[key], t.get_origin(hint) or hint) for key, hint in hints.items()):
            return stored
    return None


def _write(path: Path, content: bytes | Path) -> None:
    """Replace a file atomically, with these bytes or with a copy of another file. Raises OSError."""
    temporary = path.with_name(f".{path.name}.new")
    path.parent.mkdir(parents=True, exist_ok=True)
    if isinstance(content, Path):
        shutil.copyfile(content, temporary)
    else:
        temporary.write_bytes(content)
    with temporary.open("ab") as stream:
        os.fsync(stream.fileno())
    temporary.replace(path)


def write_record(path: Path, record: t.Mapping[str, object]) -> None:
    """Store a record atomically. Raises OSError."""
    _write(path, json.dumps(record, indent=2).encode())


class Series:
    """The folder of a series. Only a caller that holds the archive's lock may change it, which raises OSError."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.set_folder = folder, folder / SET
        empty: Record = {
            "format": FORMAT,
            "node": "",
            "path": "",
            "metrics_size": 0,
            "metrics_digest": "",
            "networks": {},
            "signature": "",
            "command": [],
            "copied_at": 0.0,
            "lacks": [],
        }
        self.record = t.cast(Record, read_record(folder / RECORD, Record) or empty)

    def manifest(self) -> Manifest | None:
        """Return the description of the set, if there is one."""
        return t.cast("Manifest | None", read_record(self.set_folder / MANIFEST, Manifest))

    def saved_iteration(self) -> int:
        """Return the last iteration of the set, or 0 without one."""
        manifest = self.manifest()
        return manifest["iteration"] if manifest else 0

    def verified_set(self) -> Manifest | None:
        """Return the description of the set, if all of its files in `set_folder` have their digests."""
        manifest = self.manifest()
        files = manifest["files"] if manifest else {}
        return manifest if all(digest_of(self.set_folder / name) == files[name] for name in files) else None

    def is_intact(self) -> bool:
        """Return whether the files of the last copy are undamaged."""
        record = self.record
        files = dict(list(record["networks"].items())[-1:])
        files |= {METRICS: record["metrics_digest"]} if record["metrics_digest"] else {}
        has_set = bool(record["lacks"] or self.verified_set())
        return has_set and all(digest_of(self.folder / name) == digest for name, digest in files.items())

    def find(self, digest: str) -> Path | None:
        """Return an undamaged file with this digest."""
        manifest = self.manifest()
        files = {self.folder / name: known for name, known in self.record["networks"].items()}
        files |= {self.set_folder / name: known for name, known in (manifest["files"] if manifest else {}).items()}
        return next((path for path, known in files.items() if known == digest == digest_of(path)), None)

    def adopt_files(self) -> None:
        """Describe the files of a series without a record. It changes no file, and forgets no network."""
        if self.record["path"]:
            return
        metrics = self.folder / METRICS
        if digest := digest_of(metrics):
            self.record.update({"metrics_size": metrics.stat().st_size, "metrics_digest": digest})
        networks = filter(is_whole, sorted(self.folder.glob("best_????????T??????Z.pth")))
        self.record["networks"] = {path.name: digest_of(path) or "" for path in networks}

    def is_continued_by(self, metrics: bytes) -> bool:
        """Return whether these metrics begin with those of the series."""
        size = self.record["metrics_size"]
        return not size or hashlib.sha256(metrics[:size]).hexdigest() == self.record["metrics_digest"]

    def add(self, metrics: bytes | None, networks: t.Mapping[str, Path]) -> None:
        """Store the latest metrics and these networks, by their digests, and delete the oldest networks."""
        kept = dict(self.record["networks"])
        for digest, source in networks.items():
            name = next((name for name in reversed(kept) if kept[name] == digest), None) or self._free_name()
            kept.pop(name, None)
            kept[name] = digest
            if digest_of(self.folder / name) != digest:
                _write(self.folder / name, source)
        if metrics is not None:
            _write(self.folder / METRICS, metrics)
            self.record.update({"metrics_size": len(metrics), "metrics_digest": hashlib.sha256(metrics).hexdigest()})
        self.record["networks"] = dict(list(kept.items())[-KEPT_NETWORKS:])
        self.store()
        for name in list(kept)[:-KEPT_NETWORKS]:
            (self.folder / name).unlink(missing_ok=True)

    def _free_name(self) -> str:
        date = datetime.datetime.fromtimestamp(time.time(), datetime.UTC)
        while (self.folder / (name := f"best_{date:%Y%m%dT%H%M%SZ}.pth")).exists():
            date += datetime.timedelta(seconds=1)
        return name

    def replace_set(self, manifest: Manifest, files: t.Mapping[str, bytes | Path]) -> None:
        """Make these files the set, in one step. Until then, the former set stays whole."""
        new = Path(tempfile.mkdtemp(prefix=".set-", dir=self.folder))
        try:
            for name, content in {**files, MANIFEST: json.dumps(manifest, indent=2).encode()}.items():
                _write(new / name, content)
            # A backup program may have replaced the link with a copy of its folder.
            if self.set_folder.is_dir() and not self.set_folder.is_symlink():
                self.set_folder.rename(f"{new}-former")
            (new / SET).symlink_to(new.name)
            (new / SET).replace(self.set_folder)
        except OSError:
            shutil.rmtree(new, ignore_errors=True)
            raise
        for folder in set(self.folder.glob(".set-*")) - {new}:
            shutil.rmtree(folder)

    def store(self) -> None:
        """Write the record."""
        write_record(self.folder / RECORD, self.record)
