# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the one cache of a node's stores, and lets uv remove from it what no environment has.

A node has a store for its orchestrator and one for its trainings. The one that builds first has the cache of both. Only
uv changes a cache, and every environment keeps working without it.
"""

from __future__ import annotations

import contextlib
import os
import pathlib
import re
import typing as t

from .._node import command
from .._node.privileges import Actor
from .layout import BASE_SUFFIX, CACHE, STORE, UV_PROGRAM

_TIMEOUT = 300.0
_PACKAGE = re.compile(r"([A-Za-z0-9][\w.-]*)-[^-]+\.dist-info", re.ASCII)


def stores_of_node(store: pathlib.Path) -> list[pathlib.Path]:
    """Return an existing store, followed by the node's others with which it can share files. Raises OSError."""
    folder, own = str(store.parent), store.stat()
    if folder.endswith(BASE_SUFFIX):
        checkout = pathlib.Path(folder.removesuffix(BASE_SUFFIX))
        others = [checkout / STORE, *sorted(checkout.glob(f"*/{STORE}"))]
    else:
        others = [pathlib.Path(f"{root}{BASE_SUFFIX}", STORE) for root in (folder, os.path.dirname(folder))]
    stores = [store]
    for other in others:
        with contextlib.suppress(OSError):
            status = other.stat()
            # Hard links need the same disk, and one user must not run another one's files.
            if (status.st_dev, status.st_uid) == (own.st_dev, own.st_uid) and not other.samefile(store):
                stores.append(other)
    return stores


def path_for(store: pathlib.Path) -> pathlib.Path:
    """Return the cache for a build in an existing store. If two stores have one, both choose the same."""
    caches = sorted(other / CACHE for other in stores_of_node(store))
    return next(filter(os.path.isdir, caches), store / CACHE)


def unused_packages(cache: pathlib.Path, stores: t.Iterable[pathlib.Path]) -> list[str]:
    """Return the packages of which a cache has a wheel that no environment in these stores has."""
    installed = {_wheel(path) for store in stores for path in store.glob("*/lib/*/site-packages/*.dist-info")}
    unused = (path for path in cache.glob("archive-v*/*/*.dist-info") if _wheel(path) not in installed)
    return sorted({match[1] for path in unused if (match := _PACKAGE.fullmatch(path.name))})


def _wheel(metadata: pathlib.Path) -> tuple[str, bytes]:
    """Return what identifies a wheel: its name and version, and the tags of the Pythons that it is for."""
    with contextlib.suppress(OSError):
        if (metadata / "WHEEL").is_file():
            return metadata.name, (metadata / "WHEEL").read_bytes()
    return metadata.name, b""


def clean(store: pathlib.Path, packages: t.Sequence[str], actor: Actor) -> None:
    """Remove packages from a store's cache. uv removes all versions of each. Raises OSError."""
    options = ["--no-config", "--cache-dir", str(store / CACHE)]
    # Files that several wheels share only go with the second command.
    for words in (["clean", *packages], ["prune"]):
        command.run([str(store / UV_PROGRAM), "cache", *words, *options], _TIMEOUT, "/", {}, actor)
