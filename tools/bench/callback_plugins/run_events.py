# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A callback that appends each task, and the times that its results report, to the file in P2P_RUN_EVENTS."""

import json
import os
import time
import typing as t

from ansible.plugins.callback import CallbackBase

RESTART_TIMES = ("waited", "stopped_after", "started_after", "joined_after")


def restart_times(value: object) -> dict[str, float] | None:
    """Return the times of the first restart in a result. Each release nests them differently."""
    if not isinstance(value, dict):
        return None
    if value.get("started_after") is not None:
        return {key: value.get(key) or 0.0 for key in RESTART_TIMES}
    return next(filter(None, map(restart_times, value.values())), None)


class CallbackModule(CallbackBase):  # type: ignore[misc]
    """Writes one JSON object for each event."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "run_events"

    def _write(self, **event: object) -> None:
        with open(os.environ["P2P_RUN_EVENTS"], "a", encoding="utf-8") as events:
            print(json.dumps({"time": time.time(), **event}), file=events)

    def v2_playbook_on_task_start(self, task: t.Any, is_conditional: bool) -> None:
        self._write(task=task.name, action=task.action.rpartition(".")[2])

    def v2_runner_on_ok(self, result: t.Any) -> None:
        action, values = result._task.action.rpartition(".")[2], result._result
        if result._task.args.get("step") == "restart" and restart_times(values):
            self._write(restart=restart_times(values))
        elif action == "decide" and "repeat" in values:
            self._write(soak=values["wait"])
