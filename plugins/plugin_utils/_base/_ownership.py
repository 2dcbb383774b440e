# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who owns a declared training. That is stored in its series, as `training.json`."""

import contextlib
import secrets
import typing as t
from pathlib import Path

from . import _series
from ._series import Series

FORMAT, RECORD = 1, "training.json"
IDENTITY_FILE = "~/.config/ringrift-p2p/controller"


class Ownership(t.TypedDict):
    """The content of `training.json`."""

    format: int
    name: str
    controller: str
    # Only this node's training of this placement reaches the series. The placement is empty while none runs it.
    node: str
    placement: str
    # The first network or series, as the settings have named it.
    source: str


def of(series: Series) -> Ownership | None:
    """Return the ownership of a series, if it belongs to a declared training."""
    return t.cast("Ownership | None", _series.read_record(series.folder / RECORD, Ownership))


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
