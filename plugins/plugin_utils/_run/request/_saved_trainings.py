# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what the controller has of the declared trainings."""

import contextlib
import posixpath
import typing as t
from pathlib import Path

from ....module_utils._node import training_services
from ....module_utils._release.layout import BASE_SUFFIX
from ....module_utils._ringrift import layout, metrics
from ..._base import _loop_options, _network_archive, _ownership, _series
from ..._base._declarations import Declaration
from ..._base._ownership import Ownership
from ..._base._series import Series
from ..._base._settings import Settings
from ..._monitoring import _schedule_choice
from ..._monitoring._schedule_choice import Schedule
from ..._records._training_types import StartingPoint, new_point
from . import _scheduler


class Sources(t.NamedTuple):
    """The files on the controller that concern one entry."""

    # The training's own series, and the network or series that its entry names.
    own: StartingPoint | None
    named: StartingPoint
    # The longest series that any machine's work folder of this name has filled.
    longest: StartingPoint | None


class SavedTrainings(t.NamedTuple):
    """This controller's identity, each training's ownership, and each entry's files."""

    controller: str = ""
    owners: t.Mapping[str, Ownership] = {}
    sources: t.Mapping[str, Sources] = {}
    schedule: Schedule = Schedule()


def read(settings: Settings, is_by_hand: bool = False) -> SavedTrainings:
    """Return what the controller has now. Only a run by hand inspects the schedule."""
    directory, declared = settings["p2p_networks_directory"], settings["p2p_trainings"] or {}
    found, sources = _ownership.find(directory), {}
    for name, declaration in declared.items():
        own = _of_series("saved", found[name][1]) if name in found else None
        sources[name] = Sources(own, _named(declaration, directory), _longest(name, directory))
    owners = {name: owner for name, (owner, _own) in found.items()}
    schedule = _schedule_choice.inspect(_scheduler.this_controller()) if is_by_hand else Schedule()
    return SavedTrainings(_ownership.controller(), owners, sources, schedule)


def _longest(name: str, directory: str) -> StartingPoint | None:
    def is_of_training(series: Series) -> bool:
        base, folder = posixpath.split(series.record["path"])
        return folder == name and base.endswith(BASE_SUFFIX)

    candidates = filter(is_of_training, _network_archive.all_series(directory))
    longest = max(candidates, key=Series.saved_iteration, default=None)
    return _of_series("series", longest) if longest else None


def _of_series(kind: t.Literal["saved", "series"], series: Series) -> StartingPoint:
    manifest, owner = series.manifest(), _ownership.of(series)
    point: StartingPoint = {
        **new_point(kind, str(series.folder)),
        "node": series.record["node"],
        "folder": series.record["path"],
        "training": owner["name"] if owner else "",
    }
    if manifest is None:
        return {**point, "problem": f"{series.folder} has no complete set"}
    first_network, last_row = manifest["files"].get(layout.BEST_NETWORK, ""), None
    if manifest["iteration"]:
        rows = b""
        with contextlib.suppress(OSError):
            rows = (series.set_folder / layout.METRICS).read_bytes()
        first_network, last_row = metrics.first_network(rows), metrics.last_row(rows)
    return {
        **point,
        "iteration": manifest["iteration"],
        "finished_at": manifest["finished_at"],
        "first_network": first_network,
        "commit": manifest["commit"],
        "options": _loop_options.of_command(manifest["command"]) if manifest["command"] else None,
        "recorded_options": list(last_row.options) if last_row else [],
        "supplement": training_services.options_of(manifest["command"]).get(layout.SUPPLEMENT_OPTION, ""),
    }


def _named(declaration: Declaration, directory: str) -> StartingPoint:
    source, archive = declaration["source"], Path(directory).expanduser().absolute()
    if not declaration["is_series"]:
        return _network(Path(source).expanduser().absolute())
    folder = archive / Path(source).expanduser()
    folder = (folder.parent if folder.name == _series.SET else folder).resolve()
    if folder.parent.parent != archive.resolve():
        return {**_of_series("series", Series(folder)), "problem": f"{source} is no series in {directory}"}
    return _of_series("series", Series(archive / folder.relative_to(archive.resolve())))


def _network(path: Path) -> StartingPoint:
    point = new_point("network", str(path))
    try:
        if not path.is_file():
            return {**point, "problem": f"its network {path} is not a file"}
        if not _series.is_whole(path):
            return {**point, "problem": f"its network {path} is empty or cut off"}
    except OSError:
        return {**point, "problem": f"its network {path} can't be read"}
    return {**point, "first_network": _series.digest_of(path) or ""}
