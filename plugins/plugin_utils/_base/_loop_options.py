# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of RingRift's training loop, as words of a command line. Pure."""

import contextlib
import typing as t

from ...module_utils._ringrift import layout

# The runner sets these.
OWN_OPTIONS = (
    layout.MODEL_OPTION, layout.WORK_FOLDER_OPTION, layout.METRICS_OPTION, layout.CHECK_OPTION, "--help",
    *(word for word in layout.ONE_ITERATION if word.startswith("--")),
)  # fmt: skip


def of_command(command: t.Sequence[str]) -> list[str]:
    """Return the options of a loop's command line that an entry could have, in the form and order of an entry's."""
    words = {}
    for word, following in zip(command, [*command[1:], "--"]):
        name = word.partition("=")[0]
        if name.startswith("--") and name not in (*OWN_OPTIONS, layout.SUPPLEMENT_OPTION):
            words[name] = word if "=" in word or following.startswith("--") else f"{name}={following}"
    return [words[name] for name in sorted(words)]


def values(options: t.Iterable[str]) -> dict[str, str]:
    """Return the value of each option by its name in an entry. That of a flag is `true`."""
    parts = (word.removeprefix("--").partition("=") for word in options)
    return {name: value if equals else "true" for name, equals, value in parts}


def differences(former: t.Iterable[str], options: t.Iterable[str]) -> list[str]:
    """Describe each option that has another value than before."""
    old, new, default = values(former), values(options), "the loop's default"
    changed = (name for name in sorted({*old, *new}) if not _is_same(old.get(name, default), new.get(name, default)))
    return [f"{name}: {new.get(name, default)} (was {old.get(name, default)})" for name in changed]


def recorded_differences(recorded: t.Sequence[str], options: t.Iterable[str]) -> list[str]:
    """Describe those of a row's options that get another value. A row also records the loop's defaults."""
    current = values([*layout.RECORDED_DEFAULTS, *options])
    return differences(recorded, [f"--{name}={current[name]}" for name in values(recorded)])


def _is_same(value: str, other: str) -> bool:
    with contextlib.suppress(ValueError):
        return float(value) == float(other)
    return value == other
