# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Separates the options that the managed start script has added to a command line from the node's original ones."""

from __future__ import annotations

import re
import typing as t

_FINAL_OPTION = "--force-supervisor"
# Releases up to 1.2.0 wrote the whole command in this form, and 1.2.0 and 1.3.0 could save that as the original one.
_EXTENDED_WHOLE_COMMAND = re.compile(
    rf' --node-id \S+ --port \d+ --ringrift-path .* {_FINAL_OPTION}( --kill-duplicates)? (--node-id |"\$@")'
)


def original_arguments(arguments: t.Sequence[str]) -> list[str]:
    """Return the arguments without those that the start script appends, from `--node-id` and `--port` on."""
    words = list(arguments)
    starts = [index for index in range(len(words) - 4) if words[index] == "--node-id" and words[index + 2] == "--port"]
    return words[: starts[-1]] if starts and words[-1] == _FINAL_OPTION else words


def option_names(arguments: t.Iterable[object]) -> set[str]:
    """Return the names of the options among these arguments."""
    return {str(argument).partition("=")[0] for argument in arguments if str(argument).startswith("--")}


def extends_whole_command(text: str) -> bool:
    """Return whether a command line or a saved command appends the managed options to a command of an early release."""
    return _EXTENDED_WHOLE_COMMAND.search(text) is not None
