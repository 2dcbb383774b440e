# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds what is wrong in the cluster, from its hosts file, its plan and what the nodes report. Pure.

Each file beside this one has the findings of one topic, such as `_seeds` or `_voters`. `_work` has what follows from
them.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.view import State
from .._base import _providers
from .._base._changes import Failure
from .._base._settings import Settings
from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from .._hosts_file._shapes import Cluster
from .._observation import _proof, _status
from .._observation._facts import Observations, answers, is_field
from .._plan import _voter_change
from .._plan._shapes import ClusterPlan
from . import (
    _files,
    _gone,
    _gpus,
    _healers,
    _leader,
    _left_alone,
    _locks,
    _machine,
    _members,
    _overlay,
    _protection,
    _relays,
    _rivals,
    _seeds,
    _start,
    _state,
    _unreachable,
    _voters,
    _work,
)
from ._shapes import Context, Diagnosis, NodeDiagnosis


def diagnose(
    cluster: Cluster, plan: ClusterPlan, observations: Observations, settings: Settings, context: Context
) -> Diagnosis:
    """Return the findings about a cluster, and the work that follows from them."""
    return _Diagnosis(cluster, plan, observations, settings, context).result()


class _Diagnosis:
    def __init__(
        self, cluster: Cluster, plan: ClusterPlan, observations: Observations, settings: Settings, context: Context
    ) -> None:
        self.cluster, self.plan, self.settings, self.context = cluster, plan, settings, context
        self.members = sorted(name for name, host in cluster["hosts"].items() if host["belongs"])
        self.member_set = frozenset(self.members)
        self.maintenance, self.bare, self.left_alone = context.maintenance, context.bare, context.left_alone
        # An entry for the machine of another node is no node.
        no_nodes = {name for name in self.left_alone if name not in observations}
        self.untouched = {*self.maintenance, *self.bare, *no_nodes}
        self.targets = context.targets
        self.ways_out = {name: failure.command for name, failure in context.unreachable.items()}
        unobserved = {name: ("UNREACHABLE", failure) for name, failure in context.unreachable.items()}
        unobserved.update({name: ("OBSERVATION_INVALID", Failure(why)) for name, why in context.invalid.items()})
        # {node: the code of its finding, and the reason}
        self.unobserved = {name: item for name, item in unobserved.items() if name in self.member_set}
        self.observed = {
            name: item for name, item in observations.items() if name in self.member_set and name not in self.unobserved
        }
        self.working = {name: item for name, item in self.observed.items() if name not in self.untouched}
        self._judge_state()

    def _judge_state(self) -> None:
        """Sets the views of all nodes, the voters in force, and the state of the cluster."""
        views = {name: view for name, view in self.context.views.items() if name in self.member_set}
        views.update({name: item["view"] for name, item in self.observed.items()})
        # A node that SSH does not reach takes part if others see its heartbeat, but it is no proven voter.
        views = {**dict.fromkeys(self.unobserved), **views}
        self.voters = _voter_change.current_voters(views, self.cluster["voters"])
        # Other nodes may still have a recent heartbeat of a process that has ended.
        stopped = {name for name, item in self.observed.items() if _proof.is_down(item)}
        lost = sorted({*self.context.invalid, *stopped})
        self.views, state = _state.views_and_state(views, self.context.leaders, self.members, self.voters, lost)
        self.state = _without_expecting(state, self.untouched)
        self.statuses = _status.of_nodes(state, self.observed, self.views)
        self.disconnected = _proof.disconnected(state)
        # A voter that is not a member cannot vote, whether or not anything was heard from it.
        self.statuses.update((name, "failed") for name in self.voters if name not in self.member_set)
        self.spare_voters = _status.spare_voters(state, self.voters, self.statuses, self.views)
        self.quorum_status = _status.of_quorum(state, self.spare_voters)

    def result(self) -> Diagnosis:
        scope = None if self.context.scope is None else set(self.context.scope)
        findings = _work.without_futile_repairs(self._findings())
        waiting = _work.waiting_nodes(findings, self.state, self.observed, self.targets)
        findings = self._for_people(_work.without_waiting(findings, waiting, self.observed, self.targets))
        codes: dict[str, list[str]] = {name: [] for name in self.members}
        for item in findings:
            if item["node"] in codes and item["code"] not in codes[item["node"]]:
                codes[item["node"]].append(item["code"])

        plans = self.plan["nodes"].items()
        without_seeds = {name: str(plan["seeds_refused"]) for name, plan in plans if plan["seeds_refused"]}
        left = {*self.untouched, *self.left_alone}
        nodes = [name for name in self.members if name not in left and (scope is None or name in scope)]
        work = _work.work(
            findings,
            codes,
            self.observed,
            {name for name in nodes if name not in without_seeds},
            self.targets,
            self.settings["p2p_join_grace"],
            waiting,
        )
        # With --limit, voters outside the scope may be the reason that there is no leader, or no voter to spare.
        voters = {name for name in self.cluster["voters"] if _providers.managed(self.cluster["hosts"].get(name))}
        all_voters = voters <= set(scope or self.members)
        # Nodes that could not be started, or were left to their jobs, are reported. The run only fails for them if it
        # was for no others.
        left = {*self._not_started(), *self.context.busy}
        aim = [name for name in nodes if name not in left] or nodes
        problems = list(self.context.refused)
        unmet = _work.problems(findings, self.state, aim, without_seeds, all_voters, self.statuses, self.quorum_status)
        problems += unmet
        findings = _work.with_problems(findings, unmet)
        serious = any(item["severity"] in ("critical", "high") for item in findings)
        return {
            "findings": findings,
            "state": self.state,
            "quorum_status": self.quorum_status,
            "work": work,
            "problems": problems,
            "healthy": not problems and not serious,
            "nodes": {name: self._node(name, codes[name]) for name in self.members},
        }

    def _node(self, name: str, codes: list[str]) -> NodeDiagnosis:
        state = self.state["nodes"][name]
        node: NodeDiagnosis = {"connected": bool(state["connected"]), "status": self.statuses[name], "findings": codes}
        if state["answers"] and state["role"] == "leader":
            node["acts_as_leader"] = True
        if name in self.observed:
            node["failed_probes"] = _status.failed_probes(self.observed[name])
        if name in self.observed and self.observed[name]["service"]["keeps_jobs"]:
            node["keeps_jobs"] = True
        protected = _protection.is_protected(self.working[name]) if name in self.working else None
        if protected is not None:
            node["protected"] = protected
        gpus = _gpus.count(self.working[name], self.cluster["hosts"][name]) if name in self.working else None
        if gpus:
            node["gpus"] = gpus
        return node

    def _not_started(self) -> dict[str, str]:
        """The nodes that the run could not start, and why."""
        return {
            name: why
            for name, why in self.context.not_started.items()
            if name in self.member_set and not self.state["nodes"][name]["connected"]
        }

    def _findings(self) -> list[Finding]:
        """The findings about all nodes and the cluster."""
        cluster, plan, context, state, observed = self.cluster, self.plan, self.context, self.state, self.observed
        findings = [
            _unreachable.find(name, code, failure, state) for name, (code, failure) in sorted(self.unobserved.items())
        ]
        for name in sorted(observed):
            findings += self._findings_of_node(name)
        findings += [
            _findings.make("NOT_STARTED", name, [why], first=_machine.log_command(observed.get(name)))
            for name, why in sorted(self._not_started().items())
        ]
        busy = sorted(context.busy.items())
        findings += [_findings.make("BUSY", name, [why]) for name, why in busy if name in self.member_set]
        # If no node can be observed, the controller is probably cut off.
        findings += _gone.find(context.lost_long, self.unobserved, state, cluster) if observed else []
        findings += [item.copy() for item in cluster["findings"] if not _relays.is_refuted(item, plan, cluster)]
        findings += context.older_hosts_file or _files.spreading_hosts_file(self.working, cluster)
        if len(self.working) > 1:
            findings += _members.tokens(self.working, context.token_given)
            findings += _members.revisions(self.working)
        findings += _healers.find(self.working, cluster) + _relays.nat(plan, cluster)
        findings += _overlay.missing_addresses(plan)
        findings += _protection.single_leader(observed, cluster, state["leader"] if state["leader_agreed"] else None)
        findings += _members.unlisted(observed, cluster)
        findings += _leader.unknown(observed, cluster)
        findings += _seeds.in_plan(plan) + _relays.shortage(plan)
        starting = {item["node"] for item in findings if item.get("starting")}
        unknown = {name for name, status in self.statuses.items() if status == "unknown"}
        risk = _voters.majority(
            state, self.voters, cluster, observed, self.bare, self.ways_out, starting, unknown, self.spare_voters
        )
        findings += [_voters.beyond_limit(item, self._voters_beyond_limit()) for item in risk]

        waiting = _work.waiting_nodes(findings, state, observed, self.targets)
        nodes_by_code: dict[str, set[str]] = {}
        for item in findings:
            if item["node"] and (item["code"] not in _work.FILES or item["node"] not in waiting):
                nodes_by_code.setdefault(item["code"], set()).add(item["node"])
        findings += _leader.disagreement(state, self.views, cluster, plan, observed, nodes_by_code)
        if self._only_leader_is_unverified():
            findings = [item for item in findings if item["code"] != "LEADER_DISAGREEMENT"]
        findings = _voters.with_replacements(findings, cluster, state, self.working, bool(observed))
        allowed = {
            "RIVAL_MANAGER": context.disable_rivals,
            "LEADER_FORCED": context.reset_leader or not state["leader_agreed"],
        }
        return [item if allowed.get(item["code"], True) else _findings.without_repair(item) for item in findings]

    def _only_leader_is_unverified(self) -> bool:
        """Return whether all nodes name the same managed leader, and only its own confirmation is missing."""
        leader = self.state["leader"] or ""
        unverified = self.statuses.get(leader) == "unknown" and _providers.managed(self.cluster["hosts"].get(leader))
        return unverified and self.state["leaders_seen"] == [leader]

    def _voters_beyond_limit(self) -> list[str]:
        """The voters that may only be down, and that a run without --limit repairs."""
        known = {*self.state["quorum"]["alive_ids"], *(self.context.scope or self.members)}
        return [
            name for name in self.voters if name not in known and _providers.managed(self.cluster["hosts"].get(name))
        ]

    def _findings_of_node(self, name: str) -> list[Finding]:
        cluster, plan, observation = self.cluster, self.plan, self.observed[name]
        host, planned = cluster["hosts"][name], plan["nodes"][name]
        connected, target = self.state["nodes"][name]["connected"], self.targets.get(name)
        keeps_hosts_file = is_field(observation) or self.context.older_hosts_file
        if connected and target and keeps_hosts_file and not target["asked"]:
            # RingRift's software copies the hosts file from node to node.
            files = {path: sha for path, sha in target["files"].items() if not path.endswith(_files.HOSTS_FILE)}
            target = {**target, "files": files}
        drift = _files.drift(name, observation, target)
        seeds_and_relays = [*_seeds.find(name, observation, planned), *_relays.find(name, observation, planned)]
        if connected and target:
            # A connected node does not restart only for better seeds or relays.
            seeds_and_relays = [_work.later(item) if item["repairable"] else item for item in seeds_and_relays]
        out = not answers(observation) and self.statuses[name] == "failed"
        found = [
            *_start.find(name, observation, self.settings["p2p_join_grace"], out, connected),
            *_members.unheard(name, observation, connected, name in self.disconnected, self.settings["p2p_join_grace"]),
            *_locks.find(name, observation),
            *_start.conflicts(name, observation),
            *_rivals.find(name, observation),
            *_members.identity(name, observation),
            *seeds_and_relays,
            *_leader.coordinator(name, observation, host, plan, cluster),
            *_voters.other_list(name, observation, cluster),
            *_voters.not_voting(name, observation, cluster),
            *_leader.forced(name, observation, host, plan, cluster),
            *drift,
            *_machine.resources(name, observation, self.settings),
            *_machine.imports(name, observation),
            *_machine.engines(name, observation, cluster["protocols"]),
            *_overlay.find(name, observation, host, connected),
            *_gpus.find(name, observation, host),
            *_protection.find(name, observation, connected),
        ]
        unfiltered = self.context.unfiltered.get(name)
        if unfiltered:
            load = _catalogue.on_node(unfiltered.command) if unfiltered.command else None
            found.append(_findings.make("FIREWALL_MISSING", name, [unfiltered.reason], first=load))
        return found

    def _for_people(self, findings: t.Sequence[Finding]) -> list[Finding]:
        """The findings in their order, with one for a pause, and only one for each node that runs leave alone."""
        failures = {name: failure for name, (_code, failure) in self.unobserved.items()}
        offline = _unreachable.controller_offline(failures, [self.cluster["hosts"][name] for name in self.members])
        if offline:
            # What follows from silence would only mislead.
            return _findings.order([*offline, *(item.copy() for item in self.cluster["findings"])])
        skipped = {*self.bare, *self.left_alone}
        found = [item for item in findings if item["node"] not in skipped]
        found += self.left_alone.values()
        found += [_left_alone.no_orchestrator(name, path, name in self.voters) for name, path in self.bare.items()]
        if self.context.paused:
            found.append(_findings.make("PAUSED", None, self.context.paused))
        dead = set(self.cluster["voters"]) - set(self.state["quorum"]["alive_ids"])
        return _findings.order(_left_alone.with_maintenance(found, self.maintenance, dead))


def _without_expecting(state: State, untouched: t.Container[str]) -> State:
    """The state with these nodes not counted as expected.

    The majority still counts all voters, and `nodes` has all nodes.
    """
    connected = [name for name in state["connected_ids"] if name not in untouched]
    missing = [name for name in state["missing"] if name not in untouched]
    return {
        **state,
        "expected": len(connected) + len(missing),
        "connected": len(connected),
        "connected_ids": connected,
        "missing": missing,
    }
