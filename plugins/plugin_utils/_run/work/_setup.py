# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create the operator's settings file, and find the next step of the set-up."""

import os
import pathlib

from ansible import constants as C

from ..._facts import _services
from ..._monitoring import _schedule_choice, _schedule_trial, _webhook
from ..._records._types import SetupStep
from .._state import RunState

CONTENT = "---\n# Your settings for ringrift.p2p.\n"


def missing_settings_file(inventory_folder: str) -> pathlib.Path | None:
    """Return the path of the settings file, or None if the operator has one under any name that Ansible reads."""
    folder = pathlib.Path(inventory_folder, "group_vars")
    candidates = (folder / f"p2p{extension}" for extension in ("", *C.YAML_FILENAME_EXTENSIONS))
    return None if any(map(os.path.lexists, candidates)) else folder / "p2p.yml"


def shown(path: pathlib.Path) -> str:
    """Return a path relative to the working folder, if it is below it."""
    return str(path).removeprefix(os.path.join(os.getcwd(), ""))


def create(path: pathlib.Path) -> None:
    """Create the file, unless it has appeared meanwhile. It is private, because it will hold URLs. Raises OSError."""
    path.parent.mkdir(exist_ok=True)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w", encoding="utf-8") as stream:
        stream.write(CONTENT)


def step_for_loops(state: RunState) -> SetupStep | None:
    """Return the step that saves a running training loop, if no scheduled check does."""
    observations = [check["observation"] for check in state.checks().values() if "observation" in check]
    has_loop = any(_services.is_running(loop) for observation in observations for loop in _services.loops(observation))
    is_declined = not state.setup["settings"]["p2p_check_interval"]
    return "saving" if has_loop and not (is_declined or has_schedule(state)) else None


def has_schedule(state: RunState) -> bool:
    """Return whether a scheduled check saves the loops. This run may be one."""
    return bool(state.setup["copy_seconds"]) or _schedule_trial.is_running() or _schedule_choice.is_scheduled()


def next_step(has_webhook_setting: bool) -> SetupStep | None:
    """Return the first step of the set-up that this controller lacks."""
    if _schedule_choice.is_scheduled():
        return None
    return "schedule" if has_webhook_setting or _webhook.has_file() else "chat"
