# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create the operator's settings file, and find the next step of the set-up."""

from __future__ import annotations

import contextlib
import os
import pathlib
import typing as t

from ansible import constants as C

from ..._report import _webhook
from ..._report._types import SetupStep
from ..inputs._task_settings import JOB_CHOICES
from . import _schedule, _schedulers

_COMMENT = """\
---
# Your settings for ringrift.p2p.
# A restart gives up the self-play games in progress. A node with any other job is skipped at once.
"""


class SettingsFile(t.NamedTuple):
    """What to do about the settings file."""

    path: pathlib.Path
    # The content to create. It is empty if the file exists, because it then belongs to the operator.
    content: str
    notes: list[str]


def plan_settings_file(inventory_folder: str, stored: t.Container[str], typed: t.Container[str] = ()) -> SettingsFile:
    """Return the settings file. It leaves out the `stored` settings, because it would override the operator's.

    The `typed` settings hide what an existing file says, so the notes don't ask for them.
    """
    folder = pathlib.Path(inventory_folder, "group_vars")
    lines = {name: f"{name}: {value}" for name, value in JOB_CHOICES.items() if name not in stored}
    candidates = (folder / f"p2p{extension}" for extension in ("", *C.YAML_FILENAME_EXTENSIONS))
    existing = next(filter(os.path.lexists, candidates), None)
    if existing is None:
        return SettingsFile(folder / "p2p.yml", _COMMENT + "".join(f"{line}\n" for line in lines.values()), [])
    advice = f"So that no run waits for self-play or trainings, add this to {shown(existing)}:"
    missing = [line for name, line in lines.items() if name not in typed]
    return SettingsFile(existing, "", [advice, *missing] if missing else [])


def shown(path: pathlib.Path) -> str:
    """Return a path relative to the working folder, if it is below it."""
    return str(path).removeprefix(os.path.join(os.getcwd(), ""))


def create(file: SettingsFile) -> None:
    """Create the file, unless it has appeared meanwhile. It is private, because it will hold URLs. Raises OSError."""
    file.path.parent.mkdir(exist_ok=True)
    with open(os.open(file.path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w", encoding="utf-8") as stream:
        stream.write(file.content)


def next_step(has_webhook_setting: bool) -> SetupStep | None:
    """Return the first step of the set-up that this controller lacks."""
    if os.path.exists(os.path.expanduser(f"~/Library/LaunchAgents/{_schedule.LABEL}.plist")):
        return None
    with contextlib.suppress(OSError):
        if _schedule.has_check(_schedulers.read_crontab()):
            return None
    return "schedule" if has_webhook_setting or os.path.exists(os.path.expanduser(_webhook.URL_FILE)) else "chat"
