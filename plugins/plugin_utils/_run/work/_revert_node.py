# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Return a node to the files that it had before this run, because a node with the same change did not stay up."""

from ....module_utils._generation.restored_state import HostsFileRequest
from ....module_utils._service.operation import ServiceOptions
from ..._base import _changes
from ..._base._outcome import OutcomeStatus
from ..._base._task_results import ConfigResult
from ..._records._run_types import leader_before_mac
from ..._topology._needed_voters import VOTERS_BESIDE_FIRST_LEADER
from .._state import RunState
from .._types import Wave
from ..calls._modules import node_config
from ..plan import _node_work
from ._restart_node import NodeRestart, service_options


def revert_options(state: RunState, name: str, last: Wave) -> ServiceOptions:
    """Return the options of `orchestrator_service` for reverting a node after the `last` wave."""
    wave: Wave = {**last, "nodes": [name], "join_timeout": {name: state.setup["settings"]["p2p_join_timeout"]}}
    # A leader that keeps crashing would otherwise prevent the very restarts that cure it.
    wave["leader_required"] = last["leader_required"] and last["leader"] not in last["past"]
    options = service_options(state, name, wave)
    options.update({"unless_responding": False, "reset_leader": name == state.plan["successor"]})
    # The jobs in the plan were those of the process before the restart.
    options.update({"urgent": True, "assumed_jobs": [], "leader_change": None, "fallback_hosts_file": None})
    options["voters_needed"] = options["voters_needed"] or state.plan["voters_needed"]
    if name == leader_before_mac(state.plan):
        # No node leads until this one does, so neither a Mac that is down nor a new pause may prevent that.
        options.update({"voters_needed": VOTERS_BESIDE_FIRST_LEADER, "check_pause": False})
    return {**options, "service_files": {}, "watchdogs": "leave" if options["watchdogs"] == "leave" else "pause"}


class NodeRevert(NodeRestart):
    """A rollback within a run. It passes the same gate, and keeps the results of the node's first restart."""

    # The other nodes still use the token from before this run.
    RETAINED = ()
    # The hosts file that the reverted node of a change of leader gets instead of its own old copy.
    hosts_file: HostsFileRequest | None = None

    def run(self) -> None:
        """Roll back the node's current generation, or record why that was not possible."""
        preview = self.call(node_config({"state": "rolled_back", "generation": self.work["generation"]}), preview=True)
        problem = self._roll_back(preview) if preview.get("previous") else _without_rollback(preview)
        self.outcome.status = OutcomeStatus.FAILED if problem else OutcomeStatus.REVERTED
        if problem:
            self.outcome.revert_failure = {"failed": True, "msg": problem}

    def _roll_back(self, preview: ConfigResult) -> str | None:
        self.work = _node_work.as_rollback(self.work, preview)
        if self.hosts_file and self.work["back"]:
            self.work["back"]["hosts_file"] = self.hosts_file
        outcome = self.outcome
        first_restart, first_failure = outcome.restart, outcome.failure
        try:
            super().run()
            return _changes.failure_reason(outcome.failure) if outcome.failure else outcome.restart.get("left_cause")
        finally:
            outcome.restart, outcome.failure = first_restart, first_failure


def _without_rollback(preview: ConfigResult) -> str:
    failed = preview.get("failed") or preview.get("unreachable")
    return _changes.failure_reason(preview) if failed else "its files have changed since this run wrote them"
