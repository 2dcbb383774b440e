# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Diagnose the cluster from its hosts file, its plan and the observations of its nodes.

Each file in this folder has the findings for one topic, such as `_seeds` or `_voters`. `_repairs` derives the work from
them. All functions are pure.
"""

from __future__ import annotations

import typing as t

from .._base import _providers
from .._base._changes import TaskFailure
from .._base._settings import Settings
from .._findings import _catalogue, _findings
from .._findings._catalogue import Code, Trait
from .._findings._findings import Finding
from .._hosts_file._types import Cluster
from .._observation import _failure_detector, _status
from .._observation._facts import Observations, is_upstream, process_age, responds
from .._plan import _voter_change
from .._plan._types import ClusterPlan
from . import (
    _activity,
    _cluster_state,
    _config_drift,
    _crashes,
    _failed_probes,
    _gone_machines,
    _gpu_use,
    _gpus,
    _lasting_errors,
    _leader,
    _leader_condition,
    _leader_log,
    _leader_revision,
    _locks,
    _machine,
    _membership,
    _misjudged_cluster,
    _protection,
    _queue,
    _recurring_errors,
    _refusals,
    _relays,
    _remote_healers,
    _repairs,
    _seeds,
    _service_health,
    _skipped_nodes,
    _stalls,
    _tailscale,
    _tokens,
    _unmanaged_leader,
    _unreachable,
    _vitals,
    _voters,
    _watchdogs,
    _work,
)
from ._types import Diagnosis, DiagnosisContext, NodeDiagnosis


def diagnose(
    cluster: Cluster, plan: ClusterPlan, observations: Observations, settings: Settings, context: DiagnosisContext
) -> Diagnosis:
    """Return the findings about a cluster, and the work that follows from them."""
    return _Diagnosis(cluster, plan, observations, settings, context).result()


class _Diagnosis:
    def __init__(
        self,
        cluster: Cluster,
        plan: ClusterPlan,
        observations: Observations,
        settings: Settings,
        context: DiagnosisContext,
    ) -> None:
        self.cluster, self.plan, self.settings, self.context = cluster, plan, settings, context
        self.members = sorted(name for name, host in cluster["hosts"].items() if host["belongs"])
        self.member_set = frozenset(self.members)
        self.maintenance, self.not_installed, self.skipped = context.maintenance, context.bare, context.left_alone
        # An entry that points to another node's machine is not a node.
        duplicates = {name for name in self.skipped if name not in observations}
        self.not_expected = {*self.maintenance, *self.not_installed, *duplicates}
        self.targets = context.targets
        self.host_key_commands = {name: failure.command for name, failure in context.unreachable.items()}
        # {node: the code of its finding, and the reason}
        self.unobserved: dict[str, tuple[Code, TaskFailure]] = {}
        for name in self.members:
            if name in context.invalid:
                self.unobserved[name] = ("OBSERVATION_INVALID", TaskFailure(context.invalid[name]))
            elif name in context.unreachable:
                self.unobserved[name] = ("UNREACHABLE", context.unreachable[name])
        self.observed = {
            name: observation
            for name, observation in observations.items()
            if name in self.member_set and name not in self.unobserved
        }
        self.active = {
            name: observation for name, observation in self.observed.items() if name not in self.not_expected
        }
        self._evaluate_state()
        self.leader = self.state["leader"] or cluster["preferred_leader"]
        self.checked_leader = _leader_condition.checked_leader(self.leader, cluster, self.state)
        report = _leader_condition.report_of(self.checked_leader, self.observed)
        self.leader_log = _leader_log.summarize(context.local_logs, self.checked_leader, report)

    def _evaluate_state(self) -> None:
        """Compute the views of all nodes, the active voters, and the state of the cluster."""
        views = {name: view for name, view in self.context.views.items() if name in self.member_set}
        views.update({name: observation["view"] for name, observation in self.observed.items()})
        # A node that SSH can't reach is connected if others receive its heartbeats, but it is not a proven voter.
        views = {**dict.fromkeys(self.unobserved), **views}
        self.voters = _voter_change.current_voters(views, self.cluster["voters"])
        # Other nodes may still have a recent heartbeat from a process that has exited.
        stopped = {name for name, observation in self.observed.items() if _failure_detector.is_down(observation)}
        lost = sorted({*self.context.invalid, *stopped})
        self.views, state = _cluster_state.views_and_state(views, self.context.leaders, self.members, self.voters, lost)
        self.state = _cluster_state.without_skipped(state, self.not_expected)
        self.statuses = _status.node_statuses(state, self.observed, self.views)
        self.disconnected = _failure_detector.disconnected_nodes(state)
        # A voter that is not a member cannot vote, whether or not its heartbeats arrive.
        self.statuses.update((name, "failed") for name in self.voters if name not in self.member_set)
        self.spare_voters = _status.spare_voters(state, self.voters, self.statuses, self.views)
        self.quorum_status = _status.quorum_status(state, self.spare_voters)

    def result(self) -> Diagnosis:
        scope = None if self.context.scope is None else set(self.context.scope)
        # A voter that names no leader must not hide the queue of the only one that the others name.
        named = self.state["leaders_seen"]
        queue = _queue.leaders_queue(self.state["leader"] or (named[0] if len(named) == 1 else None), self.observed)
        earlier = self._complete_observations(queue)
        standstill, activity = self._standstill(queue, earlier)
        findings = _failed_probes.without_blind_repairs(self._all_findings(), self.observed, self.voters)
        findings = _repairs.without_futile_repairs(findings + standstill)
        deferred = _repairs.deferred_nodes(findings, self.state, self.observed, self.targets)
        findings = self._for_output(_repairs.defer_drift(findings, deferred, self.observed, self.targets))
        codes: dict[str, list[Code]] = {name: [] for name in self.members}
        for finding in findings:
            if finding["node"] in codes and finding["code"] not in codes[finding["node"]]:
                codes[finding["node"]].append(finding["code"])

        plans = self.plan["nodes"].items()
        without_seeds = {name: str(plan["seeds_refused"]) for name, plan in plans if plan["seeds_refused"]}
        excluded = {*self.not_expected, *self.skipped}
        nodes = [name for name in self.members if name not in excluded and (scope is None or name in scope)]
        work = _repairs.required_work(
            findings,
            codes,
            self.observed,
            {name for name in nodes if name not in without_seeds},
            self.targets,
            self.settings["p2p_join_grace"],
            deferred,
        )
        # With --limit, voters outside the scope may be the reason that there is no leader, or no voter to spare.
        voters = {name for name in self.cluster["voters"] if _providers.is_managed(self.cluster["hosts"].get(name))}
        all_voters = voters <= set(scope or self.members)
        # Nodes that could not be started, or were skipped for their jobs, are reported. They only fail the run if it
        # has no other nodes.
        excused = {*self._not_started(), *self.context.busy}
        required = [name for name in nodes if name not in excused] or nodes
        problems = list(self.context.refused)
        unresolved = _repairs.remaining_problems(
            findings, self.state, required, without_seeds, all_voters, self.statuses, self.quorum_status
        )
        problems += unresolved
        findings = _repairs.with_problems(findings, unresolved)
        serious = any(finding["severity"] in _catalogue.SEVERE for finding in findings)
        return {
            "findings": findings,
            "state": self.state,
            "quorum_status": self.quorum_status,
            "work": work,
            "problems": problems,
            "healthy": not problems and not serious,
            "nodes": {name: self._node(name, codes[name]) for name in self.members},
            "activity": activity,
            "has_queue": queue is not None,
        }

    def _complete_observations(self, queue: _queue.LeadersQueue | None) -> _activity.Activity:
        """Add what only the queue or earlier checks know. Return the earlier activity, with this check's errors."""
        earlier, hosts = self.context.activity or _activity.empty(), self.cluster["hosts"]
        observed = _gpu_use.completed(self.observed, queue, earlier["import_errors"])
        leader, log = self.checked_leader, self.leader_log
        self.observed, process_errors = _lasting_errors.updated(
            observed, leader, earlier["process_errors"], hosts, log.errors
        )
        self.leader_log = log._replace(
            errors=_lasting_errors.with_given_up(log.errors, process_errors.get(leader or ""))
        )
        self.active = {name: self.observed[name] for name in self.active}
        import_errors = _gpu_use.import_errors(self.observed, earlier["import_errors"], hosts)
        return {**earlier, "import_errors": import_errors, "process_errors": process_errors}

    def _standstill(
        self, queue: _queue.LeadersQueue | None, earlier: _activity.Activity
    ) -> tuple[list[Finding], _activity.Activity]:
        """Return the findings about work and the leader's condition, and the activity for the next check."""
        cluster, observed, settings = self.cluster, self.observed, self.settings
        connected = {name: item for name, item in self.active.items() if self.state["nodes"][name]["connected"]}
        leader, log = self.leader, self._log_of_named_leader()
        findings, activity = _work.find(
            cluster, connected, queue, earlier, settings["p2p_idle_limit"], self.plan["nat"], log
        )
        findings = [_refusals.with_reasons(finding, log.refusals) for finding in findings]
        condition, activity = self._leaders_condition(activity)
        findings += condition
        if not _work.is_cluster_halted(cluster, connected, leader):
            report = _leader_condition.report_of(leader, observed)
            findings += _queue.unreadable_queue(leader, report, queue)
            findings += _leader_condition.out_of_reach(leader, cluster, observed)
            if leader and report and leader == self.state["leader"]:
                findings += _misjudged_cluster.find_on_leader(leader, report, self.state["quorum"]["ok"])
        return findings, activity

    def _leaders_condition(self, activity: _activity.Activity) -> tuple[list[Finding], _activity.Activity]:
        """Return the findings about an unmanaged leader, and the activity with this check's time and delay."""
        cluster, observed, settings = self.cluster, self.observed, self.settings
        leader, log = self.checked_leader, self.leader_log
        report = _leader_condition.report_of(leader, observed)
        delay = _stalls.leaders_delay(leader, report, observed)
        delays = _stalls.with_delay(activity["leaders_delays"], delay)
        check_times = _stalls.with_this_check(activity["check_times"], observed)
        lost_time = (
            _stalls.between_checks(delays) if delay else None,
            _stalls.logged_by_leader(log, check_times, settings),
        )
        findings = _stalls.find_on_leader(leader, cluster, observed, settings, list(filter(None, lost_time)))
        findings += _leader_condition.find(leader, cluster, report, settings, log, activity["leaders_list"])
        return findings, {**activity, "leaders_delays": delays, "check_times": check_times}

    def _log_of_named_leader(self) -> _leader_log.LeaderLog:
        """Return the log of the leader that the voters name. That of another leader says nothing about their work."""
        return self.leader_log if self.checked_leader == self.leader else _leader_log.LeaderLog()

    def _node(self, name: str, codes: list[Code]) -> NodeDiagnosis:
        state = self.state["nodes"][name]
        node: NodeDiagnosis = {"connected": bool(state["connected"]), "status": self.statuses[name], "findings": codes}
        if state["answers"] and state["role"] == "leader":
            node["acts_as_leader"] = True
        if state["answers"] and name not in self.observed:
            node["responds"] = True
        if name in self.voters:
            node["voter"] = True
        if name in self.observed:
            node["vitals"] = _vitals.of(self.observed[name])
            node["failed_probes"] = _status.failed_probes(self.observed[name])
            for key in ("under_keeper", "keeps_jobs"):
                if self.observed[name]["service"][key]:
                    node[key] = True
        if name in self.observed and self.observed[name]["orchestrator"]["kind"] == "embedded":
            node["embedded"] = True
        protected = _protection.is_protected(self.active[name]) if name in self.active else None
        if protected is not None:
            node["protected"] = protected and not self.active[name]["maintenance"]
        gpus = _gpus.count(self.active[name], self.cluster["hosts"][name]) if name in self.active else None
        if gpus:
            node["gpus"] = gpus
        return node

    def _not_started(self) -> dict[str, str]:
        """Return the nodes that the run could not start, with the reasons."""
        return {
            name: reason
            for name, reason in self.context.not_started.items()
            if name in self.member_set and not self.state["nodes"][name]["connected"]
        }

    def _all_findings(self) -> list[Finding]:
        """Return the findings about all nodes and the cluster."""
        cluster, plan, context, state, observed = self.cluster, self.plan, self.context, self.state, self.observed
        findings = [
            _unreachable.find(name, code, failure, state) for name, (code, failure) in sorted(self.unobserved.items())
        ]
        for name in sorted(observed):
            findings += self._node_findings(name)
        findings += [
            _findings.make("NOT_STARTED", name, [reason], first=_machine.log_command(observed.get(name)))
            for name, reason in sorted(self._not_started().items())
        ]
        busy = sorted(context.busy.items())
        findings += [_findings.make("BUSY", name, [reason]) for name, reason in busy if name in self.member_set]
        # If no node can be observed, the controller is probably cut off.
        findings += _gone_machines.find(context.lost_long, self.unobserved, state, cluster) if observed else []
        findings += [
            finding.copy() for finding in cluster["findings"] if not _relays.is_refuted(finding, plan, cluster)
        ]
        spreading = _config_drift.spreading_hosts_file(self.active, cluster, context.saved_digest)
        findings += context.older_hosts_file or spreading
        findings += _tokens.find(self.active, cluster, self.not_expected, context.token_given)
        if len(self.active) > 1:
            findings += _membership.check_revisions(self.active)
        leader = self.leader
        findings += _leader_revision.find(leader, cluster, observed, self.active, self.targets)
        findings += _remote_healers.find(self.active, cluster, leader) + _relays.check_nat(plan, cluster)
        findings += _relays.check_voter_ports(plan, cluster, self.active)
        findings += _tailscale.missing_addresses(plan)
        findings += _protection.single_leader(observed, cluster, state["leader"] if state["leader_agreed"] else None)
        findings += _membership.check_unlisted(observed, cluster)
        findings += _leader.check_preferred_leader(observed, cluster)
        missing = [cluster["hosts"][name] for name in state["missing"] if name in cluster["hosts"]]
        findings += _seeds.check_plan(plan, missing) + _relays.check_shortage(plan)
        starting = {finding["node"] for finding in findings if finding.get("starting")}
        unknown = {name for name, status in self.statuses.items() if status == "unknown"}
        quorum_findings = _voters.check_quorum(
            state,
            self.voters,
            cluster,
            observed,
            self.not_installed,
            self.host_key_commands,
            starting,
            unknown,
            self.spare_voters,
            self.maintenance,
        )
        findings += [_voters.with_limit_remedy(finding, self._voters_beyond_limit()) for finding in quorum_findings]

        deferred = _repairs.deferred_nodes(findings, state, observed, self.targets)
        nodes_by_code: dict[Code, set[str]] = {}
        for finding in findings:
            if finding["node"] and (finding["code"] not in Trait.DRIFT.codes or finding["node"] not in deferred):
                nodes_by_code.setdefault(finding["code"], set()).add(finding["node"])
        outside_limit = set(self.members).difference(self.context.scope or self.members, self.context.maintenance)
        findings += _leader.check_agreement(state, self.views, cluster, plan, observed, nodes_by_code, outside_limit)
        findings = [_unmanaged_leader.with_log(finding, self.checked_leader, self.leader_log) for finding in findings]
        if self._only_leader_is_unverified():
            findings = [finding for finding in findings if finding["code"] != "LEADER_DISAGREEMENT"]
        findings = _voters.with_replacements(findings, cluster, state, self.active, bool(observed))
        allowed: dict[Code, bool] = {
            "RIVAL_MANAGER": context.disable_rivals,
            "LEADER_FORCED": context.reset_leader or not state["leader_agreed"],
        }
        return [
            finding if allowed.get(finding["code"], True) else _findings.without_repair(finding) for finding in findings
        ]

    def _only_leader_is_unverified(self) -> bool:
        """Return whether all nodes report the same managed leader, and only its own confirmation is missing."""
        leader = self.state["leader"] or ""
        unverified = self.statuses.get(leader) == "unknown" and _providers.is_managed(self.cluster["hosts"].get(leader))
        return unverified and self.state["leaders_seen"] == [leader]

    def _voters_beyond_limit(self) -> list[str]:
        """Return the voters outside the limit that may merely be stopped, which a run without --limit repairs."""
        accounted_for = {*self.state["quorum"]["alive_ids"], *(self.context.scope or self.members)}
        return [
            name
            for name in self.voters
            if name not in accounted_for and _providers.is_managed(self.cluster["hosts"].get(name))
        ]

    def _node_findings(self, name: str) -> list[Finding]:
        cluster, plan, observation = self.cluster, self.plan, self.observed[name]
        host, planned = cluster["hosts"][name], plan["nodes"][name]
        connected, target = self.state["nodes"][name]["connected"], self.targets.get(name)
        keeps_hosts_file = is_upstream(observation) or self.context.older_hosts_file
        if connected and target and keeps_hosts_file and not target["asked"]:
            # RingRift's software copies the hosts file from node to node.
            files = {
                path: sha for path, sha in target["files"].items() if not path.endswith(_config_drift.HOSTS_FILE_SUFFIX)
            }
            target = {**target, "files": files}
        drift = _config_drift.drift(name, observation, target)
        seeds_and_relays = _seeds.find(name, observation, planned, connected) + _relays.find(name, observation, planned)
        if connected and target:
            # A connected node does not restart only for better seeds or relays.
            seeds_and_relays = [
                _repairs.defer(finding) if finding["repairable"] else finding for finding in seeds_and_relays
            ]
        has_failed = not responds(observation) and self.statuses[name] == "failed"
        findings = [
            *_service_health.find(name, observation, self.settings["p2p_join_grace"], has_failed, connected),
            *_membership.check_heartbeats(
                name, observation, connected, name in self.disconnected, self.settings["p2p_join_grace"]
            ),
            *_failed_probes.find(name, observation),
            *_locks.find(name, observation),
            *_service_health.check_conflicts(name, observation),
            *_watchdogs.find(name, observation),
            *_membership.check_node_id(name, observation),
            *seeds_and_relays,
            *_relays.check_advertised(name, observation, host),
            *_leader.check_coordinator(name, observation, host, plan, cluster),
            *_voters.check_voter_list(name, observation, cluster, is_current=bool(target) and not drift),
            *_voters.check_voting(name, observation, cluster),
            *_leader.check_forced_leader(name, observation, host, plan, cluster),
            *drift,
            *_machine.check_resources(name, observation, self.settings),
            *_crashes.find(name, observation),
            *_stalls.find(
                name, observation, self.settings, (self.context.activity or _activity.empty())["check_times"]
            ),
            *_machine.check_imports(name, observation),
            *_machine.check_engines(name, observation, cluster["protocols"]),
            *_tailscale.find(name, observation, host, connected),
            *_gpus.find(name, observation, host),
            *_protection.find(name, observation, connected, name in self.context.protected_by_restart),
        ]
        if name not in self.maintenance:
            findings += _protection.leftover_maintenance(name, observation)
        # The errors of a process that is still joining must not cost it its grace period.
        if connected or (process_age(observation) or 0.0) >= self.settings["p2p_join_grace"]:
            findings += _recurring_errors.find(name, observation, name in self.disconnected)
        missing_firewall = self.context.unfiltered.get(name)
        if missing_firewall:
            command = _catalogue.node_command(missing_firewall.command) if missing_firewall.command else None
            findings.append(_findings.make("FIREWALL_MISSING", name, [missing_firewall.reason], first=command))
        return findings

    def _for_output(self, findings: t.Sequence[Finding]) -> list[Finding]:
        """Return the sorted findings, with one added for a pause, and only one for each node that runs skip."""
        failures = {name: failure for name, (_code, failure) in self.unobserved.items()}
        offline = _unreachable.controller_offline(failures, [self.cluster["hosts"][name] for name in self.members])
        if offline:
            # Findings that only follow from the missing responses would be misleading.
            return _findings.sort_findings([*offline, *(finding.copy() for finding in self.cluster["findings"])])
        skipped = {*self.not_installed, *self.skipped}
        reported = [finding for finding in findings if finding["node"] not in skipped]
        reported += self.skipped.values()
        reported += [
            _skipped_nodes.no_orchestrator(name, path, name in self.voters) for name, path in self.not_installed.items()
        ]
        if self.context.paused:
            reported.append(_findings.make("PAUSED", None, self.context.paused))
        missing_voters = set(self.cluster["voters"]) - set(self.state["quorum"]["alive_ids"])
        return _findings.sort_findings(
            _skipped_nodes.with_maintenance(reported, self.maintenance, missing_voters, self.observed)
        )
