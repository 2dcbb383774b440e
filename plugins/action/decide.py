# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide how a run continues. Documented in the module of the same name."""

from __future__ import annotations

import time
import typing as t

from ..module_utils._cluster.view import View
from ..plugin_utils._base import _changes, _regular_file
from ..plugin_utils._base._module_action import Result, Variables
from ..plugin_utils._base._results import ObserveResult
from ..plugin_utils._diagnosis import _state
from ..plugin_utils._observation import _contacts
from ..plugin_utils._report._run_shapes import Judgement, Setup
from ..plugin_utils._run import (
    _controller,
    _early_start,
    _ending,
    _inputs,
    _leases,
    _listening,
    _pause,
    _questions,
    _waves,
)
from ..plugin_utils._run._controller import registered
from ..plugin_utils._run._shapes import Wave

CHOICES = ["unheard", "leaders", "pause", "leases", "wave", "end", "paused", "resumed"]


class ActionModule(_controller.RunAction):
    """Passes what earlier tasks registered to the functions that decide."""

    def answer(self, task_vars: Variables) -> Result:
        _validation, arguments = self.validate_argument_spec(
            {"what": {"type": "str", "choices": CHOICES, "required": True}}
        )
        if arguments["what"] in ("unheard", "leaders"):
            decision = getattr(self, f"_{arguments['what']}")(task_vars)
        elif arguments["what"] in ("paused", "resumed"):
            decision = self._count_voters(arguments["what"], task_vars)
        else:
            decision = getattr(self, f"_{arguments['what']}")(_controller.judgement(task_vars), task_vars)
        return {"changed": False, **decision}

    def _unheard(self, task_vars: Variables) -> Result:
        """Decide which follow-up checks are needed after the nodes have been checked."""
        setup, observed = registered(task_vars)["p2p_begun"], self._observed(task_vars)
        views = self._views(setup, observed)
        expected, final = _controller.waited_for(task_vars), _controller.at_end(task_vars)
        awaited = _listening.unheard(setup, observed, views, expected, final)
        settled = self._leaders_known(setup, observed, task_vars)
        heartbeat_wait = None
        if awaited or (len(_listening.claiming(views)) > 1 and not settled):
            source = _controller.hosts_file(self, task_vars)
            text = _regular_file.read(source)
            heartbeat_wait = _listening.cluster_watch(text, source, setup, observed, views, awaited, final, settled)
        # The heartbeat wait queries nodes again that accept connections but don't respond.
        unresponsive = {name for name in awaited if views.get(name)} if heartbeat_wait else set()
        covered = _state.answering(views).keys() | unresponsive
        voters = [name for name in setup["voters_outside"] if name in expected and name not in covered]
        leader_in_doubt = not settled and _questions.leader_in_doubt(setup, views)
        is_special_run = (
            self._task.check_mode
            or registered(task_vars).get("p2p_rolling_back")
            or registered(task_vars).get("p2p_recovering")
        )
        repair_follows = bool(task_vars.get("__p2p_repair_follows")) and not is_special_run
        return {
            "open": bool(voters or heartbeat_wait or leader_in_doubt),
            "voters": voters,
            "watch": heartbeat_wait or {},
            "start_early": repair_follows and _early_start.is_worthwhile(setup, observed, heartbeat_wait),
        }

    def _leaders(self, task_vars: Variables) -> Result:
        """Decide whether and how to monitor the cluster to identify its leader."""
        setup = registered(task_vars)["p2p_begun"]
        voter_results = _controller.voters_asked(task_vars)
        observed = _questions.with_watch(
            self._observed(task_vars, voter_results), _controller.cluster_watched(task_vars)
        )
        views = self._views(setup, observed, voter_results)
        if self._leaders_known(setup, observed, task_vars) or not _questions.leader_in_doubt(setup, views):
            return {"in_doubt": False}
        source = _controller.hosts_file(self, task_vars)
        return {"in_doubt": True, **_questions.second_look(_regular_file.read(source), source, setup, views)}

    @staticmethod
    def _leaders_known(setup: Setup, observed: t.Mapping[str, ObserveResult], task_vars: Variables) -> bool:
        """Return whether the cause of a disagreement is known without watching the leaders again."""
        return _controller.leaders_stay(task_vars) or _questions.raft_explains_leaders(setup, observed)

    @staticmethod
    def _observed(task_vars: Variables, voter_results: t.Sequence[ObserveResult] = ()) -> dict[str, ObserveResult]:
        """Return the latest result of checking each node, and of querying the voters outside the limit."""
        setup = registered(task_vars)["p2p_begun"]
        observed = {
            name: node_vars.get("p2p_observed_again") or node_vars.get("p2p_observed") or {}
            for name, node_vars in _controller.host_variables(task_vars, setup["scope"]).items()
        }
        observed = _questions.with_asked_voters(observed, voter_results)
        return _contacts.with_contacts(observed, setup["voters"], _controller.connected_before(task_vars))

    @staticmethod
    def _views(
        setup: Setup, observed: t.Mapping[str, ObserveResult], voter_results: t.Sequence[ObserveResult] = ()
    ) -> dict[str, View | None]:
        """Return the view of each observed node, and what is known about the others."""
        outside = _questions.views_outside(setup, observed, voter_results)
        return {**outside, **_inputs.views(observed)}

    def _pause(self, run_plan: Judgement, task_vars: Variables) -> Result:
        """Decide whether a pause stops the run."""
        holds_leases = bool((registered(task_vars).get("p2p_lease") or {}).get("held")) and not self._task.check_mode
        setting = registered(task_vars)["p2p_begun"]["settings"]["p2p_paused"]
        refusal = _pause.refusal(
            setting, registered(task_vars)["p2p_pauses"].get("results") or [], run_plan, holds_leases
        )
        return {"refused": refusal or "", "_ansible_verbose_always": bool(refusal)}

    def _count_voters(self, state: str, task_vars: Variables) -> Result:
        """Decide whether pausing or resuming has reached a quorum of voters."""
        setup = registered(task_vars)["p2p_begun"]
        in_inventory = [name for name in setup["voters"] if name in task_vars["hostvars"]]
        variables = _controller.host_variables(task_vars, in_inventory)
        results = {name: variables.get(name, {}).get("p2p_pause_answer") for name in setup["voters"]}
        has_quorum, message = _pause.outcome(state, results, setup["settings"]["p2p_paused"])
        return {
            "failed": not has_quorum,
            "msg": f"Check mode, predicted result: {message}" if self._task.check_mode else message,
        }

    def _leases(self, run_plan: Judgement, task_vars: Variables) -> Result:
        """Decide whether the run holds enough leases."""
        controller_lease = registered(task_vars)["p2p_lease_taken"]
        refusal = _changes.reason(controller_lease) if controller_lease.get("failed") else None
        refusal = refusal or _leases.refusal(registered(task_vars)["p2p_leases"].get("results") or [], run_plan)
        return {
            "refused": refusal or "",
            "other_run": _leases.other_run(
                [controller_lease, *(registered(task_vars)["p2p_leases"].get("results") or [])]
            ),
            "held": not refusal,
            "run_id": controller_lease.get("run_id"),
            "since": time.time(),
            "_ansible_verbose_always": bool(refusal),
        }

    def _wave(self, run_plan: Judgement, task_vars: Variables) -> Wave:
        """Choose the next wave of restarts."""
        return _waves.next_wave(
            run_plan,
            registered(task_vars).get("p2p_wave"),
            _controller.host_variables(task_vars, run_plan["touched"]),
            (registered(task_vars).get("p2p_lease") or {}).get("since"),
            time.time(),
            registered(task_vars)["p2p_begun"]["settings"],
            self._task.check_mode,
        )

    def _end(self, run_plan: Judgement, task_vars: Variables) -> Result:
        """Decide what to wait for, verify and clean up at the end of the run."""
        lease_held = bool((registered(task_vars).get("p2p_lease") or {}).get("held"))
        variables = _controller.host_variables(task_vars, run_plan["touched"])
        not_restarted = {**_waves.not_started(run_plan, variables), **_waves.skipped_for_jobs(run_plan, variables)}
        changed_variables = _controller.host_variables(task_vars, run_plan["at_work"])
        expected = [name for name in run_plan["reachable"] if name not in not_restarted]
        waits = _ending.waits_for_cluster(run_plan, variables)
        moves_leader = waits and run_plan["moves_leader"]
        return {
            # A run that was refused before it changed anything needs no second observation.
            "look": registered(task_vars).get("p2p_stopped") is None
            or any(step["changed"] for step in _changes.acts(changed_variables)),
            "restore": _ending.rivals_to_restore(run_plan, variables, lease_held),
            "expected": expected,
            "awaited": _ending.awaited(
                run_plan, variables, expected, bool(registered(task_vars).get("p2p_rolling_back"))
            ),
            "wait": waits,
            "followers": [name for name in expected if moves_leader and name != run_plan["leader"]],
            "roll_back": _ending.files_to_roll_back(run_plan, variables),
        }
