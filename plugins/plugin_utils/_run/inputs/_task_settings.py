# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turn the request of a task's playbook, such as `update`, into the settings of a run. Pure."""

from __future__ import annotations

import typing as t

from ..._base._settings import Settings, Task

# The variable with which a playbook states its task.
VARIABLE = "__p2p_task"
# A task gives up self-play, and skips a node with any other job at once. `setup` stores this for the other playbooks.
JOB_CHOICES: t.Final = {"p2p_busy": "keep_trainings", "p2p_busy_wait": 0}


def with_task(settings: Settings, task: Task, chosen: t.Container[str], can_wait_outside: bool) -> Settings:
    """Return the settings with what the task asks for. `chosen` has the settings that the operator has set.

    With `can_wait_outside`, a wait for jobs follows the run, so that it holds no lease.
    """
    settings = {**settings, "task": task}
    if "p2p_busy" not in chosen:
        settings["p2p_busy"] = "keep_trainings"
    if "p2p_busy_wait" not in chosen and settings["p2p_busy"] != "wait":
        settings["p2p_busy_wait"] = 0.0
    if can_wait_outside and settings["p2p_busy"] in ("wait", "keep_trainings") and settings["p2p_busy_wait"]:
        settings["long_wait"], settings["p2p_busy_wait"] = settings["p2p_busy_wait"], 0.0
    if task == "setup":
        settings["p2p_protect"] = settings["p2p_protect_by_restart"] = True
    elif task == "restart":
        settings["p2p_force_restart"] = True
    elif task == "uninstall":
        # Every run's ID sorts after this one.
        settings["p2p_run"] = "0"
    return settings
