# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The last step of an evaluation: describe the chosen work as the run plan, which all later stages follow. Pure."""

import typing as t

from ....module_utils._cluster import guard
from ....module_utils._node.records import empty_record
from ....module_utils._ringrift.launch import RAFT_VARIABLE
from ..._base import _providers
from ..._base._host import HostSummary
from ..._base._task_results import ObserveResult
from ..._desired import _firewall, _pending, _ports
from ..._desired._types import CodeUpdate
from ..._diagnosis import _cluster_state
from ..._diagnosis._types import Diagnosis, no_work, summarize
from ..._facts import _facts, _failure_detector, _status, _version_text, _work_switches
from ..._findings._catalogue import Trait
from ..._records._run_types import (
    DescriptionPart,
    HostsFilePart,
    JobsPart,
    MacHandover,
    OptionalPart,
    RequiredPart,
    RunPlan,
    VotersPart,
    WorkPart,
    nodes_before_mac,
)
from ..._records._types import SavedPlan
from ..._topology import _raft, _wave_order
from ..check import _vanished
from ..request import _inputs
from . import (
    _environments,
    _housekeeping,
    _job_risks,
    _leader_change,
    _leader_rollback,
    _model_fetch,
    _node_work,
    _work_limits,
)
from ._chosen_work import ChosenWork
from ._desired_cluster import DesiredCluster
from ._survey import Survey

MAX_WITNESSES = 3


def build(survey: Survey, desired: DesiredCluster, chosen: ChosenWork) -> RunPlan:
    """Return the run plan."""
    nodes, state, leadership, cluster = chosen.nodes, chosen.diagnosis["state"], chosen.leadership, survey.cluster
    file_changes: HostsFilePart = {**survey.file_changes, "edits": {**survey.file_changes["edits"], **desired.edits}}
    file_changes = _no_file_changes() if survey.is_rollback else file_changes
    node_work = _node_work.work_by_node(
        nodes,
        chosen.diagnosis,
        chosen.work,
        chosen.previews,
        leadership["successor"],
        chosen.effects.stepping_down,
        chosen.hosts_files,
        survey.is_leader_edited,
    )
    for name, work in node_work.items():
        if checkout := work.get("fetches"):
            checkout["gpus"] = _environments.gpus(cluster["hosts"][name], nodes[name].observation)
    branch = _common_branch(survey, chosen)
    for target in filter(None, (work["back"] for work in node_work.values())):
        if survey.retained:
            target["retain"] = survey.retained
        if "revision" in target and branch:
            target["branch"] = branch
        if "revision" in target and survey.request.keeps_repairs:
            # The node must take its records apart exactly as in its preview.
            target.update({"retain": [*survey.retained, "repairs"], "run": survey.request.run or target["run"]})
    if survey.older_file:
        node_work = {name: _node_work.without_hosts_file(work, nodes[name]) for name, work in node_work.items()}
    is_edited = any(file_changes.values()) or survey.inputs.recovering or (survey.mac_move and survey.is_leader_edited)
    if survey.inputs.saved and not is_edited:
        for name, work in node_work.items():
            if "files" in work and not nodes[name].settings["hosts_content"]:
                work["hosts_file_modified"] = survey.inputs.saved[1]
    jobs, node_work = _job_risks.plan(survey, nodes, chosen.diagnosis, chosen.effects, node_work)
    node_work.update((name, _node_work.with_staged_files(node_work[name])) for name in jobs["later"])
    restores_leader = all(work["back"] is None or work["back"]["leader_agreed"] for work in node_work.values())
    firewalls = {name: node.generation["generation"] for name, node in nodes.items() if node.has_firewall}
    run_plan: RunPlan = {
        **_optional_part(survey, desired, chosen),
        **leadership,
        **_voters_part(survey, desired, chosen.diagnosis),
        **_work_part(survey, desired, chosen, jobs["later"]),
        **jobs,
        **file_changes,
        **description(survey, desired),
        "planned_voters": _work_limits.planned_voters(survey, desired, chosen.diagnosis),
        "first_leader": _work_limits.first_leader(survey, desired),
        "before": summarize(chosen.diagnosis),
        "is_degraded": not (state["quorum"]["ok"] and state["leader_agreed"]),
        "act": bool(chosen.work.touched or any(file_changes.values())),
        "has_quorum": survey.has_quorum,
        "soak_seconds": survey.settings["p2p_soak"],
        "confirmed_firewalls": _firewall.confirmed(firewalls, survey.observations, set(state["connected_ids"])),
        "refused": chosen.skipped,
        "nodes": node_work,
        "expects_leader": restores_leader and not leadership["moves_leader"],
    }
    if branch:
        run_plan["branch"] = branch
    run_plan = _with_housekeeping(_with_sharing(_with_handover(run_plan, survey, chosen), survey, chosen), survey)
    return _with_deferred_leader(_with_mac_handover(run_plan, survey, chosen), survey)


def description(survey: Survey, desired: DesiredCluster) -> DescriptionPart:
    """Return what the report shows of the hosts file and the relays."""
    cluster = survey.cluster
    hosts = {
        name: t.cast(HostSummary, {key: cluster["hosts"][name].get(key) for key in HostSummary.__annotations__})
        for name in survey.members
    }
    return {
        "digest": cluster["digest"],
        "cluster": {"hosts": hosts, "voters": cluster["voters"]},
        "plan": {"relays": {"assignments": desired.plan["relays"]["assignments"]}},
    }


def _requested_updates(chosen: ChosenWork) -> dict[str, CodeUpdate]:
    updates = {name: node.settings["update_to"] for name, node in chosen.nodes.items()}
    return {name: update for name, update in updates.items() if update and not update["is_repair"]}


def _common_branch(survey: Survey, chosen: ChosenWork) -> str | None:
    """Return the branch that the leader is on after an update or a rollback, if the workers need the same one."""
    if survey.leaders_version is None:
        return None
    if not survey.is_rollback:
        return next((update["branch"] for update in _requested_updates(chosen).values()), None)
    for name in survey.leaders & set(chosen.work.restart):
        restores = chosen.previews[name].get("restores")
        if restores and restores.get("revision"):
            # The leader reports this branch, and the other nodes pass it to git.
            version = _version_text.parse(f"{restores.get('branch') or ''}@{restores['revision']}")
            return version.branch if version else _version_text.DETACHED
    return survey.leaders_version.branch


def _optional_part(survey: Survey, desired: DesiredCluster, chosen: ChosenWork) -> OptionalPart:
    settings = (node.settings["autostart"] for node in chosen.nodes.values())
    part: OptionalPart = {"autostart": _work_switches.for_unmanaged(settings)}
    if installations := {name: item.installation for name, item in desired.not_installed.items() if item.installation}:
        part["installations"] = installations
    part["requirements"] = next((list(node.settings["requirements_files"]) for node in chosen.nodes.values()), [])
    if desired.token_file:
        part["token_file"] = desired.token_file
    if survey.is_rollback:
        part["second_leaders"] = chosen.second_leaders
        part["hosts_copies"] = chosen.hosts_files if chosen.copies_hosts_files else {}
    state = chosen.diagnosis["state"]
    if not survey.inputs.recovering and state["leader"] in state["missing"]:
        part["leader_is_missing"] = True
    updates = _requested_updates(chosen)
    if updates:
        part["commits"] = {name: update["revision"] or "" for name, update in updates.items()}
    if builds := _environments.builds(survey, {name: updates[name] for name in updates if name not in chosen.skipped}):
        part["builds"] = builds
    if fetch := _model_fetch.plan(survey, chosen.diagnosis):
        part["model_fetch"] = fetch
    if survey.traits.protects:
        part["keeps_healers"] = any(node.settings["remote_healers"] for node in chosen.nodes.values())
        part["kept_engines"] = _kept_engines(survey, chosen)
        part["without_healers"] = [
            name for name in chosen.work.configure if _pending.healers_to_switch_off(chosen.nodes[name])
        ]
    if chosen.unprotectable:
        part["unprotectable"] = chosen.unprotectable
    return part


def _kept_engines(survey: Survey, chosen: ChosenWork) -> list[str]:
    """Return the switches of the engines that stay on in a machine without settings of its own."""
    kept = {
        name
        for node in chosen.nodes.values()
        for name in _ports.chosen(node.settings["environment"], node.settings["consensus"])
    }
    return sorted(kept if survey.cluster["preferred_leader"] else {*kept, RAFT_VARIABLE})


def _voters_part(survey: Survey, desired: DesiredCluster, diagnosis: Diagnosis) -> VotersPart:
    cluster, change, state = survey.cluster, desired.voter_change, diagnosis["state"]
    former = change.former if change else []
    managed = [
        name for name in dict.fromkeys([*survey.voters, *former]) if _providers.is_managed(cluster["hosts"].get(name))
    ]
    unreachable = {name for name, result in survey.inputs.observed.items() if result.get("unreachable")}
    unreachable.update(name for name, view in survey.inputs.outside.items() if view is None)
    candidates = [*state["quorum"]["alive_ids"], *cluster["voters"], *survey.scope]
    return {
        "voters": survey.voters,
        "voters_needed": _facts.UPSTREAM_MIN_VOTERS,
        "leased": _vanished.voters_to_contact(managed, unreachable, [survey.voters, former]),
        "former_voters": former,
        "newly_listed": change.new if change else [],
        # An unmanaged voter keeps its list until the operator restarts it, so the run can't wait for that.
        "listed_voters": list(cluster["voters"]) if change and set(survey.voters) <= set(managed) else [],
        "endpoints": _inputs.endpoints([*cluster["voters"], *former, *_witnesses(survey, diagnosis)], cluster),
        "asked": next((name for name in candidates if name in survey.observations), None),
        "leader_outside_limit": not state["leader_agreed"] and not set(managed) <= set(survey.scope),
    }


def _witnesses(survey: Survey, diagnosis: Diagnosis) -> list[str]:
    """Return the nodes that are queried for the heartbeats of an only voter, because no other voter receives them."""
    if len(survey.voters) != 1:
        return []
    hosts, connected = survey.cluster["hosts"], diagnosis["state"]["connected_ids"]
    others = [name for name in survey.members if name not in survey.voters]
    return sorted(others, key=lambda name: (hosts[name]["nat_blocked"], name not in connected))[:MAX_WITNESSES]


def _work_part(survey: Survey, desired: DesiredCluster, chosen: ChosenWork, busy: t.Collection[str]) -> WorkPart:
    work, nodes, diagnosis = chosen.work, chosen.nodes, chosen.diagnosis
    restart, configure = set(work.restart), set(work.configure)
    changeable = [name for name in survey.scope if name in survey.changeable]
    saves_evidence = survey.settings["p2p_evidence"] and not survey.inputs.check_mode

    def is_expected(name: str) -> bool:
        """Return whether the node is connected, is restarted, or has just started and can join."""
        age, may_join = _facts.process_age(survey.observations[name]), survey.settings["p2p_join_grace"]
        is_joining = (
            age is not None
            and age < may_join
            and Trait.DELAYS_JOINING.codes.isdisjoint(diagnosis["nodes"][name]["findings"])
        )
        return diagnosis["state"]["nodes"][name]["connected"] or name in restart or is_joining

    return {
        "touched": work.touched,
        # A correction of the hosts file needs some host to run on.
        "at_work": work.touched or changeable[:1] or survey.scope[:1] or list(survey.changeable)[:1],
        "reachable": list(filter(is_expected, changeable)),
        "configure": work.configure,
        "waves": _waves(survey, desired, chosen, busy),
        "lease": bool(configure or restart or work.left_paused or (chosen.copies_hosts_files and chosen.hosts_files)),
        "left_paused": work.left_paused,
        "evidence": [
            name
            for name in (work.touched if saves_evidence else ())
            if name in nodes and _node_work.destroys_evidence(nodes[name], name in restart, name in configure)
        ],
    }


def _waves(survey: Survey, desired: DesiredCluster, chosen: ChosenWork, busy: t.Collection[str]) -> list[list[str]]:
    """Return the order of restarts. A new leader goes first, unless voters have to be started for its guard."""
    restart, successor, down = (
        chosen.work.restart,
        chosen.leadership["successor"],
        set(chosen.diagnosis["work"]["down"]),
    )
    disables_raft = any(finding["code"] == "RAFT_ELECTS" for finding in chosen.diagnosis["findings"])
    order = _wave_order.WaveOptions(
        batch_percent=survey.settings["p2p_batch"],
        busy=busy,
        former=desired.voter_change.former if desired.voter_change else (),
        unresponsive=[name for name in restart if not _failure_detector.is_down(survey.observations[name])],
        workers_first=not survey.is_rollback
        and any(_node_work.untested_changes(chosen.nodes[name]) for name in restart),
        raft_leaders=[name for name in restart if disables_raft and _raft.leads_raft(name, survey.observations[name])],
    )
    waves = _wave_order.waves(restart, survey.cluster, desired.plan, chosen.diagnosis["state"], order)
    if order.workers_first:
        waves = _wave_order.with_canary(waves, down, busy)
        changes_roles = successor or desired.voter_change
        if survey.settings["p2p_soak"] and not changes_roles:
            changes = {name: set(_node_work.untested_changes(chosen.nodes[name])) for name in restart}
            waves = _wave_order.with_early_voter(waves, changes, survey.voters, chosen.diagnosis["state"], order)
    if survey.is_new_cluster and (leader := desired.plan["leader"]) in restart:
        return list(filter(None, ([leader], [name for name in restart if name != leader])))
    if successor and not (successor in down and successor in waves[0]):
        others = list(filter(None, ([name for name in wave if name != successor] for wave in waves)))
        first = 1 if others and down.intersection(others[0]).intersection(survey.voters) else 0
        waves = [*others[:first], [successor], *others[first:]]
    # A change of voters has its own order.
    if desired.voter_change:
        return waves
    alive = chosen.diagnosis["state"]["quorum"]["alive_ids"]
    is_planned = not successor and _work_limits.planned_voters(survey, desired, chosen.diagnosis)
    minimum = None if is_planned else _facts.UPSTREAM_MIN_VOTERS
    return _wave_order.with_needed_voters_first(waves, survey.voters, alive, minimum)


def _with_handover(run_plan: RunPlan, survey: Survey, chosen: ChosenWork) -> RunPlan:
    """Add the move of leadership to a managed node from the nodes that lead now."""
    macs = [survey.mac_move.name] if survey.mac_move else []
    successor, former = run_plan["successor"], sorted(chosen.effects.stepping_down & {*survey.leaders, *macs})
    if not (successor and former) or successor in survey.leaders:
        return run_plan
    reverted = _leader_rollback.hosts_file_requests(
        {successor: chosen.nodes[successor]}, survey.text.decode(), former[0]
    )
    return {
        **run_plan,
        "handover": {"former": former, "hosts_file": None if survey.is_rollback else reverted.get(successor)},
        "waves": _leader_change.with_handover(run_plan["waves"], successor, [n for n in former if n not in macs]),
    }


def _with_mac_handover(run_plan: RunPlan, survey: Survey, chosen: ChosenWork) -> RunPlan:
    """Place the Mac's restart among the nodes' work. The Mac only becomes a leader once no node is one."""
    name = survey.mac_move.name if survey.mac_move else survey.first_mac
    if not (name and run_plan["act"]):
        return run_plan
    handover = MacHandover(name=name, after=None, awaited=[])
    run_plan = {**run_plan, "mac_handover": handover, "lease": True}
    if not survey.first_mac:
        handover["after"] = run_plan["successor"] if "handover" in run_plan else None
    if not (survey.mac_move and survey.mac_move.takes_over):
        return run_plan
    former = sorted(chosen.effects.stepping_down & survey.leaders)
    others = list(filter(None, ([node for node in wave if node not in former] for wave in run_plan["waves"])))
    # The stops of the Mac and of the former leaders may need the voters that are down.
    down = set(chosen.diagnosis["work"]["down"]).intersection(survey.voters)
    started = [node for node in others[0] if node in down] if others else []
    alive = chosen.diagnosis["state"]["quorum"]["alive_ids"]
    has_enough_voters = guard.has_enough_voters(name, alive, [survey.voters], run_plan["voters_needed"])
    if started and name in alive and not has_enough_voters:
        handover["after"], handover["awaited"] = started[0], started
    if not former:
        return run_plan
    first = 1 if started else 0
    waves = [*others[:first], *([node] for node in former), *others[first:]]
    hosts_file = None
    if name not in survey.leaders:
        last = former[-1]
        handover["after"], handover["awaited"] = last, [*handover["awaited"], *former]
        requests = _leader_rollback.hosts_file_requests({last: chosen.nodes[last]}, survey.text.decode(), last)
        hosts_file = requests.get(last)
    return {**run_plan, "handover": {"former": former, "hosts_file": hosts_file}, "waves": waves}


def _with_deferred_leader(run_plan: RunPlan, survey: Survey) -> RunPlan:
    """Keep the former leader in the operator's file if the new one only takes over in or after a wave."""
    takes_over_later = run_plan["successor"] or nodes_before_mac(run_plan)
    if run_plan["preferred_leader"] and takes_over_later and not survey.inputs.check_mode:
        return {**run_plan, "former_preference": survey.former_preference}
    return run_plan


def _with_sharing(run_plan: RunPlan, survey: Survey, chosen: ChosenWork) -> RunPlan:
    """Add the nodes that get the hosts file at the end, if the run edits it or starts a machine that is new in it."""
    # A run that repeats an interrupted one finds the edit already made.
    has_edits = any(run_plan[key] for key in ("edits", "misspelt", "listed", "preferred_leader"))
    # So does a run whose file still names the leader from before a failover.
    has_edits = has_edits or bool(survey.request.gone or (survey.request.leader and survey.is_leader_edited))
    adds_machine = not all(_facts.has_started(survey.observations[name]) for name in chosen.work.configure)
    is_due = (
        has_edits or survey.inputs.recovering or run_plan["successor"] or (adds_machine and not survey.is_leader_edited)
    )
    if not is_due or survey.is_rollback or survey.older_file:
        return run_plan
    paths = {
        name: path
        for name, node in chosen.nodes.items()
        if _facts.has_code(node.observation) and not node.settings["hosts_content"]
        if (name in survey.scope or survey.inputs.only_moves_leader)
        and (path := node.observation["hosts_file"]["path"])
        and node.observation["hosts_file"]["exists"]
    }
    if run_plan["act"]:
        return {**run_plan, "hosts_paths": paths}
    behind = [name for name in paths if survey.observations[name]["hosts_file"]["sha256"] != run_plan["digest"]]
    return {**run_plan, "hosts_paths": {name: paths[name] for name in behind}, "act": True} if behind else run_plan


def _with_housekeeping(run_plan: RunPlan, survey: Survey) -> RunPlan:
    """Add the work on maintenance files and staged generations."""
    # A run that makes only some repairs does not decide about the others.
    keep_staged = survey.reached if survey.repairs.is_partial else set(run_plan["configure"])
    tasks = _housekeeping.plan(survey.reached, survey.in_maintenance, keep_staged)
    if not tasks:
        return run_plan
    # Another run may be about to start what it has staged.
    lease = run_plan["lease"] or any("discard" in task for task in tasks.values())
    at_work = sorted({*run_plan["at_work"], *tasks})
    return {**run_plan, "housekeeping": tasks, "act": True, "at_work": at_work, "lease": lease}


def _no_file_changes() -> HostsFilePart:
    return {"edits": {}, "misspelt": [], "listed": None, "preferred_leader": None}


def _no_jobs() -> JobsPart:
    return {
        "jobs": {},
        "selfplay": [],
        "later": {},
        "job_wait": 0.0,
        "cordon": [],
        "at_risk": {},
        "training_risk": "none",
    }


def without_work(run_plan: RunPlan) -> RunPlan:
    """Return the run plan with the same findings, but without any work."""
    no_nodes: WorkPart = {**empty_record(WorkPart), "reachable": run_plan["reachable"]}
    run_plan = {**run_plan, **no_nodes, **_no_file_changes(), "before": {**run_plan["before"], "work": no_work()}}
    run_plan.pop("mac_handover", None)
    run_plan.pop("installations", None)
    run_plan.pop("founding", None)
    run_plan.pop("builds", None)
    run_plan.pop("trainings", None)
    return {**run_plan, **_no_jobs(), "nodes": {}, "refused": {}, "housekeeping": {}, "model_fetch": None, "act": False}


def refused(run_plan: RunPlan, refusals: list[str]) -> RunPlan:
    """Return the run plan without work, and with the reasons for that as its first problems."""
    before = run_plan["before"]
    problems = list(dict.fromkeys([*refusals, *before["problems"]]))
    return {**without_work({**run_plan, "before": {**before, "problems": problems}}), "refusals": refusals}


def before_second_pass(run_plan: RunPlan) -> RunPlan:
    """Return the run plan of a new cluster's first pass, which only corrects the hosts file for the leader."""
    edits: HostsFilePart = {**_no_file_changes(), "edits": run_plan["edits"], "misspelt": run_plan["misspelt"]}
    kept: OptionalPart = {"installations": run_plan["installations"]} if "installations" in run_plan else {}
    return {**without_work(run_plan), **edits, **kept, "act": any(edits.values()), "at_work": run_plan["at_work"]}


def with_outdated_plan(run_plan: RunPlan, plan: SavedPlan, reasons: t.Sequence[str]) -> RunPlan:
    """Return a run plan without work, because it would do more than the saved plan."""
    heading = f"the run would do more than the plan {plan['id']} has shown:"
    return {**without_work(run_plan), "macs": {}, "moved": [heading, *reasons]}


def failed_run_plan(
    expected: t.Sequence[str],
    voters: t.Sequence[str],
    observed: t.Mapping[str, ObserveResult],
    has_cluster: bool = True,
) -> RunPlan:
    """Return the run plan for a failed evaluation. It has no work, only the state of the nodes for the report."""
    views = _inputs.views(observed)
    _views, state = _cluster_state.views_and_state(views, None, expected, voters)
    # If only one voter was checked, no other node can confirm it. No work depends on this count.
    responding = [name for name in voters if state["nodes"][name]["connected"] and state["nodes"][name]["answers"]]
    alive = {*state["quorum"]["alive_ids"], *responding}
    state["quorum"].update({"alive": len(alive), "ok": len(alive) >= state["quorum"]["majority"]})
    statuses = _status.node_statuses(state, {}, views)
    state = state if has_cluster else _cluster_state.without_cluster(state)
    diagnosis: Diagnosis = {
        "evaluated": False,
        "has_cluster": has_cluster,
        "findings": [],
        "state": state,
        "quorum_status": _status.quorum_status(state, _status.spare_voters(state, voters, statuses)),
        "work": no_work(),
        "problems": [],
        "healthy": False,
        "nodes": {
            name: {"connected": statuses[name] == "ok", "status": statuses[name], "findings": []} for name in expected
        },
    }
    return empty(diagnosis)


def empty(diagnosis: Diagnosis) -> RunPlan:
    """Return a run plan that has only a diagnosis."""
    return {
        **OptionalPart(),
        **empty_record(RequiredPart),
        **_no_jobs(),
        **_no_file_changes(),
        "before": summarize(diagnosis),
    }
