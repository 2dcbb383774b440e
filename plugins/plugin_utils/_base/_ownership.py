# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who owns a declared training. That is stored in its series, as `training.json`."""

import contextlib
import secrets
import typing as t
from pathlib import Path

from ...module_utils._training.records import Entry
from . import _series
from ._series import Series

FORMAT, RECORD = 2, "training.json"
IDENTITY_FILE = "~/.config/ringrift-p2p/controller"


class _Format1(t.TypedDict):
    format: int
    name: str
    controller: str
    # Only this node's training of this placement reaches the series. The placement is empty while none runs it.
    node: str
    placement: str
    # The first network or series, as the settings have named it.
    source: str


class Ownership(_Format1):
    """The content of `training.json`."""

    # The iteration of the series from which the training has started.
    started_after: int


def of(series: Series) -> Ownership | None:
    """Return the ownership of a series, if it belongs to a declared training."""
    stored = _series.read_record(series.folder / RECORD, _Format1)
    return t.cast(Ownership, {"started_after": 0, **stored, "format": FORMAT}) if stored else None


def new(entry: Entry, node: str, started_after: int = 0) -> Ownership:
    """Return the ownership of a series that a node's training continues for this controller. Raises OSError."""
    return {
        "format": FORMAT,
        "name": entry["name"],
        "controller": create_controller(),
        "node": node,
        "placement": entry["placement"],
        "source": entry["source"],
        "started_after": started_after,
    }


def find(directory: str) -> dict[str, tuple[Ownership, Series]]:
    """Return each training's ownership and series, by its name. `directory` is `p2p_networks_directory`."""
    every = (Series(path.parent) for path in sorted(Path(directory).expanduser().absolute().glob(f"*/*/{RECORD}")))
    return {owner["name"]: (owner, series) for series in every if (owner := of(series))}


def assign(directory: str, series: Series, owner: Ownership) -> None:
    """Give a series to a training, in place of any other one that it had. Raises OSError."""
    former = find(directory).get(owner["name"])
    _series.write_record(series.folder / RECORD, owner)
    if former and not former[1].folder.samefile(series.folder):
        (former[1].folder / RECORD).unlink()


def follow_copy(directory: str, series: Series, node: str, entry: Entry, is_running: bool) -> None:
    """Make the series that has just got a training's set the one from which it continues. Raises OSError.

    That series is a new one if the work folder was restored from a backup, or if the archive was emptied. A machine
    that has lost the training never counts, and neither does a work folder that is stopped and behind.
    """
    manifest, own = series.manifest(), find(directory).get(entry["name"])
    if manifest is None or series.record["lacks"]:
        return
    if own is None:
        assign(directory, series, new(entry, node))
        return
    owner, former = own
    has_training = (owner["node"], owner["placement"]) == (node, entry["placement"])
    is_newest = is_running or manifest["iteration"] >= former.saved_iteration()
    is_other_series = manifest["iteration"] and former.folder != series.folder
    if has_training and is_newest and is_other_series:
        assign(directory, series, owner)


def controller() -> str:
    """Return this controller's identity, which is empty until it starts a training. A Mac's host name changes."""
    with contextlib.suppress(OSError, ValueError):
        return Path(IDENTITY_FILE).expanduser().read_text(encoding="ascii").strip()
    return ""


def create_controller() -> str:
    """Return this controller's identity, and create it if necessary. Raises OSError."""
    path = Path(IDENTITY_FILE).expanduser()
    if not controller():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"{secrets.token_hex(8)}\n", encoding="ascii")
    return controller()
