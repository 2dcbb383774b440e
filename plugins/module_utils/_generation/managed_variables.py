# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines which variables in an orchestrator's environment were set by the collection's own files."""

from __future__ import annotations

import contextlib
import json
import os
import typing as t

from .._node import files
from .._ringrift.launch import PREFER_PUBLIC_VARIABLE
from .._starts.environment_files import as_environment, parse_environment_file
from . import managed_files
from .history import History


class ManagedVariables:
    """Reads the managed environment files, as they are now and as the generations in `state_folder` stored them."""

    def __init__(self, state_folder: str) -> None:
        self._folder = state_folder
        self._history: History = {"records": [], "origin": {}, "pending": None}
        with contextlib.suppress(FileNotFoundError):
            self._history = json.loads(
                files.read(os.path.join(state_folder, "history.json"), managed_files.MAX_FILE_SIZE)
            )

    def names(self, overridden: t.Collection[str]) -> set[str]:
        """Return the names of the variables that the collection has added. `overridden` are those that it sets now."""
        managed = {*overridden, PREFER_PUBLIC_VARIABLE}
        for text in (
            *self._versions(managed_files.SECRET_SETTINGS),
            *self._versions(managed_files.SETTINGS, stored=False),
        ):
            managed.update(_names_in(text))
        # The orchestrator may not start without its PYTHONPATH.
        return managed - {"PYTHONPATH"}

    def _versions(self, path: str, stored: bool = True) -> t.Iterator[str]:
        """Yield the current text of a file and, with `stored`, each text that a generation has written there."""
        records = self._history["records"] if stored else []
        digests = {record["after"][path].get("sha256") for record in records if path in record["after"]}
        for version_path in (path, *(os.path.join(self._folder, "blobs", digest) for digest in digests if digest)):
            with contextlib.suppress(FileNotFoundError):
                yield files.read(version_path, managed_files.MAX_FILE_SIZE).decode("utf-8", "surrogateescape")


def _names_in(text: str) -> list[str]:
    return list(as_environment(parse_environment_file(text)))
