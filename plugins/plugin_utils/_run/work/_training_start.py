# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a node a declared training: its code, its files, its trial and its runner."""

import contextlib
import time
import typing as t
from pathlib import Path

from ....module_utils._node.changes import Change
from ....module_utils._node.records import empty_record
from ....module_utils._observation.schema import WorkFolder
from ....module_utils._release.new_checkout import Installation
from ....module_utils._ringrift import layout
from ....module_utils._trainer.incoming import SavedSet
from ....module_utils._training import records
from ....module_utils._training.records import Entry, State, Version
from ..._base import _network_archive, _ownership, _series
from ..._base._network_archive import Archive
from ..._base._series import Manifest, Series
from ..._facts import _phases, _services, _validation
from ..._records._training_types import Placement, Start
from . import _model_transfer
from ._training_node import Found, TrainingFailed, TrainingNode

#: A run waits this long for the trial of a training that it has started.
TRIAL_WAIT_SECONDS = 1800.0
POLL_SECONDS = 5.0


class _Files(t.NamedTuple):
    """The files that a training starts with."""

    # A first network has no series yet.
    series: Series | None
    paths: dict[str, Path]
    saved_set: SavedSet


def install(node: TrainingNode, start: Start, credential: str | None) -> State:
    """Install the declared version, and on a new machine the one that has worked. Return the runner's first state."""
    entry, fallback = start["entry"], start["placement"]["fallback"] if start["placement"] else None
    state = records.new_state(entry["placement"])

    def install_version(version: Version, installation: Installation) -> None:
        node.show(f"installing the commit {version['commit'][:7]} for {entry['name']}")
        arguments = {"installation": installation, "credential": credential, "variables": node.variables}
        node.call("install", {**entry, "version": version}, **arguments)

    cause = None
    has_other_code = fallback is not None and fallback["version"]["code"] != entry["version"]["code"]
    try:
        if start["installation"]:
            install_version(entry["version"], start["installation"])
    except TrainingFailed as error:
        if not has_other_code:
            raise
        cause = error.cause
        state.update({"rejected": entry["version"], "rejection": f"its installation has failed: {error}"})
    try:
        if fallback and has_other_code:
            install_version(fallback["version"], fallback["installation"])
    except TrainingFailed as error:
        if state["rejected"]:
            raise TrainingFailed(state["rejection"], cause) from error
        return state
    return {**state, "trusted": fallback["version"] if fallback else None}


def prove(node: TrainingNode, start: Start, placement: Placement, state: State) -> State:
    """Run the trial while the former machine still has the training, and return the runner's first state."""
    entry = start["entry"]
    with _locked_files(node, entry, placement) as files:
        keeps_folder = _upload(node, entry, files)
    node.show(f"running the trial of {entry['name']}")
    result = node.call("prove", entry, first_state=state, keeps_folder=keeps_folder, variables=node.variables)
    proved = _validation.checked(result.get("state"), State)
    if proved is None or proved["version"] is None:
        reason = proved["rejection"] if proved else "the node's response is invalid"
        raise TrainingFailed(f"it stays on {placement['former_node']}, because on {node.name} {reason}")
    node.done.append(Change(f"passed the trial of {entry['name']}"))
    return proved


def place(node: TrainingNode, start: Start, placement: Placement, state: State) -> None:
    """Give the node the training's files and its series, and start the runner."""
    entry = start["entry"]
    with _locked_files(node, entry, placement) as files:
        _upload(node, entry, files)
        series = files.series or _first_series(_archive(node, entry), files)
        # The metrics may have had rows whose files never arrived.
        digest = _series.digest_of(series.set_folder / layout.METRICS) or ""
        series.record.update({"metrics_size": files.saved_set["metrics_size"], "metrics_digest": digest})
        series.record.update({"node": node.name, "path": records.work_folder(entry)})
        series.store()
        owner = _ownership.of(series)
        is_continued = owner is not None and owner["name"] == entry["name"]
        started_after = owner["started_after"] if owner and is_continued else series.saved_iteration()
        _ownership.assign(node.directory, series, _ownership.new(entry, node.name, started_after))
    node.done.append(Change(f"put the training {entry['name']} in {records.work_folder(entry)}"))
    _confirm(node, entry, node.start_runner(entry, state))


def update(node: TrainingNode, start: Start) -> None:
    """Give the node's training its new entry, and start its runner unless that runs."""
    entry, name = start["entry"], start["entry"]["name"]
    found = node.start_runner(entry)
    own = _ownership.find(node.directory).get(name)
    if own and own[0]["source"] != entry["source"]:
        _ownership.assign(node.directory, own[1], {**own[0], "source": entry["source"]})
    if start["is_running"]:
        commit = entry["version"]["commit"][:7]
        node.done.append(Change(f"gave {name} its entry with the commit {commit}, for its next iteration", "training"))
    else:
        node.done.append(Change(f"updated the training {name} in {records.work_folder(entry)}"))
        _confirm(node, entry, found)


def _confirm(node: TrainingNode, entry: Entry, found: Found) -> None:
    """Wait for the runner's trial, and replace the last change with its outcome."""
    deadline = time.time() + TRIAL_WAIT_SECONDS
    if _is_in_trial(found):
        node.show(f"waiting for the trial of {entry['name']}")
    while _is_in_trial(found) and time.time() < deadline:
        time.sleep(POLL_SECONDS)
        found = node.after("inspect", entry)
    state = found.declared["state"]
    match _phases.of(found.service):
        case "failed":
            raise TrainingFailed(_services.failure(found.service))
        case "stopped":
            raise TrainingFailed("its runner has not started")
        case "running" if state["version"] and not _is_in_trial(found):
            commit, finished = state["version"]["commit"][:7], found.work["finished"]
            text = f"started {entry['name']} on the commit {commit}, after iteration {finished}"
            if state["rejected"] == entry["version"]:
                declared = entry["version"]["commit"][:7]
                text += f", with the options that last worked. With its entry and {declared}, {state['rejection']}"
            node.done[-1] = Change(text, "training")


def _is_in_trial(found: Found) -> bool:
    untried = records.untried_version(found.declared["entry"], found.declared["state"])
    return untried is not None and _phases.of(found.service) in ("proving", "running")


# --- the files ---


def _archive(node: TrainingNode, entry: Entry) -> Archive:
    return Archive(node.directory, node.name, {**empty_record(WorkFolder), "path": records.work_folder(entry)})


@contextlib.contextmanager
def _locked_files(node: TrainingNode, entry: Entry, placement: Placement) -> t.Iterator[_Files]:
    """Yield the files to start with, while no copy can replace them."""
    point, own = placement["point"], _ownership.find(node.directory).get(entry["name"])
    # The former machine's last copy may have given the training another series than the plan has seen.
    folder = own[1].folder if own and point["kind"] == "saved" else Path(point["path"])
    is_network = point["kind"] == "network"
    with _network_archive.locked({_archive(node, entry).folder} | (set() if is_network else {folder.parent})):
        own = _ownership.find(node.directory).get(entry["name"])
        if own and own[0]["placement"] not in ("", placement["former_placement"]):
            raise TrainingFailed(f"another run has started it on {own[0]['node']}")
        former = placement["former_placement"] if own or point["kind"] == "series" else None
        yield _of_network(folder, former) if is_network else _of_series(Series(folder), former)


def _of_network(path: Path, former_placement: str | None) -> _Files:
    digest = _series.digest_of(path)
    if not (digest and _series.is_whole(path)):
        raise TrainingFailed(f"its network {path} can't be read")
    saved_set = SavedSet(files={layout.BEST_NETWORK: digest}, metrics_size=0, placement=former_placement)
    return _Files(None, {layout.BEST_NETWORK: path.resolve()}, saved_set)


def _of_series(series: Series, former_placement: str | None) -> _Files:
    if not (manifest := series.verified_set()):
        raise TrainingFailed(f"the set in {series.set_folder} is missing or damaged")
    paths = {name: series.set_folder / name for name in manifest["files"]}
    size = paths[layout.METRICS].stat().st_size
    return _Files(series, paths, SavedSet(files=manifest["files"], metrics_size=size, placement=former_placement))


def _upload(node: TrainingNode, entry: Entry, files: _Files) -> bool:
    """Upload the files that the node lacks. Return whether it keeps its work folder instead, which continues them."""
    if node.call("prepare", entry, saved_set=files.saved_set).get("keeps_folder"):
        return True
    node.show(f"uploading the files of {entry['name']}")
    for name, path in files.paths.items():
        target = f"{entry['base']}/{records.INCOMING}/{name}"
        # The plan has checked the disk.
        _model_transfer.copy(
            _model_transfer.CONTROLLER, str(path), path.stat().st_mtime, node.machine, target, False, reserve=0
        )
    return False


def _first_series(archive: Archive, files: _Files) -> Series:
    """Return a series whose set has only the first network."""
    network, digest = files.paths[layout.BEST_NETWORK], files.saved_set["files"][layout.BEST_NETWORK]
    series = archive.series_for(b"")
    series.add(b"", {digest: network})
    digests = {layout.METRICS: series.record["metrics_digest"], layout.BEST_NETWORK: digest}
    manifest = Manifest(
        format=_series.FORMAT, iteration=0, finished_at=float(time.time()), command=[], commit="", files=digests
    )
    series.replace_set(manifest, {layout.METRICS: b"", layout.BEST_NETWORK: network})
    return series
