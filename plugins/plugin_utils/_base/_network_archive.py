# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller's copies of the training loops. Each work folder has the series `<node>/<work folder>-<n>`."""

import contextlib
import fcntl
import hashlib
import os
import re
import time
import typing as t
from pathlib import Path

from ...module_utils._observation.schema import WorkFolder
from . import _ownership
from ._series import RECORD, Series

# A run without a deadline waits this long for the copy of another one.
LOCK_SECONDS = 900.0


def _safe(name: str) -> str:
    return re.sub(r"^\.|[^\w.-]", "_", name, flags=re.ASCII)[:100]


def _folder_of(directory: str, node: str) -> Path:
    return Path(os.path.expanduser(directory), _safe(node)).absolute()


def series_of(directory: str, node: str) -> list[Series]:
    """Return all series that a node continues. That of a declared training stays in the folder of its first node."""
    declared = [series for owner, series in _ownership.find(directory).values() if owner["node"] == node]
    return [*(series for series in _in_folder(directory, node) if not _ownership.of(series)), *declared]


def all_series(directory: str) -> list[Series]:
    """Return the series of all nodes."""
    records = Path(directory).expanduser().absolute().glob(f"*/*/{RECORD}")
    return [Series(path.parent) for path in sorted(records)]


def _in_folder(directory: str, node: str) -> list[Series]:
    """Return the series in a node's folder, those of each name from the first to the last."""
    folders = (path for path in _folder_of(directory, node).glob("*-*") if re.fullmatch(r"[^.].*-[0-9]+", path.name))
    return [Series(path) for path in sorted(folders, key=_name_and_number)]


def _name_and_number(folder: Path) -> tuple[str, int]:
    name, _dash, number = folder.name.rpartition("-")
    return name, int(number)


def _rank(series: Series) -> tuple[bool, int]:
    return _ownership.of(series) is not None, series.record["metrics_size"]


def is_saved(directory: str, node: str, signature: str) -> bool:
    """Return whether a loop can continue from the copy of the work folder that has this signature."""
    copies = (series for series in series_of(directory, node) if series.record["signature"] == signature)
    return any(not series.record["lacks"] and series.is_intact() for series in copies)


@contextlib.contextmanager
def locked(folders: t.Iterable[Path], deadline: float | None = None) -> t.Iterator[None]:
    """Hold the locks of the series in these folders. Raises OSError, also if another run has one at the deadline."""
    limit = deadline or time.time() + LOCK_SECONDS
    with contextlib.ExitStack() as stack:
        for folder in sorted(set(folders)):
            folder.mkdir(parents=True, exist_ok=True)
            stream = stack.enter_context((folder / ".lock").open("a"))
            while not _takes_lock(stream):
                if time.time() >= limit:
                    raise OSError("another run is still copying from this node")
                time.sleep(1)
        yield


def _takes_lock(stream: t.IO[str]) -> bool:
    try:
        fcntl.flock(stream, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


class Archive:
    """The series of one work folder of one node."""

    def __init__(self, directory: str, node: str, work: WorkFolder) -> None:
        """Locate the archive. `directory` is `p2p_networks_directory`."""
        self.folder, self._directory, self._node = _folder_of(directory, node), directory, node
        self._work, self._name = work, _safe(os.path.basename(work["path"])) or "_"
        # This folder keeps the downloads and the error of a copy until the copy has finished.
        self.incoming = self.folder / f".incoming-{hashlib.sha256(work['path'].encode()).hexdigest()[:12]}"

    def _with_same_name(self) -> list[Series]:
        candidates = _in_folder(self._directory, self._node)
        return [series for series in candidates if _name_and_number(series.folder)[0] == self._name]

    def _own(self) -> list[Series]:
        """Return the series that the folder may continue. The last one has got its latest copy."""
        own = [series for series in self._with_same_name() if series.record["path"] in ("", self._work["path"])]
        own = [*(series for series in own if not _ownership.of(series)), *self._declared()]
        return sorted(own, key=lambda series: series.record["copied_at"])

    def _declared(self) -> list[Series]:
        """Return the series of the folder's training, unless another machine has taken that over."""
        identity = self._node, self._work["placement"]
        found = _ownership.find(self._directory).values() if self._work["placement"] else ()
        return [series for owner, series in found if (owner["node"], owner["placement"]) == identity]

    def described(self) -> WorkFolder:
        """Return the work folder with what the controller has of it."""
        work: WorkFolder = {**self._work, "is_saved": False, "lacks": [], "copied_at": None, "copy_error": None}
        with contextlib.suppress(OSError, ValueError):
            work["copy_error"] = (self.incoming / "error").read_text(encoding="utf-8")
        for series in self._own():
            record = series.record
            work["copied_at"] = record["copied_at"] or None
            is_current = record["signature"] == work["signature"] and work["command"] in ([], record["command"])
            if is_current and series.is_intact():
                work["is_saved"], work["lacks"] = not record["lacks"], record["lacks"]
                work["saved_set"] = str(series.set_folder)
        return work

    def locked(self, deadline: float | None = None) -> t.ContextManager[None]:
        """Return the lock of the folder's series."""
        return locked([self.folder, *(series.folder.parent for series in self._declared())], deadline)

    def series_for(self, metrics: bytes | None) -> Series:
        """Return the series that these metrics continue, or else a new one. Without any, it is the latest one."""
        own = self._own()
        for series in own:
            series.adopt_files()
        if metrics is None:
            continued = own[-1:]
        else:
            continued = [series for series in reversed(own) if series.is_continued_by(metrics)]
        last = max((_name_and_number(series.folder)[1] for series in self._with_same_name()), default=0)
        following = Series(self.folder / f"{self._name}-{last + 1}")
        chosen = max(continued, key=_rank, default=following)
        chosen.record.update({"node": self._node, "path": self._work["path"]})
        return chosen

    def record_failure(self, error: str) -> None:
        """Keep an error for the next check, if the disk allows that."""
        with contextlib.suppress(OSError):
            self.incoming.mkdir(exist_ok=True)
            (self.incoming / "error").write_text(error, encoding="utf-8")
