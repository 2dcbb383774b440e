# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy a loop's work folder to its series: always the network and the metrics, and the set if it is complete."""

import hashlib
import shutil
import time
from pathlib import Path

from ....module_utils._node import secrets
from ....module_utils._node.model_copy import Source
from ....module_utils._observation.schema import WorkFolder
from ....module_utils._ringrift import layout
from ....module_utils._ringrift.metrics import without_torn_row
from ....module_utils._training import runner
from ....module_utils._training.records import State
from ..._base import _series
from ..._base._network_archive import Archive
from ..._base._series import Manifest, Series
from ..._facts import _loop_metrics
from ..._facts._loop_metrics import Needs
from . import _model_transfer
from ._model_transfer import Machine, TransferFailed

# Only the metrics are read into memory. This is enough for 10,000 iterations.
MAX_METRICS_BYTES = 64 * 1024 * 1024
_EARLIER_RECORDS = (layout.QUALITY_HISTORY, layout.METRICS + layout.PREFIX_SUFFIX)
_NOTHING = Needs(0, "", "", None, {}, False)


class _FileReplaced(TransferFailed):
    """The loop has written a file while it was copied."""


class LoopCopy:
    """One attempt. The next one continues with the downloads that it leaves."""

    def __init__(
        self, node: Machine, work: WorkFolder, archive: Archive, revision: str = "", state: State | None = None
    ) -> None:
        """Prepare the copy.

        `revision` is the commit of the node's checkout, if the loop runs that. `state` is that of a declared training.
        """
        self._node, self._work, self._archive, self._revision = node, work, archive, revision
        self._state = state
        self._link = _model_transfer.Link()

    def run(self) -> Series:
        """Return the series that has the copy. The caller holds the lock. Raises TransferFailed and OSError."""
        try:
            return self._copy()
        except _FileReplaced:
            # An iteration has just ended, so the files now stay as they are.
            return self._copy()

    def _copy(self) -> Series:
        work, metrics = self._work, self._metrics()
        series, needs, lacks = self._archive.series_for(metrics), _NOTHING, []
        if metrics is None:
            lacks.append(f"{layout.METRICS} (missing, or too large)")
        else:
            try:
                needs = _loop_metrics.needs(metrics, work["command"] or series.record["command"])
            except ValueError as error:
                lacks.append(f"{layout.METRICS} ({error})")
        best = self._fetch(series, layout.BEST_NETWORK)
        matching = best
        if needs.network and not (best and best[0] == needs.network):
            matching = self._fetch(series, needs.candidate or layout.BEST_NETWORK, needs.network)
        # Until the set is stored too, the folder must not count as saved.
        series.record["signature"] = ""
        series.add(metrics, dict(filter(None, (best, matching))))

        files = {layout.BEST_NETWORK: matching}
        files |= {name: self._fetch(series, name, digest) for name, digest in needs.data.items()}
        lacks += [name for name, found in files.items() if not found]
        if needs.has_earlier_rows and not lacks:
            files |= {name: self._fetch(series, name) for name in _EARLIER_RECORDS}
        series.record["command"] = work["command"] or series.record["command"]
        if metrics is not None and not lacks:
            self._store_set(series, metrics, needs, {name: found for name, found in files.items() if found})
        series.record.update({"signature": work["signature"], "copied_at": float(time.time()), "lacks": lacks})
        series.store()
        shutil.rmtree(self._archive.incoming, ignore_errors=True)
        return series

    def _metrics(self) -> bytes | None:
        source = _model_transfer.inspect(self._node, self._work["metrics_path"])
        if source is None or source["size"] > MAX_METRICS_BYTES:
            return None
        copy = self._download(self._work["metrics_path"], source)
        return without_torn_row(copy.read_bytes())

    def _fetch(self, series: Series, name: str, digest: str = "") -> tuple[str, Path] | None:
        """Return the digest and a copy of a file, or None if it is missing, not whole, or lacks the given digest."""
        if digest and (stored := series.find(digest)):
            return digest, stored
        path = f"{self._work['path']}/{name}"
        source = _model_transfer.inspect(self._node, path)
        if source is None or digest not in ("", source["sha256"]):
            return None
        copy = series.find(source["sha256"]) or self._download(path, source)
        return (source["sha256"], copy) if _series.is_whole(copy) else None

    def _download(self, path: str, source: Source) -> Path:
        try:
            return _model_transfer.download(self._node, path, source, self._archive.incoming, self._link)
        except _model_transfer.StepRefused as error:
            if _model_transfer.inspect(self._node, path) != source:
                raise _FileReplaced(*error.args) from None
            raise

    def _finishing_command(self, series: Series) -> list[str]:
        """Return the command line that has finished the last iteration. A declared training may already try another."""
        if self._state is None:
            return series.record["command"]
        if self._state["trusted"]:
            return secrets.mask_arguments(runner.loop_command(self._state["trusted"], self._work["path"]))
        earlier = series.manifest()
        return earlier["command"] if earlier else series.record["command"]

    def _store_set(self, series: Series, metrics: bytes, needs: Needs, files: dict[str, tuple[str, Path]]) -> None:
        digests = {name: digest for name, (digest, _path) in files.items()}
        manifest = Manifest(
            format=_series.FORMAT,
            iteration=needs.iteration,
            finished_at=float(self._work["metrics_at"] or time.time()),
            command=self._finishing_command(series),
            # The metrics have the commit of the iteration, but abbreviate it.
            commit=self._revision if self._revision.startswith(needs.commit) and self._revision else needs.commit,
            files={layout.METRICS: hashlib.sha256(metrics).hexdigest(), **digests},
        )
        if manifest != series.verified_set():
            series.replace_set(manifest, {layout.METRICS: metrics, **{name: files[name][1] for name in files}})
