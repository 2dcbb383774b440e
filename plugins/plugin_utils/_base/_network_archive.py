# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller's copies of each training loop's best network and metrics.

A *series* is the history of one work folder, from its first iteration on. It has a folder `<node>/<work folder>-<n>`
with the latest `metrics.jsonl`, and with one `best_<date>.pth` for each best network. Copies keep their files' dates.
"""

import contextlib
import datetime
import os
import re
from pathlib import Path

from ...module_utils._observation.schema import WorkFolder
from ...module_utils._ringrift.layout import METRICS

KEPT_NETWORKS = 10
_LAST_DATE = 253402300799.0


def _safe(name: str) -> str:
    return re.sub(r"^\.|[^\w.-]", "_", name, flags=re.ASCII)[:100]


class Archive:
    """The series of one work folder of one node."""

    def __init__(self, directory: str, node: str, work: WorkFolder) -> None:
        """Locate the archive. `directory` is `p2p_networks_directory`."""
        self.folder = Path(os.path.expanduser(directory), _safe(node)).absolute()
        self._work, self._name = work, _safe(os.path.basename(work["path"]))
        self._error_file = self.folder / f"{self._name}.error"
        self.new_metrics = self.folder / f".{self._name}.{os.getpid()}.jsonl"
        date = datetime.datetime.fromtimestamp(min(max(work["best_at"] or 0.0, 0.0), _LAST_DATE), datetime.UTC)
        self.best_name = f"best_{date:%Y%m%dT%H%M%SZ}.pth"

    def _series(self) -> dict[int, Path]:
        matches = (re.fullmatch(rf"{re.escape(self._name)}-(\d+)", path.name) for path in self.folder.glob("*"))
        return {int(match[1]): self.folder / match[0] for match in matches if match}

    def described(self) -> WorkFolder:
        """Return the work folder with what the controller has of it."""
        work: WorkFolder = {**self._work, "is_saved": False, "copied_at": None, "copy_error": None}
        with contextlib.suppress(OSError, ValueError):
            work["copy_error"] = self._error_file.read_text(encoding="utf-8")
        for series in self._series().values():
            with contextlib.suppress(OSError):
                status = (series / METRICS).stat()
                work["copied_at"] = max(work["copied_at"] or 0.0, status.st_ctime)
                has_metrics = abs(status.st_mtime - (work["metrics_at"] or status.st_mtime)) < 0.001
                work["is_saved"] |= has_metrics and (series / self.best_name).is_file()
        return work

    def series_for_new_metrics(self) -> Path:
        """Return the series whose metrics the new ones extend, or else a new one. Raises OSError."""
        series, new = self._series(), self.new_metrics.read_bytes()
        saved = {path: (path / METRICS).read_bytes() if (path / METRICS).exists() else b"" for path in series.values()}
        extended = [path for _number, path in sorted(series.items(), reverse=True) if new.startswith(saved[path])]
        following = self.folder / f"{self._name}-{max(series, default=0) + 1}"
        return max(extended, key=lambda path: len(saved[path]), default=following)

    def complete(self, series: Path) -> None:
        """Add the new metrics to the series that has got the best network, and delete old networks. Raises OSError."""
        self.new_metrics.replace(series / METRICS)
        earlier = sorted(path for path in series.glob("best_????????T??????Z.pth") if path.name != self.best_name)
        for path in earlier[: 1 - KEPT_NETWORKS]:
            path.unlink()
        self._error_file.unlink(missing_ok=True)

    def record_failure(self, error: str) -> None:
        """Keep an error for the next check, if the disk allows that."""
        with contextlib.suppress(OSError):
            self.new_metrics.unlink(missing_ok=True)
            self._error_file.write_text(error, encoding="utf-8")
