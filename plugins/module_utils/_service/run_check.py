# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that the run which has requested a restart still wants it.

A module outlives its controller: after Ctrl-C, it would finish waiting and then stop the orchestrator.
"""

from __future__ import annotations

import select
import signal

from .._cluster import pause
from .operation import ServiceParameters, StepFailure


class RunCheck:
    """Notices that the controller has disconnected, or that runs have been paused since this one began."""

    def __init__(self, parameters: ServiceParameters, output: int = 1, pause_path: str = pause.PATH) -> None:
        """Prepare the check. `output` is the descriptor from which the controller reads the module's result."""
        self._parameters, self._output, self._pause_path = parameters, output, pause_path
        self._hung_up = False

    def survive_hangup(self) -> None:
        """Note a lost terminal instead of exiting, which could happen between a stop and the next start.

        Unlike SIG_IGN, a handler is not inherited by the programs that the module starts.
        """

        def note(_number: int, _frame: object) -> None:
            self._hung_up = True

        signal.signal(signal.SIGHUP, note)

    def __call__(self) -> None:
        """Raise StepFailure if the orchestrator must not be stopped or started any more."""
        # The new leader has already taken over. A former one that gave up now would go on leading beside it.
        is_cancelled = self._is_disconnected() and self._parameters["leader_change"] != "steps_down"
        reason = "the run was cancelled" if is_cancelled else self._new_pause()
        if reason:
            raise StepFailure("lease", f"{self._parameters['node_id']} is not restarted: {reason}.")

    def _is_disconnected(self) -> bool:
        # With an empty mask, poll only reports that the other end of a pipe, socket or terminal is closed.
        poller = select.poll()
        poller.register(self._output, 0)
        return self._hung_up or bool(poller.poll(0))

    def _new_pause(self) -> str | None:
        if not self._parameters["check_pause"]:
            return None
        try:
            current = pause.read(self._pause_path)
        except OSError as error:
            return f"cannot verify that runs are not paused ({error})"
        # A worker that `resume` could not reach keeps its copy. The voters have shown that this pause is over.
        if current is None or current == self._parameters["ended_pause"]:
            return None
        return f"runs are paused by {current['who']}: {current['why']}"
