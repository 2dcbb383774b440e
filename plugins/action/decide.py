# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide how a run continues. Documented in the module of the same name."""

import contextlib
import hashlib
import os
import time
import typing as t

from ..module_utils._cluster.view import View
from ..plugin_utils._base import _changes, _ownership, _regular_file
from ..plugin_utils._base._module_action import ActionResult, Variables
from ..plugin_utils._base._task_results import ObserveResult
from ..plugin_utils._diagnosis import _cluster_state
from ..plugin_utils._facts import _rare_heartbeats
from ..plugin_utils._monitoring import _schedule_choice
from ..plugin_utils._records._run_types import RunSetup
from ..plugin_utils._run._state import RunState
from ..plugin_utils._run._types import FollowUpChecks, HeartbeatWait
from ..plugin_utils._run.check import _heartbeat_wait, _probe_plan, _vanished, _voter_hosts_files
from ..plugin_utils._run.mac import _mac_outcome
from ..plugin_utils._run.plan import _cordon, _installation, _pulled_commit, _waves
from ..plugin_utils._run.plan.roster import _holders
from ..plugin_utils._run.request import _command_line, _inputs, _leases, _pause, _stated_request, _task_context
from ..plugin_utils._run.resume import _fulfilment
from ..plugin_utils._run.resume._task_memory import TaskMemory
from ..plugin_utils._run.work import _finalize, _hosts_file_sharing, _model_copies, _preparation, _soak, _training_turn


class ActionModule(_task_context.RunAction):
    """Passes the state of the run to the functions that decide."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        state = RunState.load(task_vars)
        decisions: dict[str, t.Callable[[], t.Mapping[str, object]]] = {
            "unheard": lambda: self._unheard(state, task_vars),
            "leaders": lambda: self._leaders(state, task_vars),
            "pause": lambda: self._pause(state),
            "leases": lambda: self._leases(state, task_vars),
            "hosts_edit": lambda: _preparation.hosts_edit(state),
            "preparation": lambda: {"nodes": _preparation.nodes(state)},
            "wave": lambda: _waves.next_wave(state, time.time(), self._task.check_mode),
            "cordons": lambda: {"nodes": _cordon.ending(state)},
            "soak": lambda: _soak.before_wave(state, time.time()),
            "processes": lambda: _soak.at_end(state, time.time()),
            "revert": lambda: {"waves": _soak.reverting_waves(state)},
            "end": lambda: self._end(state),
            "sharing": lambda: self._sharing(state, task_vars),
            "mac": lambda: _mac_outcome.turn(state, bool(_finalize.failures(state)) or state.wait_is_stopped),
            "mac_handover": lambda: _mac_outcome.handover_turn(state),
            "mac_role": lambda: {"refused": _waves.mac_failure(state)},
            "mac_confirmation": lambda: _mac_outcome.confirmation(state),
            "trainings": lambda: self._trainings(state),
            "models": lambda: _model_copies.turn(state, _finalize.refusal(state)),
            "purge": lambda: {"nodes": _fulfilment.uninstalled_nodes(state)},
            "paused": lambda: self._count_voters(state, "paused", task_vars["hostvars"]),
            "resumed": lambda: self._count_voters(state, "resumed", task_vars["hostvars"]),
        }
        _validation, arguments = self.validate_argument_spec(
            {"what": {"type": "str", "choices": list(decisions), "required": True}}
        )
        return {"changed": False, **decisions[arguments["what"]]()}

    def _unheard(self, state: RunState, task_vars: Variables) -> FollowUpChecks:
        """Decide which follow-up checks are needed after the nodes have been checked."""
        setup, observed = state.setup, self._observed(state)
        views = self._views(setup, observed)
        expected, final = state.expected_nodes(), state.is_verifying
        awaited = _heartbeat_wait.awaited_nodes(setup, observed, views, expected, final, state.only_diagnoses)
        settled = self._leaders_known(state, observed, views)
        source = _task_context.hosts_file_path(self, task_vars)
        heartbeat_wait = None
        has_rival_leaders = len(_heartbeat_wait.claimed_leaders(views)) > 1 and not settled
        if awaited or has_rival_leaders or _heartbeat_wait.queue_readers(setup, observed):
            heartbeat_wait = _heartbeat_wait.plan_wait(
                _regular_file.read(source),
                source,
                setup,
                observed,
                views,
                awaited,
                final,
                settled,
                state.only_diagnoses,
            )
        # The heartbeat wait queries nodes again that accept connections but don't respond.
        unresponsive = {name for name in awaited if views.get(name)} if heartbeat_wait else set()
        covered = _cluster_state.responses_by_node(views).keys() | unresponsive
        voters = [name for name in setup["voters_outside"] if name in expected and name not in covered]
        hosts_files = _voter_hosts_files.voters_to_query(setup, observed, views, _regular_file.digest(source))
        first_checks = _inputs.observations(state.checks()).values()
        has_new_code = not final and any(item["offered"] or _pulled_commit.has_moved(item) for item in first_checks)
        managed = task_vars["groups"].get("p2p", ())
        others = [name for name in setup["expected"] if name in managed and name not in setup["scope"]]
        if not (
            has_new_code or _holders.needs_all_nodes(setup["settings"], _inputs.observations(observed), setup["scope"])
        ):
            others = _installation.nodes_to_ask(_inputs.observations(observed).values(), others, setup["voters"])
        if not state.final_plan and not final:
            others += _vanished.to_try_before_retiring(setup, state.request, managed)
        leader_in_doubt = not settled and _probe_plan.leader_in_doubt(setup, views)
        return {
            "open": bool(voters or hosts_files or others or heartbeat_wait or leader_in_doubt),
            "voters": voters,
            "hosts_files": hosts_files,
            "others": others,
            "watch": heartbeat_wait or t.cast(HeartbeatWait, {}),
        }

    def _leaders(self, state: RunState, task_vars: Variables) -> ActionResult:
        """Decide whether and how to monitor the cluster to identify its leader."""
        setup, voter_results = state.setup, state.outside_voters()
        observed = _probe_plan.with_heartbeat_wait(self._observed(state, voter_results), state.heartbeat_wait())
        views = self._views(setup, observed, voter_results)
        if self._leaders_known(state, observed, views) or not _probe_plan.leader_in_doubt(setup, views):
            return {"in_doubt": False}
        source = _task_context.hosts_file_path(self, task_vars)
        return {"in_doubt": True, **_probe_plan.plan_leader_check(_regular_file.read(source), source, setup, views)}

    @staticmethod
    def _leaders_known(
        state: RunState, observed: t.Mapping[str, ObserveResult], views: t.Mapping[str, View | None]
    ) -> bool:
        """Return whether the cause of a disagreement is known without watching the leaders again."""
        if not state.is_verifying and _probe_plan.settings_explain_leaders(state.setup, observed, views):
            return True
        return _finalize.leader_problem_remains(state) or _probe_plan.raft_explains_leaders(state.setup, observed)

    @staticmethod
    def _observed(state: RunState, voter_results: t.Sequence[ObserveResult] = ()) -> dict[str, ObserveResult]:
        """Return the latest result of checking each node, and of querying the voters outside the limit."""
        observed = {name: node.final_check or node.first_check for name, node in state.nodes.items()}
        observed = _probe_plan.with_outside_voters(observed, voter_results)
        return _rare_heartbeats.with_recent_heartbeats(observed, state.setup["voters"], state.connected_before())

    @staticmethod
    def _views(
        setup: RunSetup, observed: t.Mapping[str, ObserveResult], voter_results: t.Sequence[ObserveResult] = ()
    ) -> dict[str, View | None]:
        """Return the view of each observed node, and what is known about the others."""
        outside = _probe_plan.views_outside(setup, observed, voter_results)
        return {**outside, **_inputs.views(observed)}

    def _trainings(self, state: RunState) -> ActionResult:
        """Decide on the work for the declared trainings. The nodes' steps then share one identity of the controller."""
        turn = _training_turn.turn(state, _finalize.refusal(state))
        if turn and not self._task.check_mode:
            # A step that needs it reports the error.
            with contextlib.suppress(OSError):
                _ownership.create_controller()
                # An interval of 0 on the command line also holds for later runs.
                if "p2p_check_interval" in _command_line.typed_variables() and not turn["schedule"]:
                    _schedule_choice.record()
        return turn

    def _pause(self, state: RunState) -> ActionResult:
        """Decide whether a pause stops the run."""
        holds_leases = bool(state.leases.get("held")) and not self._task.check_mode
        refusal = _pause.refusal_reason(
            state.setup["settings"]["p2p_paused"], state.voter_pauses, state.plan, holds_leases
        )
        return {"refused": refusal or "", "_ansible_verbose_always": bool(refusal)}

    def _count_voters(
        self, state: RunState, goal: t.Literal["paused", "resumed"], hosts: t.Container[str]
    ) -> ActionResult:
        """Decide whether pausing or resuming has reached a quorum of voters. `hosts` are those of the inventory."""
        results = {name: state.node(name).pause if name in hosts else None for name in state.setup["voters"]}
        has_quorum, message = _pause.summarize_change(goal, results, state.setup["settings"]["p2p_paused"])
        return {
            "failed": not has_quorum,
            "msg": f"Check mode, predicted result: {message}" if self._task.check_mode else message,
        }

    def _leases(self, state: RunState, task_vars: Variables) -> ActionResult:
        """Decide whether the run holds enough leases."""
        refusal = _changes.failure_reason(state.controller_lease) if state.controller_lease.get("failed") else None
        refusal = refusal or _leases.refusal_reason(state.voter_leases, state.plan)
        if not refusal:
            memory = TaskMemory(
                state, _task_context.hosts_file_path(self, task_vars), task_vars["groups"].get("p2p", ())
            )
            memory.begin_work(_stated_request.typed_settings()[1])
        return {
            "refused": refusal or "",
            "other_run": _leases.describe_other_run([state.controller_lease, *state.voter_leases]),
            "held": not refusal,
            "run_id": state.controller_lease.get("run_id"),
            "since": time.time(),
            "_ansible_verbose_always": bool(refusal),
        }

    def _sharing(self, state: RunState, task_vars: Variables) -> ActionResult:
        """Decide which nodes get which hosts file."""
        path = _task_context.hosts_file_path(self, task_vars)
        modified, content = os.stat(path).st_mtime, _regular_file.read(path)
        digest = hashlib.sha256(content).hexdigest()
        # In check mode, the edit has only been predicted.
        text = state.hosts_edit.get("content") if state.is_check_mode else None
        return {"files": _hosts_file_sharing.requests(state, text or content.decode(), digest, modified)}

    def _end(self, state: RunState) -> ActionResult:
        """Decide what to wait for, verify and clean up at the end of the run."""
        not_restarted = {**_waves.not_started(state), **_waves.skipped_for_jobs(state)}
        expected = [name for name in state.plan["reachable"] if name not in not_restarted]
        waits, awaited = _finalize.waits_for_cluster(state), _finalize.nodes_to_await(state, expected)
        moves_leader = waits and state.plan["moves_leader"]
        followers = [name for name in expected if moves_leader and name != state.plan["leader"]]
        return {
            # A run that was refused before it changed anything needs no second observation.
            "look": not state.stopped or any(step["changed"] for step in state.steps()),
            "restore": _finalize.watchdogs_to_restore(state),
            "expected": expected,
            "awaited": awaited,
            "min_connected": min(1, len(awaited)) if state.rolls_back else len(awaited),
            "wait": waits and _finalize.may_have_unsettled_cluster(state),
            "followers": followers,
            "candidates": _finalize.raft_candidates(state, followers),
            "sampler": [state.plan["asked"]] if followers else [],
            "leader": _hosts_file_sharing.final_leader(state) or "",
            "roll_back": _finalize.files_to_roll_back(state),
        }
