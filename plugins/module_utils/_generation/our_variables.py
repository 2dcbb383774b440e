# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the variables that our own files have put into an orchestrator's environment."""

from __future__ import annotations

import contextlib
import json
import os
import typing as t

from .._node import files
from .._starts.actions import OUR_HEADER
from .._starts.environment import as_environment, parse_environment_file
from . import written

# Earlier releases carried the node's own variables with these prefixes over into node.conf.
_CARRIED_OVER_PREFIXES = ("RINGRIFT_", "P2P_")
_ALWAYS_OURS = ("RINGRIFT_PREFER_PUBLIC_IP", "RINGRIFT_P2P_ELECTION_PASSWORD_FILE")


class OurVariables:
    """Reads our files of variables, as they are now and as the generations in `state_folder` have stored them."""

    def __init__(self, state_folder: str) -> None:
        self._folder = state_folder
        self._history: dict[str, t.Any] = {"records": [], "origin": {}}
        with contextlib.suppress(FileNotFoundError):
            self._history = json.loads(files.read(os.path.join(state_folder, "history.json"), written.LARGEST_FILE))

    def had_whole_command(self) -> bool:
        """Return whether a release has managed this node that wrote the whole command, and node.conf with it."""
        return written.NODE_CONF in written.written(self._folder)[1]

    def names(self, overridden: t.Collection[str]) -> set[str]:
        """Return the names that are not the node's own. `overridden` are those that our files set now."""
        ours = {*overridden, *_ALWAYS_OURS}
        for text in (*self._versions(written.SECRET_SETTINGS), *self._versions(written.SETTINGS, stored=False)):
            ours.update(_names_in(text))
        # From a program of the image's supervisord, variables of any name were carried over.
        replaced_program = any(
            "supervisor" in path and not path.startswith("/etc/ringrift/") for path in self._history["origin"]
        )
        for text in self._versions(written.NODE_CONF):
            if OUR_HEADER in text and not replaced_program:
                ours.update(name for name in _names_in(text) if not name.startswith(_CARRIED_OVER_PREFIXES))
        # The orchestrator may not start without it, and it was carried over, too.
        return ours - {"PYTHONPATH"}

    def _versions(self, path: str, stored: bool = True) -> t.Iterator[str]:
        """Yield the current text of a file and, with `stored`, each text that a generation has written there."""
        digests = {record["after"].get(path, {}).get("sha256") for record in self._history["records"] if stored}
        for place in (path, *(os.path.join(self._folder, "blobs", digest) for digest in digests if digest)):
            with contextlib.suppress(FileNotFoundError):
                yield files.read(place, written.LARGEST_FILE).decode("utf-8", "surrogateescape")


def _names_in(text: str) -> list[str]:
    return list(as_environment(parse_environment_file(text)))
