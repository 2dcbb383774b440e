# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fake node whose module results are set by the test, and the state of a run."""

from __future__ import annotations

import collections

from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._outcome import (
    OUTCOME_VARIABLE,
    NodeOutcome,
    OutcomeStatus,
)
from ansible_collections.ringrift.p2p.plugins.plugin_utils._records._run_types import NodeWork
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run._state import RunState
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.calls import _node_action
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _repair_node, _restart_node
from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support.completion import complete

SERVICE = {
    "name": "ringrift-p2p",
    "manager": "systemd",
    "supervisor_command": [],
    "supervisor_start_command": [],
    "port": 8770,
}
WORK = {"service": SERVICE, "state": "started", "generation": "new", "files": [{"path": "/a"}], "ran": True}
WORK = complete(NodeWork, {**WORK, "has_turn": True, "remove": [], "writable_by": {}, "keep": 5, "situation": {}})
WORK.update(bundle={}, fetches=None, stale_locks=None)
GONE = {"unreachable": True, "msg": "timed out"}


class Node:
    """Returns module results, and records calls as "module state" or "command word ...". Previews end with "?"."""

    def __init__(self, answers=None, check=False):
        """Set the results. `answers` maps each call to its result, or to a list with one result for each time."""
        self.answers, self.check = dict(answers or {}), check
        self.calls, self.given = [], []

    def __call__(self, module, arguments, check_mode):
        words = arguments.get("argv") or [arguments["state"]] if {"argv", "state"} & {*arguments} else []
        name = " ".join([module.rpartition(".")[2], *words])
        self.calls.append(name + ("?" if check_mode and not self.check else ""))
        self.given.append(arguments)
        answer = self.answers.get(name, {})
        answer = (answer.pop(0) if len(answer) > 1 else answer[0]) if isinstance(answer, list) else answer
        return {"changed": True, "generation": "older", **answer}

    def restart(self, busy="wait", busy_wait=0.0, **work):
        """Restart the node or roll it back, and return its outcome."""
        options = {"node_id": "a", "busy": busy, "busy_wait": busy_wait}
        return self._run(_restart_node.NodeRestart({**WORK, **work}, self, self.check, options))

    def repair(self, secrets=(), **work):
        """Repair the node, and return its outcome."""
        work = {**WORK, **work}
        outcome = self._run(_repair_node.NodeReadiness(work, self, self.check, "r1", secrets is not None))
        if secrets is None or outcome.failure:
            return outcome
        steps = _repair_node.GenerationWrite(work, self, self.check, "r1", [*work["files"], *secrets])
        steps.outcome = outcome
        return self._run(steps)

    def _run(self, steps):
        steps.run()
        self.result = _node_action.combined_result(steps, NodeOutcome())
        return steps.outcome


def restarted(**result):
    return NodeOutcome(restart={"changed": True, **result})


def failed(**result):
    return NodeOutcome(OutcomeStatus.FAILED, failure={"failed": True, **result})


def state(plan, outcomes=None, wave=None, hosts=None, task="stabilize", **variables):
    """Return the state of a run. `hosts` has further variables of each node, and `variables` those of the run."""
    hosts = collections.defaultdict(dict, hosts or {})
    for name, outcome in (outcomes or {}).items():
        hosts[name][OUTCOME_VARIABLE] = outcome.to_variable()
    setup = {"request": {"task": task}, "settings": healthy.SETTINGS, "run": {"id": "r1"}, "scope": list(hosts)}
    run = {"p2p_begun": setup, "p2p_judged": plan, "p2p_wave": wave, "p2p_lease": {"run_id": "l1", "since": 0.0}}
    return RunState({**run, **variables}, hosts.__getitem__)
