# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what the controller has of the declared trainings."""

import contextlib
import typing as t
from pathlib import Path

from ....module_utils._ringrift import layout
from ..._base import _ownership, _series
from ..._base._declarations import Declaration
from ..._base._ownership import Ownership
from ..._base._series import Series
from ..._base._settings import Settings
from ..._records._training_types import StartingPoint


class SavedTrainings(t.NamedTuple):
    """This controller's identity, and each training's ownership and starting point."""

    controller: str = ""
    owners: t.Mapping[str, Ownership] = {}
    points: t.Mapping[str, StartingPoint] = {}


def read(settings: Settings) -> SavedTrainings:
    """Return what the controller has now."""
    directory, declared = settings["p2p_networks_directory"], settings["p2p_trainings"] or {}
    found = _ownership.find(directory)
    points = {name: _point(entry, directory, found.get(name)) for name, entry in declared.items()}
    return SavedTrainings(_ownership.controller(), {name: owner for name, (owner, _) in found.items()}, points)


def _point(entry: Declaration, directory: str, own: tuple[Ownership, Series] | None) -> StartingPoint:
    """Return the training's own set. Until its first iteration, the operator can still correct its source."""
    saved = _of_series("saved", own[1]) if own else None
    manifest = own[1].manifest() if own else None
    if saved and (saved["iteration"] or saved["problem"]):
        return saved
    named = _named_series(entry["source"], directory) if entry["is_series"] else _network(entry["source"])
    if not (saved and own and manifest and own[0]["source"] == entry["source"]):
        return named
    is_same = _series.digest_of(Path(named["path"])) in (None, manifest["files"].get(layout.BEST_NETWORK))
    return saved if is_same else named


def _of_series(kind: t.Literal["saved", "series"], series: Series) -> StartingPoint:
    manifest = series.manifest()
    return {
        "kind": kind,
        "path": str(series.folder),
        "iteration": manifest["iteration"] if manifest else 0,
        "finished_at": manifest["finished_at"] if manifest else 0.0,
        "problem": "" if manifest else f"{series.folder} has no complete set",
        "node": series.record["node"],
        "folder": series.record["path"],
    }


def _named_series(source: str, directory: str) -> StartingPoint:
    archive = Path(directory).expanduser().absolute()
    folder = archive / Path(source).expanduser()
    series = Series(folder.parent if folder.name == _series.SET else folder)
    point = _of_series("series", series)
    if series.folder.parent.parent.resolve() != archive.resolve():
        return {**point, "problem": f"{source} is no series in {directory}"}
    if owner := _ownership.of(series):
        return {**point, "problem": f"{source} is the series of the training {owner['name']}"}
    return point


def _network(source: str) -> StartingPoint:
    path, problem = Path(source).expanduser().absolute(), "can't be read"
    with contextlib.suppress(OSError):
        problem = ("" if _series.is_whole(path) else "is empty or cut off") if path.is_file() else "is not a file"
    return {
        "kind": "network",
        "path": str(path),
        "iteration": 0,
        "finished_at": 0.0,
        "problem": problem and f"its network {path} {problem}",
        "node": "",
        "folder": "",
    }
