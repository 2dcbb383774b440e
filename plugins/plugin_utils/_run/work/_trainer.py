# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry out the work on one node's declared training. Only a verified copy lets a training leave its machine."""

import base64
import contextlib
import json
import time
import typing as t
from pathlib import Path

from ....module_utils._node.changes import Change
from ....module_utils._node.records import empty_record
from ....module_utils._observation.schema import TrainingService, WorkFolder
from ....module_utils._ringrift import layout
from ....module_utils._training import records
from ....module_utils._training.records import Entry
from ..._base import _changes, _network_archive, _ownership, _series
from ..._base._network_archive import Archive
from ..._base._series import Manifest, Series
from ..._base._task_results import TrainingResult
from ..._desired import _node_code
from ..._facts import _services, _validation
from ..._records._training_types import Start, StartingPoint, Stop
from ..calls._node_steps import ModuleCaller
from . import _model_transfer
from ._loop_copy import LoopCopy
from ._model_transfer import TransferFailed

#: A run waits this long for the trial of a training that it has started.
TRIAL_SECONDS = 1800.0
POLL_SECONDS = 5.0


class TrainingFailed(Exception):
    """A step has failed. The argument says why."""


FAILURES = (TrainingFailed, TransferFailed, OSError)


class Trainer:
    """The steps for one node. Each returns whether it is complete, and raises one of FAILURES."""

    def __init__(self, node: str, directory: str, call: ModuleCaller, show: t.Callable[[str], None]) -> None:
        """Prepare the steps. `directory` is `p2p_networks_directory`, and `show` prints a line of progress."""
        self._node, self._directory, self._call, self._show = node, directory, call, show
        self._machine = _model_transfer.node(call)
        self.done: list[Change] = []

    def _step(self, step: str, entry: Entry, **arguments: object) -> TrainingResult:
        result = t.cast(TrainingResult, self._call("training", {"step": step, "entry": entry, **arguments}, False))
        if result.get("failed") or result.get("unreachable"):
            raise TrainingFailed(_changes.failure_reason(result))
        return result

    def _service(self, step: str, entry: Entry, **arguments: object) -> TrainingService:
        service = _validation.checked(self._step(step, entry, **arguments).get("service"), TrainingService)
        if not (service and service["declared"] and service["declared"]["entry"]["placement"] == entry["placement"]):
            raise TrainingFailed("it is no longer on the node")
        return service

    def _run(self, entry: Entry) -> TrainingService:
        return self._service("start", entry, runner=base64.b64encode(_node_code.runner()).decode())

    def install(self, start: Start, credential: str | None) -> bool:
        """Give the training its checkout and its environment."""
        former, version = start["former_entry"], start["entry"]["version"]
        if not (former and former["version"] == version):
            self._show("installing the training's code")
            self._step("install", start["entry"], installation=start["installation"], credential=credential)
        return True

    def stop(self, stop: Stop) -> bool:
        """Stop the training. Once it has ended, save it and take it off the node."""
        entry, name = stop["entry"], stop["entry"]["name"]
        service = self._service("stop", entry, at_once=stop["at_once"])
        if _services.is_running(service):
            self.done += [] if entry["is_stopping"] else [Change(f"{name} stops after its current iteration")]
            return False
        if stop["at_once"] and stop["is_running"]:
            self.done.append(Change(f"gave up the current iteration of {name}", "harmful"))
        try:
            series = self._save(
                t.cast(WorkFolder, service["work"]), needs_set=stop["successor"] not in ("", self._node)
            )
        except FAILURES as error:
            if stop["successor"]:
                with contextlib.suppress(TrainingFailed):
                    self._run({**entry, "is_stopping": False})
            raise TrainingFailed(f"it could not be saved, so it stays on the node: {error}") from error
        own = _ownership.find(self._directory).get(name)
        if stop["is_current"] and series and not own:
            self._assign(series, entry, entry["placement"])
        self._step("remove", entry)
        own = _ownership.find(self._directory).get(name)
        if own and own[0]["placement"] == entry["placement"]:
            self._assign(own[1], entry, "")
        self.done.append(Change(f"stopped {name}" + (f", and saved it in {series.folder}" if series else "")))
        return True

    def _save(self, work: WorkFolder, needs_set: bool) -> Series | None:
        if not _services.has_network(work):
            return None
        self._show(f"saving {work['path']}")
        archive = Archive(self._directory, self._node, work)
        with archive.locked():
            series = LoopCopy(self._machine, work, archive).run()
        if needs_set and (series.record["lacks"] or not series.verified_set()):
            raise TrainingFailed(f"its work folder lacks {', '.join(series.record['lacks']) or 'a complete set'}")
        return series

    def _assign(self, series: Series, entry: Entry, placement: str) -> None:
        owner: _ownership.Ownership = {
            "format": _ownership.FORMAT,
            "name": entry["name"],
            "controller": _ownership.create_controller(),
            "node": self._node,
            "placement": placement,
            "source": entry["source"],
        }
        _ownership.assign(self._directory, series, owner)

    def start(self, start: Start) -> bool:
        """Give the node the training's files if it needs them, start the runner, and wait for its trial."""
        entry: Entry = {**start["entry"], "controller": _ownership.create_controller()}
        name, commit = entry["name"], entry["version"]["commit"][:7]
        if start["point"]:
            self._place(entry, start["point"], start["former_placement"])
        service = self._run(entry)
        if start["is_running"]:
            self.done.append(Change(f"gave {name} its entry with the commit {commit}, for its next iteration"))
            return True
        self.done.append(
            Change(f"{'put' if start['point'] else 'updated'} the training {name} in {records.work_folder(entry)}")
        )
        service = self._after_trial(entry, service)
        if failure := _services.failure(service):
            raise TrainingFailed(failure)
        if _services.is_running(service) and service["work"] and not _is_pending(service):
            self.done[-1] = Change(
                f"started {name} on the commit {commit}, after iteration {service['work']['finished']}"
            )
        return True

    def _after_trial(self, entry: Entry, service: TrainingService) -> TrainingService:
        deadline = time.time() + TRIAL_SECONDS
        if _is_pending(service):
            self._show(f"waiting for the trial of {entry['name']}")
        while _is_pending(service) and _services.is_running(service) and time.time() < deadline:
            time.sleep(POLL_SECONDS)
            service = self._service("inspect", entry)
        if service["declared"] and service["declared"]["state"]["rejected"] == entry["version"]:
            raise TrainingFailed(service["declared"]["state"]["rejection"])
        return service

    def _place(self, entry: Entry, point: StartingPoint, former_placement: str) -> None:
        """Upload the set, unless the node's work folder continues it, and give the series to this node."""
        work: WorkFolder = {**empty_record(WorkFolder), "path": records.work_folder(entry)}
        archive, own = Archive(self._directory, self._node, work), _ownership.find(self._directory).get(entry["name"])
        # The former machine's last copy may have made the entry's source obsolete.
        manifest = own[1].manifest() if own else None
        is_own = own and (point["kind"] == "saved" or (manifest and manifest["iteration"]))
        folder = own[1].folder if own and is_own else Path(point["path"]) if point["kind"] != "network" else None
        with _network_archive.locked([archive.folder, *([folder.parent] if folder else [])]):
            own = _ownership.find(self._directory).get(entry["name"])
            if own and own[0]["placement"] not in ("", former_placement):
                raise TrainingFailed(f"another run has started it on {own[0]['node']}")
            series = Series(folder) if folder else _first_series(archive, Path(point["path"]))
            if not (manifest := series.verified_set()):
                raise TrainingFailed(f"the set in {series.set_folder} is missing or damaged")
            size, digest = (series.set_folder / layout.METRICS).stat().st_size, manifest["files"][layout.METRICS]
            if not self._step("prepare", entry, size=size, sha256=digest).get("keeps_folder"):
                self._show(f"uploading iteration {manifest['iteration']} of {entry['name']}")
                for name in manifest["files"]:
                    path, target = series.set_folder / name, f"{entry['base']}/{records.INCOMING}/{name}"
                    _model_transfer.copy(
                        _model_transfer.CONTROLLER, str(path), path.stat().st_mtime, self._machine, target, False
                    )
            # The metrics may have had rows whose files never arrived.
            series.record.update(
                {"metrics_size": size, "metrics_digest": digest, "node": self._node, "path": work["path"]}
            )
            series.store()
            self._assign(series, entry, entry["placement"])


def _is_pending(service: TrainingService) -> bool:
    declared = service["declared"]
    return declared is not None and records.is_pending(declared["entry"], declared["state"])


def _first_series(archive: Archive, network: Path) -> Series:
    """Return a series whose set has only the first network."""
    series, digest = archive.series_for(b""), _series.digest_of(network)
    if not (digest and _series.is_whole(network)):
        raise TrainingFailed(f"its network {network} can't be read")
    series.add(b"", {digest: network})
    files = {layout.METRICS: series.record["metrics_digest"], layout.BEST_NETWORK: digest}
    manifest = Manifest(
        format=_series.FORMAT, iteration=0, finished_at=float(time.time()), command=[], commit="", files=files
    )
    series.replace_set(manifest, {layout.METRICS: b"", layout.BEST_NETWORK: network})
    return series


def difference(former: Entry | None, entry: Entry | None) -> dict[str, str]:
    """Return the change of a node's entry, for `--diff`."""
    before, after = (f"{json.dumps(one, indent=2)}\n" if one else "" for one in (former, entry))
    return {"before": before, "after": after, "before_header": records.ENTRY, "after_header": records.ENTRY}
