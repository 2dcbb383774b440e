# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Separates the options that the managed start script has added to a command line from the node's original ones.

The script has had two forms. Both end with `--force-supervisor`, and some releases added `--kill-duplicates`:

- Releases up to 1.2.0 wrote the whole command, except on systemd nodes in 1.2.0. It began with `--node-id`, `--port`
  and `--ringrift-path`, followed by addresses, a few of the node's original options, and the operator's extra
  arguments.
- Later releases append `--node-id`, `--port` and the other options to the node's original command.
"""

from __future__ import annotations

import shlex
import typing as t

_FINAL_OPTION = "--force-supervisor"
_KILL_DUPLICATES = "--kill-duplicates"
# These options came from the run plan. Each takes one value.
PLANNED_OPTIONS = ("--advertise-host", "--peers", "--relay-peers")
# Earlier releases copied these options from the node's original command. Each is listed with its number of values.
_CARRIED_OVER = {
    "--host": 1,
    "--advertise-port": 1,
    "--storage-type": 1,
    "--sync-to-disk-interval": 1,
    "--require-auth": 0,
    "--training-only": 0,
    "--no-zombie-check": 0,
    _KILL_DUPLICATES: 0,
}


class SplitArguments(t.NamedTuple):
    """The arguments of a command line that the managed start script has built."""

    # These are the node's original arguments. They include any extra argument from an earlier release that can't be
    # distinguished from them.
    original: list[str]
    # These are the added arguments, without `--node-id`, `--port` and the final options.
    added: list[str]
    # This is true if the script wrote the whole command.
    whole_command: bool


def split_arguments(arguments: t.Sequence[str], overridden: t.Container[str] = ()) -> SplitArguments | None:
    """Split the arguments after the script's name. Return None if the managed start script did not build them.

    `overridden` are the options that the managed script sets now. In a whole command, they do not count as original.
    """
    words = list(arguments[:-1] if arguments[-1:] == [_KILL_DUPLICATES] else arguments)
    starts = [index for index in range(len(words) - 4) if words[index] == "--node-id" and words[index + 2] == "--port"]
    if not starts or words[-1] != _FINAL_OPTION:
        return None
    start = starts[-1]
    rest = words[start + 4 : -1]
    if start > 0 or rest[:1] != ["--ringrift-path"]:
        return SplitArguments(words[:start], rest, whole_command=False)
    original, rest = rest[:2], rest[2:]
    added: list[str] = []
    while rest and rest[0] in PLANNED_OPTIONS:
        added, rest = added + rest[:2], rest[2:]
    while rest and rest[0] in _CARRIED_OVER:
        length = 1 + _CARRIED_OVER[rest[0]]
        (added if rest[0] in overridden else original).extend(rest[:length])
        rest = rest[length:]
    return SplitArguments(original, added + rest, whole_command=True)


def option_names(arguments: t.Iterable[object]) -> set[str]:
    """Return the names of the options among these arguments."""
    return {str(argument).partition("=")[0] for argument in arguments if str(argument).startswith("--")}


def find_in_saved_command(script: str, overridden: t.Container[str] = ()) -> tuple[str, SplitArguments] | None:
    """Find a managed command that an earlier release saved as the original one, in `/etc/ringrift/command`.

    Returns the text of the script up to the arguments, and the split arguments, or None if there is no such command.
    """
    start = script.find(" --node-id ", script.rfind("\nexec "))
    try:
        words = shlex.split(script[start:]) if start > 0 else []
    except ValueError:
        return None
    parts = split_arguments(words[:-1], overridden) if words[-1:] == ["$@"] else None
    return (script[:start], parts) if parts and parts.whole_command else None
