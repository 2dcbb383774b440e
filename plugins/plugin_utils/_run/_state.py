# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of a run. No other code reads what its tasks have registered."""

import dataclasses
import functools
import typing as t

from ansible.errors import AnsibleActionFail

from ...module_utils._cluster.view import StabilityResult
from .._base import _changes, _text
from .._base._outcome import OUTCOME_VARIABLE, NodeOutcome, OutcomeStatus, Step, StepName
from .._base._request import Request
from .._base._task_results import (
    ArchiveResult,
    ConfigResult,
    FetchResult,
    HealthResult,
    HostsFileResult,
    InstallResult,
    LeaseResult,
    ObserveResult,
    PauseResult,
    RestartResult,
    TaskResult,
    TrainingResult,
)
from .._records._run_types import ModelFetch, RunPlan, RunSetup
from .._records._training_types import TrainingWork
from .._records._types import Remaining
from ._types import Confirmation, FollowUpChecks, HeldLeases, MacResult, MacTurn, NodeWait, SetupResult, Wave

_Variables = t.Mapping[str, t.Any]
# The variable that tells a run which one it continues.
CONTINUES = "__p2p_continues"
# The variable with the hosts that the limit of the command line selects, including Macs.
LIMITED_TO = "__p2p_limited_to"
FIRST_CHECK, FINAL_CHECK = "p2p_observed", "p2p_observed_again"
TRAINING_STEPS: dict[StepName, str] = {
    "training_installed": "__p2p_training_installed",
    "training_stopped": "__p2p_training_stopped",
    "training_proved": "__p2p_training_proved",
    "training_handed_over": "__p2p_training_handed_over",
    "training_started": "__p2p_training_started",
    "training_released": "__p2p_training_released",
}
# The steps at the end of a run, each of which is a task of its own.
_FINAL_STEPS: dict[StepName, str] = {
    "installed": "__p2p_installed",
    "hosts_file_restored": "__p2p_hosts_file_restored",
    "followed": "__p2p_followed",
    "withdrawn": "p2p_withdrawn",
    "rivals_put_back": "p2p_rivals_put_back",
    "firewall_kept": "p2p_firewall_kept",
    "purged": "__p2p_purged",
    **TRAINING_STEPS,
    "models_copied": "__p2p_models_downloaded",
    "networks_saved": "__p2p_networks_saved",
}


class NodeResults:
    """What the tasks of a run have registered for one node. A result is empty until its task has run."""

    def __init__(self, variables: _Variables) -> None:
        self.first_check: ObserveResult = variables.get(FIRST_CHECK) or {}
        self.final_check: ObserveResult = variables.get(FINAL_CHECK) or {}
        self.heartbeat_wait: ObserveResult = variables.get("__p2p_heartbeats") or {}
        self.rollback_preview: ConfigResult = self.first_check.get("rollback_preview") or {}
        self.pause: PauseResult = variables.get("p2p_pause_answer") or {}
        self.cleared_locks: TaskResult = variables.get("__p2p_locks_cleared") or {}
        self.evidence: ArchiveResult = variables.get("p2p_evidence_kept") or {}
        self.network_copies: FetchResult = variables.get(_FINAL_STEPS["networks_saved"]) or {}
        self.model_download: FetchResult = variables.get(_FINAL_STEPS["models_copied"]) or {}
        self.training_installed: TrainingResult = variables.get(_FINAL_STEPS["training_installed"]) or {}
        self.training_stopped: TrainingResult = variables.get(_FINAL_STEPS["training_stopped"]) or {}
        self.training_proved: TrainingResult = variables.get(_FINAL_STEPS["training_proved"]) or {}
        self.training_handed_over: TrainingResult = variables.get(_FINAL_STEPS["training_handed_over"]) or {}
        self.training_started: TrainingResult = variables.get(_FINAL_STEPS["training_started"]) or {}
        self.installation: InstallResult = variables.get(_FINAL_STEPS["installed"]) or {}
        self.wait: NodeWait = (variables.get("__p2p_awaited") or {}).get("wait") or NodeWait()
        self.final_steps: dict[StepName, TaskResult] = {
            step: variables.get(name) or {} for step, name in _FINAL_STEPS.items()
        }
        self.outcome = NodeOutcome.from_variable(variables.get(OUTCOME_VARIABLE))
        for result in (variables.get("__p2p_repair"), variables.get("__p2p_restart")):
            # The task has failed before its first step, so it could not return an outcome.
            if result and "returned" not in result:
                self.outcome.status, self.outcome.failure = OutcomeStatus.FAILED, result


def _continued(outcome: NodeOutcome, remaining: Remaining | None) -> NodeOutcome:
    """Return the outcome of a node on which a later run has worked."""
    if remaining and remaining["reason"] == "held":
        return outcome
    if remaining and remaining["reason"] == "jobs":
        skipped: RestartResult = {"left": True, "left_cause": remaining["detail"], "left_reason": remaining["detail"]}
        return dataclasses.replace(outcome, status=OutcomeStatus.SKIPPED, restart=skipped)
    status = OutcomeStatus.FAILED if remaining else OutcomeStatus.DONE
    return dataclasses.replace(outcome, status=status, restart={"changed": False, "touched": False})


class RunState:
    """What the tasks of a run have registered so far. A result is empty until its task has run."""

    def __init__(self, variables: _Variables, variables_of: t.Callable[[str], _Variables]) -> None:
        """Read the `variables` of a task's host, which include all results of tasks that run once for all hosts."""
        # A host's variables, unrendered. Ansible is slow to collect them, so that happens on demand, and only once.
        self.variables_of = functools.lru_cache(maxsize=None)(variables_of)
        self._variables = variables
        self._nodes: dict[str, NodeResults] = {}
        # Until the stage `begin` has built the request, this is a plain repair.
        self.request = Request.from_stored((variables.get("p2p_begun") or {}).get("request") or {})
        self.only_diagnoses, self.rolls_back = self.request.only_diagnoses, self.request.rolls_back
        self.recovers = self.request.traits.recovers
        self.is_check_mode = bool(variables.get("ansible_check_mode"))
        self.controller_lease: LeaseResult = variables.get("p2p_lease_taken") or {}
        self.voter_leases: list[LeaseResult] = self._loop_results("p2p_leases")
        self.voter_pauses: list[PauseResult] = self._loop_results("p2p_pauses")
        self.leases: HeldLeases = variables.get("p2p_lease") or {}
        self.hosts_edit: HostsFileResult = variables.get("p2p_hosts_edited") or {}
        # The edit of `preferred_leader` after a new leader's restart. It is empty if its task was skipped.
        leader_edit: HostsFileResult = variables.get("__p2p_leader_edited") or {}
        self.leader_edit = HostsFileResult() if leader_edit.get("skipped") else leader_edit
        self.controller_setup: SetupResult = variables.get("__p2p_controller_setup") or {}
        self.saving_schedule: SetupResult = variables.get("__p2p_saving_scheduled") or {}
        # The models that the run copies to the leader. It is empty if there are none.
        self.model_fetch = t.cast(ModelFetch, (variables.get("__p2p_model_turn") or {}).get("fetch") or {})
        self.network_sources: list[str] = (variables.get("__p2p_model_turn") or {}).get("networks") or []
        # For how long each node may copy its loops, or 0 without a limit.
        self.saving_seconds: int = (variables.get("__p2p_model_turn") or {}).get("saving_seconds") or 0
        # The work on declared trainings. It is empty until its turn.
        turn = variables.get("__p2p_training_turn") or {}
        self.trainings: TrainingWork = turn.get("work") or TrainingWork(stops={}, starts={})
        self.model_upload: FetchResult = variables.get("__p2p_models_uploaded") or {}
        self.limited_to: list[str] | None = variables.get(LIMITED_TO)
        self.mac_turn: MacTurn = variables.get("__p2p_mac_turn") or {}
        self.mac_restart: MacResult = variables.get("__p2p_mac_restarted") or {}
        self.mac_join: MacResult = variables.get("__p2p_mac_joined") or {}
        self.mac_confirmation: HealthResult = variables.get("__p2p_mac_confirmed") or {}
        # The newer hosts file that the Mac gets, in Base64.
        self.voters_hosts_file: str = (variables.get("__p2p_voters_hosts_file") or {}).get("content") or ""
        # The nodes that a task waits for after its first report, and the run that this one continues.
        self.awaited: list[str] = (variables.get("p2p_report_written") or {}).get("awaited") or []
        self.continues: str | None = variables.get(CONTINUES)
        # After the installations, the run makes a second pass. This is the ID of the first, which has a report too.
        self.first_pass: str | None = variables.get("__p2p_first_pass") or None
        # What the controller has done for a new cluster between the passes.
        self.founding: dict[StepName, TaskResult] = {
            "token_created": variables.get("__p2p_token_created") or {},
            "restarted": variables.get("__p2p_leader_started") or {},
        }
        # The failure or refusal that has ended the work early.
        self.stopped: TaskResult = variables.get("p2p_stopped") or {}
        self.health_wait: HealthResult = variables.get("p2p_waited") or {}
        # The evaluation of the final check.
        self.final_plan: RunPlan | None = variables.get("p2p_judged_again") or None
        self._follow_up: FollowUpChecks = variables.get("p2p_unheard") or {}
        # The report must still be written if the operator has overridden this variable.
        end = variables.get("p2p_end")
        self._expected_at_end: list[str] | None = end.get("expected") if isinstance(end, dict) else None
        # The run has finished its work, and checks the nodes again.
        self.is_verifying = self._expected_at_end is not None

    @classmethod
    def load(cls, task_vars: _Variables) -> RunState:
        """Return the state that a task finds in its variables."""

        def variables_of(name: str) -> _Variables:
            return t.cast(_Variables, task_vars["hostvars"].raw_get(name))

        return cls(task_vars, variables_of)

    def _loop_results(self, name: str) -> list[t.Any]:
        return list((self._variables.get(name) or {}).get("results") or ())

    def _required(self, name: str) -> t.Any:
        if name not in self._variables:
            raise AnsibleActionFail(
                "This run has not observed the cluster, so nothing is changed. Run the playbook from its beginning, "
                "without --start-at-task. Use --limit to select nodes."
            )
        return self._variables[name]

    @property
    def setup(self) -> RunSetup:
        """The result of the stage `begin`. Raises AnsibleActionFail if that stage was skipped."""
        return t.cast(RunSetup, self._required("p2p_begun"))

    @property
    def plan(self) -> RunPlan:
        """The run plan. Raises AnsibleActionFail if the cluster has not been evaluated."""
        return t.cast(RunPlan, self._required("p2p_judged"))

    @property
    def last_plan(self) -> RunPlan:
        """The newest evaluation. A preview skips the final check."""
        return self.final_plan if self.final_plan and "before" in self.final_plan else self.plan

    @property
    def has_cluster(self) -> bool:
        """Whether the run's first check has found a cluster."""
        return self.plan["before"].get("has_cluster", True)

    @property
    def only_restarts_macs(self) -> bool:
        """Whether the limit selects no managed node, so that the run checks all of them and changes none."""
        return self.limited_to is not None and set(self.limited_to).isdisjoint(self.setup["scope"])

    @property
    def lease_id(self) -> str:
        """The ID of this run's leases. Raises AnsibleActionFail if it has not tried to acquire any."""
        return t.cast(HeldLeases, self._required("p2p_lease"))["run_id"]

    @property
    def wave(self) -> Wave:
        """The current wave. Raises AnsibleActionFail if none has been chosen."""
        return t.cast(Wave, self._required("p2p_wave"))

    @property
    def confirmation(self) -> Confirmation:
        """The current check of the restarted nodes."""
        return t.cast(Confirmation, self._required("__p2p_confirmation"))

    def node(self, name: str) -> NodeResults:
        """Return the results of one node."""
        if name not in self._nodes:
            is_own_host = name == self._variables.get("inventory_hostname")
            self._nodes[name] = NodeResults(self._variables if is_own_host else self.variables_of(name))
        return self._nodes[name]

    @functools.cached_property
    def nodes(self) -> dict[str, NodeResults]:
        """The results of all nodes that the run may change."""
        return {name: self.node(name) for name in self.setup["scope"]}

    @functools.cached_property
    def outcomes(self) -> dict[str, NodeOutcome]:
        """The outcome of each node that the run works on."""
        outcomes = {
            name: self.node(name).outcome for name in (*self.plan["touched"], *self.plan.get("housekeeping", ()))
        }
        if not self.awaited:
            return outcomes
        # After hours, a process's exit no longer belongs to this run's restart.
        outcomes = {name: dataclasses.replace(outcome, process=None) for name, outcome in outcomes.items()}
        later = {name: why for name, why in self.later_results.items() if name in outcomes}
        return {**outcomes, **{name: _continued(outcomes[name], why) for name, why in later.items()}}

    @functools.cached_property
    def later_results(self) -> dict[str, Remaining | None]:
        """The nodes of the runs that a long wait has started, each with the reason why it remains."""
        waits = (self.node(name).wait for name in self.awaited)
        return max(waits, key=lambda wait: wait.get("later_runs", 0), default=NodeWait()).get("later_results", {})

    @property
    def wait_is_stopped(self) -> bool:
        """Whether a long wait has ended because of a failure or another run."""
        return any(self.node(name).wait.get("is_stopped") for name in self.awaited)

    @property
    def may_have_second_pass(self) -> bool:
        """Whether this is the first pass of a run that changes nodes, and that no other run has started."""
        return not (self.only_diagnoses or self.is_check_mode or self.first_pass or self.continues)

    def installations(self) -> dict[str, InstallResult]:
        """Return the result of each installation that has preceded this pass."""
        return {name: node.installation for name, node in self.nodes.items() if "folder" in node.installation}

    def outcome(self, name: str) -> NodeOutcome:
        """Return the outcome of a node. It is empty if the run does not work on that node."""
        return self.outcomes.get(name) or NodeOutcome()

    def checks(self, final: bool = False) -> dict[str, ObserveResult]:
        """Return each node's result of the first or the final check."""
        return {name: node.final_check if final else node.first_check for name, node in self.nodes.items()}

    @functools.cached_property
    def last_wave(self) -> Wave | None:
        """The last wave, or None. If the run was stopped, nodes whose restart had not begun are omitted."""
        last: Wave | None = self._variables.get("p2p_wave") or None
        if not (last and self.stopped):
            return last
        begun = [name for name in last["nodes"] if self.outcome(name).restart or self.outcome(name).failure]
        return {**last, "nodes": begun, "rolled": [*last["rolled"][:-1], begun]}

    def steps(self) -> list[Step]:
        """Return the steps that the report and the audit log show: those on the controller, then each node's."""
        others = [
            name for name, node in self.nodes.items() if any(step.get("changed") for step in node.final_steps.values())
        ]
        on_controller: dict[StepName, TaskResult] = {
            **self.founding,
            "hosts_edited": self.hosts_edit,
            "leader_edited": self.leader_edit,
            "settings_created": self.controller_setup,
            "scheduled": self.saving_schedule,
            "models_copied": self.model_upload,
        }
        steps = _changes.steps_of_tasks(_changes.CONTROLLER, on_controller)
        for name in dict.fromkeys([*self.outcomes, *others]):
            steps += [*self.node(name).outcome.steps, *_changes.steps_of_tasks(name, self.node(name).final_steps)]
        if self.mac_join:
            steps += _changes.steps_of_tasks(self.plan["mac_handover"]["name"], {"restarted": self.mac_join})
        steps += _changes.steps_of_tasks(self.mac_turn.get("name", ""), {"restarted": self.mac_restart})
        return list(filter(_changes.is_notable, steps))

    def steps_after_wait(self) -> list[Step]:
        """Return the steps of a task that have followed its long wait."""
        steps = _changes.steps_of_tasks(_changes.CONTROLLER, {"settings_created": self.controller_setup})
        if "name" in self.mac_turn and "mac_handover" not in self.plan:
            steps += _changes.steps_of_tasks(self.mac_turn["name"], {"restarted": self.mac_restart})
        return list(filter(_changes.is_notable, steps))

    def connected_before(self) -> list[str]:
        """Return the nodes that were connected when the run began. The list is empty until verification starts."""
        return list(self.plan["before"]["state"]["connected_ids"]) if self.is_verifying else []

    def has_vanished(self, name: str) -> bool:
        """Return whether SSH has failed at the node's first check, or is expected to. False outside of a run."""
        setup = self._variables.get("p2p_begun") or {}
        first_check = self.node(name).first_check if name in setup.get("scope", ()) else None
        return bool(first_check.get("unreachable")) if first_check else name in setup.get("vanished", ())

    def expected_nodes(self) -> list[str]:
        """Return the nodes whose heartbeats the run waits for.

        During verification, this excludes nodes that the run could not start, and nodes outside its limit that were
        already disconnected.
        """
        if self._expected_at_end is None:
            return list(self.setup["expected"])
        still_expected = {*self._expected_at_end, *set(self.connected_before()).difference(self.setup["scope"])}
        return [name for name in self.setup["expected"] if name in still_expected]

    # The result of a follow-up check belongs to an earlier check if the latest one had no reason for it.

    def heartbeat_wait(self) -> ObserveResult | None:
        """Return the result of waiting for heartbeats after the latest check, or None if the run did not wait."""
        wait = self._follow_up.get("watch")
        return (self.node(wait["asked"]).heartbeat_wait or None) if wait else None

    def outside_voters(self) -> list[ObserveResult]:
        """Return the results of querying the voters outside the limit over SSH."""
        return self._loop_results("p2p_voters_asked") if self._follow_up.get("voters") else []

    def outside_hosts_files(self) -> list[ObserveResult]:
        """Return the results of querying the voters outside the limit for their hosts files."""
        return self._loop_results("__p2p_voter_hosts_files") if self._follow_up.get("hosts_files") else []

    def others(self) -> dict[str, ObserveResult]:
        """Return the results of checking the nodes outside the limit of an update."""
        results = self._loop_results("__p2p_others") if self._follow_up.get("others") else []
        return {result["item"]: result for result in results}

    def leader_check(self) -> StabilityResult | None:
        """Return the result of `cluster_health` if the latest check left the leader in doubt and it has succeeded."""
        in_doubt = self._follow_up.get("open") and (self._variables.get("__p2p_leadership_check") or {}).get("in_doubt")
        result: HealthResult = self._variables.get("__p2p_leaders_again") or {}
        if not in_doubt or result.get("failed") or not result.get("nodes"):
            return None
        return t.cast(StabilityResult, _text.sanitize(result))
