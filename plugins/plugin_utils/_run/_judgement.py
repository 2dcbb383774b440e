# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The judgement of the cluster, once for all nodes: what was found, and what a run does about it. Pure.

`_Judgement.judge` lists the steps. `_shapes.Judgement` describes the result, which the later stages go by.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster import view as _cluster_view
from ...module_utils._cluster.view import ReachedState, View
from ...module_utils._observation.shapes import Offered
from .._base import _changes, _providers
from .._base._changes import Failure
from .._base._host import Host, HostSummary
from .._base._results import ConfigResult, ObserveResult
from .._base._settings import Settings
from .._diagnosis import _diagnosis, _files, _gone, _left_alone, _state, _voters
from .._diagnosis._shapes import Context, Diagnosis, Target, no_work, summarize
from .._hosts_file import _file_findings, _gpu_roles, _hosts_edit, _spelling
from .._hosts_file._hosts_edit import Edits
from .._node_files import _cluster_secrets, _firewall
from .._observation import _facts, _proof, _status
from .._plan import _plan, _raft, _succession, _voter_change, _wave_order
from .._plan._shapes import ClusterPlan
from .._report._run_shapes import (
    ClusterPart,
    FilePart,
    Judgement,
    LeaderPart,
    NodeWork,
    OptionalPart,
    VotersPart,
    WorkPart,
)
from .._report._shapes import Plan
from . import _early_start, _failover, _inputs, _node_work, _outlook, _pause, _protect, _tags
from ._inputs import RunError
from ._wanted_nodes import FindRelease, SettingsOf, WantedNodes, wanted_nodes

# With one of these, a node that has just been started joins late or never, and no run waits for it.
KEPT_OUT = {"CLOCK_SKEW", "IMPORTS_BROKEN", "RESTART_LOOP"}
# mypy only accepts a TypedDict that is made of parts if one of the parts has its optional keys.
_NOTHING_OPTIONAL: OptionalPart = {}


class Inputs(t.NamedTuple):
    """What a judgement depends on, besides the hosts file and the settings."""

    # {node: what the task that observed it registered}
    observed: t.Mapping[str, ObserveResult]
    # The views of voters that the run may not touch.
    outside: t.Mapping[str, View | None] = {}
    # See `_shapes.Setup`.
    seen_lately: t.Collection[str] = ()
    lost_long: t.Mapping[str, str] = {}
    # {node: the variable `p2p_maintenance`}, if it is set.
    maintenance: t.Mapping[str, object] = {}
    # The revisions for checkouts, as `_update.agreed_revisions` returns them.
    updates: t.Mapping[str, Offered] = {}
    # With a rollback: what `node_config` would do on each node.
    previews: t.Mapping[str, ConfigResult] | None = None
    # The hosts file has a new list of voters around survivors (`_recovery`).
    recovering: bool = False
    # What `cluster_health` returned, if the cluster was watched again to find out who leads.
    leaders: ReachedState | None = None
    # The digest of the hosts file as its operator saved it, and when. A recovery is judged by another text.
    saved: tuple[str, float] | None = None
    check_mode: bool = False
    # The run has not listened yet, so the hosts file stays as it is (`_early_start`).
    early: bool = False
    # Say what all nodes should have, also those that need nothing.
    all_files: bool = False
    # The nodes that tags have chosen (`_tags`), once that is decided.
    selected: t.Sequence[str] | None = None
    # The run is at its end, and corrects nothing any more.
    last: bool = False
    # At the end of a run: what `_waves.not_started` and `_waves.skipped_for_jobs` return.
    not_started: t.Mapping[str, str] = {}
    busy: t.Mapping[str, str] = {}


def judge(
    text: bytes,
    source: str,
    settings: Settings,
    scope: t.Sequence[str],
    inputs: Inputs,
    settings_of: SettingsOf,
    find_release: FindRelease,
) -> Judgement:
    """The judgement. `text` and `source`: the hosts file and its path. Raises RunError."""
    choice, selected = _tags.Choice(settings.get("p2p_tags")), inputs.selected
    if choice.is_partial and selected is None:
        whole = _Judgement(text, source, {**settings, "p2p_tags": None}, scope, inputs)
        diagnosis = whole.judge(settings_of, find_release)["before"]
        if _protect.is_only_goal(settings):
            selected = _protect.healthy_nodes(scope, diagnosis)
        else:
            selected = choice.nodes(scope, diagnosis["findings"], whole.plan["edits"])
    scope = scope if selected is None else selected
    judgement = _Judgement(text, source, settings, scope, inputs).judge(settings_of, find_release)
    if selected is not None:
        judgement["selected"] = list(selected)
    if not (judgement.get("held") and settings["p2p_gone"]):
        return judgement
    # The removal was refused, so the report must show the cluster as it is, with those nodes.
    actual = _Judgement(text, source, {**settings, "p2p_gone": []}, scope, inputs).judge(settings_of, find_release)
    before, held = actual["before"], judgement["held"]
    problems = list(dict.fromkeys([*held, *before["problems"]]))
    return {**without_work({**actual, "before": {**before, "problems": problems}}), "held": held}


def without_judgement(
    expected: t.Sequence[str], voters: t.Sequence[str], observed: t.Mapping[str, ObserveResult]
) -> Judgement:
    """The result if judging failed: no work, and the state of the nodes for the report."""
    views = _inputs.views(observed)
    _views, state = _state.views_and_state(views, None, expected, voters)
    # If only one voter was checked, no other node can confirm it. No work depends on this count.
    responding = [name for name in voters if state["nodes"][name]["connected"] and state["nodes"][name]["answers"]]
    alive = {*state["quorum"]["alive_ids"], *(name for name in responding if not _cluster_view.abstains(views[name]))}
    state["quorum"].update({"alive": len(alive), "ok": len(alive) >= state["quorum"]["majority"]})
    statuses = _status.of_nodes(state, {}, views)
    diagnosis: Diagnosis = {
        "evaluated": False,
        "findings": [],
        "state": state,
        "quorum_status": _status.of_quorum(state, _status.spare_voters(state, voters, statuses, views)),
        "work": no_work(),
        "problems": [],
        "healthy": False,
        "nodes": {
            name: {"connected": statuses[name] == "ok", "status": statuses[name], "findings": []} for name in expected
        },
    }
    return {
        "before": summarize(diagnosis),
        "digest": "",
        "cluster": {"hosts": {}, "voters": []},
        "plan": {"relays": {"assignments": {}}},
        "weak": False,
        "voters": [],
        "voters_needed": None,
        "leased": [],
        "former_voters": [],
        "newly_listed": [],
        "listed_voters": [],
        "endpoints": {},
        "asked": None,
        "leader_beyond": False,
        "reachable": [],
        "serving": False,
        "filtered": {},
        "behind": [],
        "makes_secrets": False,
        "expects_leader": False,
        **_NOTHING_OPTIONAL,
        **_no_leader_part(),
        **_no_work(),
    }


def why_unobserved(result: ObserveResult) -> Failure:
    """Return why a node was not observed."""
    if not result:
        return Failure("it could not be reached any more while the run was at work")
    return _changes.connection_failure(result)


class _Judgement:
    """The data that the steps share. Each step uses the results of those before it."""

    def __init__(self, text: bytes, source: str, settings: Settings, scope: t.Sequence[str], inputs: Inputs) -> None:
        self.settings, self.inputs, self.source = settings, inputs, source
        observed = inputs.observed
        # The new value of `preferred_leader`, if the run changes it.
        self.new_leader: str | None = None
        self.observations = _inputs.observations(observed)
        # {node: why its answer is not an observation}
        self.invalid: dict[str, str] = {
            name: item["observation_invalid"] for name, item in observed.items() if item.get("observation_invalid")
        }
        shared = _left_alone.same_machine(self.observations)
        for name in shared:
            del self.observations[name]
        self.left_alone = {**shared, **_left_alone.started_elsewhere(self.observations)}
        self.views: dict[str, View | None] = {**inputs.outside}
        self.views.update((name, item["view"]) for name, item in self.observations.items())
        text, self.misspelt = _spelling.corrected_file(text)
        self.gone = _inputs.without_gone_hosts(text, source, settings)
        still_alive = _gone.still_alive(settings["p2p_gone"], self.observations, self.views)
        if still_alive:
            raise RunError("\n".join(still_alive))
        self.cluster = _inputs.read_cluster(self.gone.text, source, settings)
        self.cluster["findings"] += _file_findings.misspelt(self.misspelt, source)
        self.choice = _tags.Choice(settings.get("p2p_tags"))
        self.cluster["findings"] = self.choice.file_findings(self.cluster["findings"])
        if _tags.Repair.OTHER not in self.choice.repairs:
            self.misspelt = []
        self.members = _inputs.members(self.cluster)
        members = set(self.members)
        self.older_file = (
            _files.older_hosts_file(self.observations, self.cluster, *inputs.saved) if inputs.saved else []
        )
        # If no node could be observed, or if the voters have a newer file, the hosts file stays as it is.
        self.may_edit = bool(self.observations) and not self.older_file and not inputs.early
        # After a recovery, some nodes of the scope are no members any more.
        self.scope = [name for name in scope if name in members]
        self.in_scope = frozenset(self.scope)
        self.voters = [name for name in self.cluster["voters"] if name in members]
        # A majority that SSH doesn't reach can still be alive, by what other nodes report.
        reported = _cluster_view.judge(self.views, self.members, self.voters, self.invalid)
        self.working, self.serving = _proof.working(reported, self.observations), reported["quorum"]["ok"]
        self.all_voters_work = set(self.voters) <= set(self.working)
        responded = {*self.observations, *self.invalid, *shared}
        # {node: why it could not be observed}
        self.unreachable = {
            name: why_unobserved(item) for name, item in observed.items() if name in members and name not in responded
        }
        self.in_maintenance, self.faults = _pause.in_maintenance(self.cluster, inputs.maintenance)
        self.skipped = {*self.in_maintenance, *self.left_alone}
        # Nodes in `p2p_gone` may answer again, but are no members.
        self.touchable = {
            name: item for name, item in self.observations.items() if name in members and name not in self.skipped
        }

    def judge(self, settings_of: SettingsOf, find_release: FindRelease) -> Judgement:
        """All steps, in order. Raises RunError."""
        refused_failover = self._change_leader()
        self.plan = self._make_plan()
        self.edits, hosts_content = self._edited_hosts_file()
        wanted = self._wanted_nodes(hosts_content, settings_of, find_release)
        self.nodes = wanted.nodes
        self.change = self._requested_change()
        reachable = list(self.touchable)
        held = _voter_change.refusals(self.change, self.members, self.scope, reachable) if self.change else []
        held += refused_failover
        self.diagnosis = self._diagnose(wanted.bare, held)

        previews: dict[str, ConfigResult] = {}
        if self.inputs.previews is None:
            work, refused = self._with_protection(*self._repairs(wanted.refused))
        else:
            work, refused, previews = self._rollback(self.inputs.previews)

        file_part = self._file_part()
        generations = {name: node.generation for name, node in self.nodes.items()}
        node_work = _node_work.of_nodes(self.nodes, self.diagnosis, work, previews)
        connected = set(self.diagnosis["state"]["connected_ids"])
        filtered = {name: node.generation["generation"] for name, node in self.nodes.items() if node.has_firewall}
        observations = {name: node.observation for name, node in self.nodes.items()}
        leader_part = self._leader_part(work)
        rolls_back_to_leader = all(item["back"] is None or item["back"]["leader_agreed"] for item in node_work.values())
        judgement: Judgement = {
            **_NOTHING_OPTIONAL,
            **leader_part,
            **self._cluster_part(),
            **self._voters_part(),
            **self._work_part(work),
            **file_part,
            "act": bool(work.touched or any(file_part.values())),
            "serving": self.serving,
            "filtered": _firewall.confirmed(filtered, observations, connected),
            "refused": refused,
            "behind": _cluster_secrets.outdated_nodes(self.members, generations, self.observations),
            "makes_secrets": any(_cluster_secrets.uses_generated(self.nodes[name].settings) for name in work.configure),
            "nodes": node_work,
            "expects_leader": rolls_back_to_leader and not leader_part["moves_leader"],
        }
        if self.inputs.all_files:
            judgement["wanted"] = {name: _node_work.wanted(node) for name, node in self.nodes.items()}
        judgement = {**without_work(judgement), "held": held} if held else judgement
        return (
            {**judgement, "early": _early_start.workers_to_start(judgement, self.plan)}
            if self.inputs.early
            else judgement
        )

    # --- the steps ---

    def _change_leader(self) -> list[str]:
        """Apply `p2p_leader` to the hosts file, or return why that is refused. Raises RunError."""
        leader = self.settings["p2p_leader"]
        if not leader or self.inputs.last:
            return []
        if self.inputs.previews is not None or self.inputs.recovering:
            return ["p2p_leader cannot be combined with a rollback or a recovery. Run `stabilize` with it afterwards."]
        refusals = _failover.refusals(leader, self.cluster, self.observations, self._untouchable())
        if refusals or leader == self.cluster["preferred_leader"]:
            return refusals
        if self.older_file:
            return [f"{leader} cannot become the leader: the voters have a newer hosts file (HOSTS_FILE_OLDER)."]
        self.new_leader = leader
        self.gone = self.gone._replace(text=_inputs.with_leader(self.gone.text, self.source, leader))
        self.cluster = _inputs.read_cluster(self.gone.text, self.source, self.settings)
        self.cluster["findings"] += _file_findings.misspelt(self.misspelt, self.source)
        return []

    def _untouchable(self) -> dict[str, str]:
        """Return why the run cannot change a member, for each such member."""
        reasons = {name: f"{name} could not be checked over SSH" for name in self.members if name not in self.touchable}
        reasons.update((name, f"runs skip {name} ({item['code']})") for name, item in self.left_alone.items())
        reasons.update((name, f"{name} is in maintenance") for name in self.in_maintenance)
        reasons.update((name, f"--limit leaves out {name}") for name in self.members if name not in self.in_scope)
        return reasons

    def _make_plan(self) -> ClusterPlan:
        """The plan. Raises RunError."""
        # Nodes that can't be observed keep their place if others see them, if an earlier report saw them not long ago,
        # and in maintenance.
        views = {name: view for name, view in self.views.items() if view}
        seen_by_others = {peer for view in views.values() for peer, record in view["peers"].items() if record["moved"]}
        answering = {name for name, view in views.items() if view["answers"]}
        away = {*seen_by_others, *self.inputs.seen_lately, *self.in_maintenance} - {*self.observations, *answering}
        chosen = {*self.scope, *self.in_maintenance}
        outside_limit = [name for name in self.voters if name not in chosen]
        settings: _plan.Options = {
            **_inputs.plan_settings(self.settings),
            "touch": [name for name in self.scope if name not in self.skipped],
            "working": self.working,
            "away": sorted(away),
            "unresponsive": self.inputs.outside.keys() - answering - seen_by_others,
            "limited": any(_providers.managed(self.cluster["hosts"][name]) for name in outside_limit),
        }
        plan = _inputs.make_plan(self.cluster, self.observations, settings)
        for name in self._without_raft(plan):
            plan["nodes"][name]["without_raft"] = True
        return plan

    def _without_raft(self, plan: ClusterPlan) -> list[str]:
        """Return the voters on which Raft has to be switched off, because it elects a second leader."""
        _views, state = _state.views_and_state(
            self.views, self.inputs.leaders, self.members, self.voters, [*self.unreachable]
        )
        able = set(self.scope) & set(self.touchable)
        # Raft elects again as soon as the run has started these.
        starting = {name for name in self.voters if name in able and _proof.is_down(self.observations[name])}
        has_quorum = len({*state["quorum"]["alive_ids"], *starting}) >= state["quorum"]["majority"]
        if not has_quorum or self.inputs.previews is not None:
            return []
        restarting = {name for name, planned in plan["nodes"].items() if planned["steps_down"]}
        restarting.update(filter(None, [self._successor(plan)]))
        voters, agreed = self.cluster["voters"], state["leader_agreed"]
        return _raft.to_switch_off(voters, plan["leader"], self.observations, able, agreed, restarting)

    def _successor(self, plan: ClusterPlan) -> str | None:
        """Return the preferred leader if it is a managed node that has not taken over yet."""
        name = plan["leader"]
        if name is None or name != self.cluster["preferred_leader"] or name not in self.observations:
            return None
        return None if _succession.has_taken_over(self.observations[name]) else name

    def _edited_hosts_file(self) -> tuple[Edits, str]:
        """The corrections of the hosts file, and its new content."""
        wanted = self.choice.edits(self.plan["edits"]) if self.may_edit else {}
        edits, blocked = _hosts_edit.possible(self.gone.text, wanted, self.source)
        self.cluster["findings"] += _file_findings.by_hand(blocked, wanted)
        # A run moves only some clients to other relays. What it leaves to the next one is not missing on any node.
        made = {} if self.inputs.last else edits
        return edits, _hosts_edit.edit(self.gone.text, made, self.source).content.decode("utf-8")

    def _wanted_nodes(self, hosts_content: str, settings_of: SettingsOf, find_release: FindRelease) -> WantedNodes:
        """What each node should have. Raises RunError if the settings have faults."""
        field = _facts.runs_field(self.observations, self.views)
        found = wanted_nodes(
            self.cluster,
            self.plan,
            self.touchable,
            hosts_content,
            settings_of,
            find_release,
            self.inputs.updates,
            field,
        )
        faults = [*self.faults, *found.faults]
        if self.settings["p2p_rotation"]:
            faults += _cluster_secrets.rotation_faults({name: node.settings for name, node in found.nodes.items()})
        if faults:
            raise RunError("\n".join(faults))
        return found

    def _requested_change(self) -> _voter_change.Change | None:
        """The change of voters that the hosts file asks for. A rollback and a recovery make none."""
        if self.inputs.previews is not None or self.inputs.recovering:
            return None
        return _voter_change.requested_change(self.cluster, self.views, self.observations)

    def _diagnose(self, bare: t.Mapping[str, str], held: t.Sequence[str]) -> Diagnosis:
        pauses = {name: item["pause"] for name, item in self.observations.items() if name in self.cluster["voters"]}
        inputs, nodes = self.inputs, self.nodes
        targets: dict[str, Target] = {
            name: {
                **node.generation["target"],
                "asked": node.requested_changes() + self._requested_by_file(name),
                "keeps_files": node.files_may_wait(),
            }
            for name, node in nodes.items()
        }
        context = Context(
            scope=self.scope,
            targets=targets,
            unreachable=self.unreachable,
            invalid=self.invalid,
            lost_long=inputs.lost_long,
            views=inputs.outside,
            leaders=inputs.leaders,
            disable_rivals=any(node.settings["disable_rivals"] for node in nodes.values()),
            reset_leader=any(node.settings["reset_leader"] for node in nodes.values()),
            token_given=any(node.settings["cluster_token"] for node in nodes.values()),
            unfiltered={name: node.missing_firewall() for name, node in nodes.items()},
            maintenance=self.in_maintenance,
            bare=bare,
            older_hosts_file=self.older_file,
            left_alone=self.left_alone,
            not_started=inputs.not_started,
            busy=inputs.busy,
            paused=_pause.pause_reasons(self.settings["p2p_paused"], pauses),
            refused=held,
        )
        return _diagnosis.diagnose(self.cluster, self.plan, self.observations, self.settings, context)

    def _requested_by_file(self, name: str) -> list[str]:
        """What the hosts file asks of a node that works."""
        host, observation, change = self.cluster["hosts"][name], self.observations[name], self.change
        if self.inputs.recovering:
            new_voters = name in self.voters
        elif change and _facts.is_field(observation):
            new_voters = name in (*change.former, *change.wanted)
        else:
            # A node with a list of its own gets that of the hosts file, too.
            new_voters = bool(_voters.other_list(name, observation, self.cluster)) or self._may_miss_a_voter(name)
        # A node that takes no work reads at its next start that it should. Until then, its GPU costs money for nothing.
        view = observation["view"]
        idle_gpu = _gpu_roles.should_work(host) and view is not None and view["capabilities"] == []
        # It would take the lead again after a reset, until it has restarted with the new file.
        led = self.plan["nodes"][name]["steps_down"] and _succession.names_itself(name, observation)
        return ["voters"] * new_voters + ["role"] * idle_gpu + ["leader"] * led

    def _may_miss_a_voter(self, name: str) -> bool:
        """Whether an embedded voter may dial the former address of one that is out. It reads them while it runs."""
        node, copy = self.nodes[name], self.observations[name]["hosts_file"]
        differs = node.generation["target"]["files"].get(copy["path"] or "") not in (None, copy["sha256"])
        one_is_out = name in self.voters and not self.all_voters_work
        return one_is_out and differs and node.embedded and node.files_may_wait() and not self.older_file

    def _to_change(self) -> set[str]:
        """The nodes that need new files or a restart."""
        return {*self.diagnosis["work"]["configure"], *self.diagnosis["work"]["restart"]}

    def _repairs(self, refused: dict[str, list[str]]) -> tuple[_node_work.Work, dict[str, list[str]]]:
        """The repairs, and why nodes are left as they are. `refused`: those for which that is known already."""
        if _protect.is_only_goal(self.settings):
            return _node_work.Work([], [], [], {}, [], []), {}
        refused = {**self._refused_repairs(refused), **self._voters_left_alone(self._to_change())}
        nodes = {name: node for name, node in self.nodes.items() if name in self.in_scope or not self.choice.is_partial}
        work, successor = _node_work.repairs(nodes, self.diagnosis, refused), self._successor(self.plan)
        if successor in self.diagnosis["work"]["restart"] and successor not in work.restart:
            # Otherwise no node would lead.
            why = [f"it keeps leading, because this run does not restart the new leader {successor}"]
            refused.update((name, why) for name in work.restart if self.plan["nodes"][name]["steps_down"])
            work = _node_work.repairs(nodes, self.diagnosis, refused)
        return self._with_new_files(work), refused

    def _with_protection(
        self, work: _node_work.Work, refused: dict[str, list[str]]
    ) -> tuple[_node_work.Work, dict[str, list[str]]]:
        """Add the healthy nodes that get the keeper without a restart, and the reasons why others can't."""
        requested = self.settings["p2p_protect"]
        excluded = {*refused, *work.touched}
        candidates = {
            name: self.nodes[name].rewritten(self.plan["nodes"][name])
            for name in _protect.healthy_nodes(self.scope, summarize(self.diagnosis))
            if name in self.nodes
            and name not in excluded
            and _protect.needs_protection(self.nodes[name], self.diagnosis["nodes"][name]["findings"], requested)
        }
        unleased = self._voters_left_alone(candidates)
        work, skipped = _protect.with_protection(work, {n: node for n, node in candidates.items() if n not in unleased})
        self.nodes.update((name, candidates[name]) for name in work.protect)
        return work, {**refused, **unleased, **skipped}

    def _rollback(
        self, previews: t.Mapping[str, ConfigResult]
    ) -> tuple[_node_work.Work, dict[str, list[str]], dict[str, ConfigResult]]:
        """What is rolled back, why nodes are left as they are, and the previews of the others."""
        previews = {name: item for name, item in previews.items() if name not in self.in_maintenance}
        left_alone = {
            **self._voters_left_alone(previews),
            **_cluster_secrets.back_to_first_release(previews, self.observations),
        }
        failed = {
            name: [f"what it would go back to can't be seen: {_changes.reason(item)}"]
            for name, item in previews.items()
            if item.get("failed") or item.get("unreachable")
        }
        previews = {name: item for name, item in previews.items() if name not in left_alone}
        return _node_work.rollback(self.nodes, previews), {**failed, **left_alone}, previews

    def _refused_repairs(self, refused: dict[str, list[str]]) -> dict[str, list[str]]:
        """Why nodes are left as they are. Connected nodes that need no change are not mentioned."""
        connected, to_change = set(self.diagnosis["state"]["connected_ids"]), self._to_change()
        settings = {name: node.settings for name, node in self.nodes.items()}
        cut_off = {
            **_cluster_secrets.would_lose_token(settings, connected, self.observations),
            **_cluster_secrets.would_cut_off(settings, connected, self.observations),
        }
        refused = {**refused, **{name: why for name, why in cut_off.items() if name in to_change}}
        work_well = {name for name in connected if name in self.nodes and not self.nodes[name].embedded}
        # The operator asked for an update, so its refusal must be reported even if the node needs nothing else.
        work_well -= {name for name, node in self.nodes.items() if node.update_refusal}
        refused = {name: why for name, why in refused.items() if name in to_change or name not in work_well}
        held = _cluster_secrets.held_by_first_release(
            connected, self.diagnosis["state"]["quorum"]["ok"], self.touchable
        )
        held = {name: why for name, why in held.items() if name in to_change or name not in connected}
        return {**refused, **held}

    def _voters_left_alone(self, names: t.Container[str]) -> dict[str, list[str]]:
        """Why the voters among `names` are left alone, if SSH reaches no majority of the living voters.

        Without the leases of a majority, a second run could stop other voters at the same time.
        """
        reached = sum(name not in self.unreachable for name in self.voters)
        if not self.serving or reached > len(self.voters) // 2:
            return {}
        why = (
            f"SSH reaches {reached} of {len(self.voters)} voters, "
            "and no voter is touched until it reaches a majority of them"
        )
        return {name: [why] for name in self.voters if name in names}

    def _with_new_files(self, work: _node_work.Work) -> _node_work.Work:
        """The work, with new files for all nodes that restart anyway."""
        outdated = [name for name in work.restart if self.nodes[name].files_stay]
        for name in outdated:
            self.nodes[name] = self.nodes[name].rewritten(self.plan["nodes"][name])
        return work._replace(configure=sorted({*work.configure, *outdated}))

    # --- the parts of the result ---

    def _file_part(self) -> FilePart:
        if self.inputs.previews is not None:
            return {"edits": {}, "misspelt": [], "listed": None, "preferred_leader": None}
        return {
            "edits": {**self.gone.edits, **self.edits},
            "misspelt": [item.for_report() for item in self.misspelt] if self.may_edit else [],
            "listed": self.gone.listed,
            "preferred_leader": self.new_leader,
        }

    def _leader_part(self, work: _node_work.Work) -> LeaderPart:
        leader, successor = self.plan["leader"], self._successor(self.plan)
        if self.inputs.previews is not None:
            return _no_leader_part()
        preferred = leader if leader == self.cluster["preferred_leader"] else None
        needed = _outlook.needed_restarts(self.diagnosis, preferred)
        return {
            "leader": preferred,
            "successor": successor if successor in work.restart else None,
            "moves_leader": bool(preferred and needed),
            "leader_needs": needed,
            "unsolved": _outlook.unsolved(self.diagnosis, needed, work.restart),
        }

    def _waves(self, work: _node_work.Work, order: _wave_order.Options) -> list[list[str]]:
        """Return the order of restarts. A new leader goes first, unless voters have to be started for its guard."""
        waves = _wave_order.waves(work.restart, self.cluster, self.plan, self.diagnosis["state"], order)
        successor, down = self._successor(self.plan), set(self.diagnosis["work"]["down"])
        if successor is None or successor not in work.restart or successor in down:
            return waves
        others = list(filter(None, ([name for name in wave if name != successor] for wave in waves)))
        first = 1 if others and down.intersection(others[0]).intersection(self.voters) else 0
        return [*others[:first], [successor], *others[first:]]

    def _cluster_part(self) -> ClusterPart:
        hosts, state = self.cluster["hosts"], self.diagnosis["state"]
        return {
            "before": summarize(self.diagnosis),
            "digest": self.cluster["digest"],
            "cluster": {
                "hosts": {name: _host_summary(hosts[name]) for name in self.members},
                "voters": self.cluster["voters"],
            },
            "plan": {"relays": {"assignments": self.plan["relays"]["assignments"]}},
            "weak": not (state["quorum"]["ok"] and state["leader_agreed"]),
        }

    def _voters_part(self) -> VotersPart:
        listed, change, state = self.cluster["voters"], self.change, self.diagnosis["state"]
        former = change.former if change else []
        voting = dict.fromkeys([*self.voters, *former])
        leased = [name for name in voting if _providers.managed(self.cluster["hosts"].get(name))]
        candidates = [*state["quorum"]["alive_ids"], *listed, *self.scope]
        return {
            "voters": self.voters,
            "voters_needed": _facts.FIELD_VOTERS_NEEDED if _facts.runs_field(self.observations, self.views) else None,
            "leased": leased,
            "former_voters": former,
            "newly_listed": change.new if change else [],
            "listed_voters": list(listed) if change else [],
            "endpoints": _inputs.endpoints([*listed, *former], self.cluster),
            "asked": next((name for name in candidates if name in self.observations), None),
            "leader_beyond": not state["leader_agreed"] and not set(leased) <= set(self.scope),
        }

    def _is_joining(self, name: str) -> bool:
        age = _facts.process_age(self.observations[name])
        kept_out = not KEPT_OUT.isdisjoint(self.diagnosis["nodes"][name]["findings"])
        return age is not None and age < self.settings["p2p_join_grace"] and not kept_out

    def _work_part(self, work: _node_work.Work) -> WorkPart:
        state, nodes = self.diagnosis["state"], self.nodes
        jobs = {name: _node_work.jobs_at_risk(item) for name, item in self.observations.items()}
        jobs = {name: words for name, words in jobs.items() if words}
        order = _wave_order.Options(
            batch_percent=self.settings["p2p_batch"],
            busy=list(jobs),
            former=self.change.former if self.change else (),
            unresponsive=[name for name in work.restart if not _proof.is_down(self.observations[name])],
        )
        restart, configure = set(work.restart), set(work.configure)
        saves_evidence = self.settings["p2p_evidence"] and not self.inputs.check_mode
        return {
            "touched": work.touched,
            # A correction of the hosts file needs some host to run on.
            "at_work": work.touched or [name for name in self.scope if name in self.touchable][:1] or self.scope[:1],
            # Nobody waits for a node that is out, unless it is restarted or has just been started.
            "reachable": [
                name
                for name in self.scope
                if name in self.touchable
                and (state["nodes"][name]["connected"] or name in restart or self._is_joining(name))
            ],
            "configure": work.configure,
            "waves": self._waves(work, order),
            "jobs": {name: words for name, words in jobs.items() if name in restart},
            "lease": bool(work.configure or work.restart or work.left_paused),
            "left_paused": work.left_paused,
            "evidence": [
                name
                for name in (work.touched if saves_evidence else ())
                if name in nodes and _node_work.destroys_evidence(nodes[name], name in restart, name in configure)
            ],
        }


class _NoWork(FilePart):
    """The keys of a judgement that make a run act."""

    touched: list[str]
    configure: list[str]
    waves: list[list[str]]
    left_paused: list[str]
    at_work: list[str]
    evidence: list[str]
    jobs: dict[str, str]
    nodes: dict[str, NodeWork]
    refused: dict[str, list[str]]
    act: bool
    lease: bool


def _no_work() -> _NoWork:
    return {
        "touched": [],
        "configure": [],
        "waves": [],
        "left_paused": [],
        "at_work": [],
        "evidence": [],
        "misspelt": [],
        "edits": {},
        "jobs": {},
        "nodes": {},
        "refused": {},
        "act": False,
        "lease": False,
        "listed": None,
        "preferred_leader": None,
    }


def _no_leader_part() -> LeaderPart:
    return {"leader": None, "successor": None, "moves_leader": False, "leader_needs": [], "unsolved": []}


def _host_summary(host: Host) -> HostSummary:
    return t.cast(HostSummary, {key: value for key, value in host.items() if key in HostSummary.__annotations__})


def without_work(judgement: Judgement) -> Judgement:
    """The same findings for a run that does nothing."""
    return {**judgement, **_no_work(), "before": {**judgement["before"], "work": no_work()}}


def with_outdated_plan(judgement: Judgement, plan: Plan, reasons: t.Sequence[str]) -> Judgement:
    """The judgement of a run that does nothing because the premises of its plan have changed."""
    first = f"the cluster has changed since the plan {plan['id']} was made, so nothing was done:"
    return {**without_work(judgement), "moved": [first, *reasons]}
