# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import time

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.utils.display import Display

from ..module_utils._cluster import health_wait
from ..module_utils._cluster.view import StabilityResult, check_stability
from ..modules import cluster_health
from ..plugin_utils._base import _module_output
from ..plugin_utils._base._module_action import ActionResult, Arguments, Variables
from ..plugin_utils._base._resource_limits import LimitExceeded, limit_resources
from ..plugin_utils._desired._direct_call import DirectAction

display = Display()

# Seconds for which one call of the module samples. A line of progress follows each call.
SLICE = 5.0
# The wait can't end before the stable period has passed, so the first call may cover it, up to this many seconds.
FIRST_SLICE = 15.0
# The seconds beyond its samples, and the memory in bytes, that one call may use.
TIME_MARGIN = 180.0
MAX_MEMORY_GROWTH = 256 * 1024 * 1024


def progress_line(host: str, state: StabilityResult, stable_for: float) -> str:
    """The current state of the cluster in one line."""
    quorum = state["quorum"]
    leader = (
        state["leader"]
        if state["leader_agreed"]
        else f"none agreed ({', '.join(state['leaders_seen']) or 'nobody named'})"
    )
    missing = state["missing"]
    names = ", ".join(missing[:6]) + (f" and {len(missing) - 6} more" if len(missing) > 6 else "")
    connected = f"connected {state['connected']}/{state['expected']}, " if state["expected"] else ""
    return (
        f"  [{host}] {connected}quorum {quorum['alive']}/{quorum['voters']}, leader {leader}, "
        f"stable for {state['stable_for']:.0f} of {stable_for:g} s" + (f", missing: {names}" if missing else "")
    )


def validate(arguments: Arguments) -> tuple[Arguments, list[str]]:
    """Return the module's options with their defaults, and the validation errors."""
    validated = ArgumentSpecValidator(cluster_health.ARGUMENTS).validate(dict(arguments))
    parameters = validated.validated_parameters
    return parameters, validated.error_messages or cluster_health.parameter_faults(parameters)


class ActionModule(DirectAction):
    """Calls the module repeatedly, judges all samples together, and shows the progress in between."""

    ENTRY_POINT = "_cluster.health_wait"
    OPTIONS = cluster_health.ARGUMENTS

    def run_module(self, arguments: Arguments, task_vars: Variables | None) -> ActionResult:
        parameters, faults = validate(arguments)
        if faults:
            return {"failed": True, "msg": f"Parameters can't be used: {'; '.join(faults)}."}
        earlier_rounds, arguments = parameters["earlier_rounds"], {**arguments, "earlier_rounds": []}
        watch = health_wait.watch_of(parameters)
        host = (task_vars or {}).get("inventory_hostname", self._play_context.remote_addr)
        try:
            end = time.monotonic() + health_wait.remaining_timeout(parameters)
        except KeyError, TypeError:
            return {"failed": True, "msg": f"The earlier samples of {host} can't be read."}
        interval, stable_for = parameters["interval"], parameters["stable_for"]
        wanted = max(SLICE, min(FIRST_SLICE, stable_for + 2 * interval))

        while True:
            # Long enough for two samples: a single one can't show a heartbeat moving.
            seconds = max(interval, min(end - time.monotonic(), max(wanted, 2.5 * interval)))
            if earlier_rounds:
                # One sample shows whether they still hold.
                seconds = interval / 2
            try:
                with limit_resources(seconds + TIME_MARGIN, MAX_MEMORY_GROWTH):
                    answer = super().run_module({**arguments, "timeout": seconds}, task_vars)
            except LimitExceeded as exc:
                return {"failed": True, "msg": f"{host} can't report on the cluster: {exc}."}
            if answer.get("failed") or not answer.get("rounds"):
                return {"failed": True, **_module_output.filter_result(answer, ())}
            try:
                if earlier_rounds:
                    watch = health_wait.continued_watch(parameters, earlier_rounds, answer["rounds"][0]["time"])
                    earlier_rounds = []
                if not watch.samples:
                    health_wait.resume(watch, parameters, answer["rounds"][0])
                for sampled in answer["rounds"]:
                    state = check_stability(watch.add(sampled), stable_for)
                    if state["reached"]:
                        break
            except AttributeError, KeyError, TypeError, ValueError:
                return {"failed": True, "msg": f"{host} answered with samples that can't be read."}
            display.display(progress_line(host, state, stable_for))
            if state["reached"] or time.monotonic() >= end:
                return {"changed": False, **state}
            arguments = {**arguments, "stable_before": 0}
            wanted = min(SLICE, stable_for - state["stable_for"] + interval) if state["healthy"] else SLICE
