# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster whose preferred leader is an unmanaged Mac: Raft, the Mac's death, failover, its return and hand-back."""

from __future__ import annotations

import hashlib
import html
import itertools
import pathlib
import re

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import self_report
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import HEALER_SWITCHES
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _settings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _desired_state, _role_options
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis import _mac_commands
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _rare_heartbeats
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import (
    _headline,
    _next_step,
    _page,
    _preconditions,
    _report,
)
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _heartbeat_wait, _probe_plan
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _waves
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _inputs
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _finalize
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology import _plan
from ansible_collections.ringrift.p2p.tests.support import acts, healthy, uncertain_cluster
from ansible_collections.ringrift.p2p.tests.support.failover_cluster import (
    HOSTS,
    MAC,
    NEW,
    OTHER,
    SWITCH,
    VOTERS,
    WORKER,
    Cluster,
    behind_router,
    hosts,
    report_of,
    waits,
)


@pytest.fixture
def cluster():
    return Cluster()


def nodes_with(judgement, code):
    return {item["node"] for item in judgement["before"]["findings"] if item["code"] == code}


def proposed_leader(report):
    return re.search(r"-e p2p_leader=([^`]+)`", _next_step.next_step(report).why)[1]


def written(judgement, name):
    return "\n".join(str(item.get("content")) for item in judgement["nodes"][name]["files"])


def test_a_stalled_leader_is_checked_again_and_not_replaced(cluster):
    report = report_of(cluster.mac_stalls().judge())
    assert _headline.lines(report)[0] == f"The leader {MAC} is stalled."
    evidence = [f"{MAC} accepts connections, but requests time out", "its last heartbeat arrived 87 s ago"]
    assert evidence in [finding["evidence"] for finding in report["after"]["findings"]]
    assert _next_step.next_step(report).command == "ansible-playbook ringrift.p2p.diagnose"
    judgement = cluster.judge(leader=NEW)
    assert not judgement["waves"] and f"{MAC} is stalled" in str(judgement["before"]["problems"])


def test_a_leader_that_dies_during_the_check_is_not_stalled(cluster):
    cluster.mac_stalls("[Errno 111] Connection refused", "port_closed")[NEW]["not_listening"] = [MAC]
    assert _headline.lines(report_of(cluster.judge()))[0] == f"The leader {MAC} is down."
    assert cluster.judge(leader=NEW)["waves"] == [[NEW]]


@pytest.mark.parametrize("kind", ["timed_out", None])
def test_the_words_of_an_error_do_not_prove_that_the_mac_has_stopped(cluster, kind):
    cluster.mac_stalls("[Errno 111] Connection refused", kind)[NEW]["not_listening"] = [MAC]
    assert not cluster.judge(leader=NEW)["waves"]


# --- Raft ---


def test_a_cluster_that_the_mac_leads_needs_nothing(cluster):
    judgement = cluster.judge()
    assert not judgement["act"] and judgement["before"]["problems"] == []


@pytest.mark.parametrize("elected", VOTERS)
def test_raft_is_switched_off_on_the_voters_and_the_mac_is_not_blamed(cluster, elected):
    judgement = cluster.with_raft().follow(elected).judge()
    blamed = nodes_with(judgement, "RAFT_ELECTS")
    assert len(blamed) == 3 and elected in blamed and not nodes_with(judgement, "LEADER_ASTRAY")
    assert sorted(judgement["waves"]) == sorted([name] for name in blamed)
    assert all("RINGRIFT_RAFT_ENABLED=false" in written(judgement, name) for name in blamed)
    assert waits(judgement) and judgement["leader"] == MAC


def with_raft_leader(cluster, elected):
    for name in VOTERS:
        status = {"swim_raft": {"raft": {"is_leader": name == elected}}}
        cluster[name]["self_reports"] = {name: self_report.summarize({}, status, None)}
    return cluster.with_raft()


@pytest.mark.parametrize("elected", VOTERS)
def test_rafts_leader_restarts_last_even_if_it_follows_the_mac_at_the_moment(cluster, elected):
    waves = with_raft_leader(cluster, elected).judge()["waves"]
    assert len(waves) == 3 and waves[-1] == [elected]


@pytest.mark.parametrize("leader_at_the_check", [MAC, VOTERS[0]])
def test_restarts_that_switch_raft_off_need_no_agreement_whatever_the_check_saw(cluster, leader_at_the_check):
    judgement = cluster.with_raft().follow(leader_at_the_check).judge()
    assert judgement["before"]["state"]["leader_agreed"] == (leader_at_the_check == MAC)
    wave = None
    for _number in judgement["waves"]:
        outcomes = {name: acts.restarted(leader=MAC) for name in judgement["touched"]}
        wave = _waves.next_wave(acts.state(judgement, outcomes, wave), 0.0)
        assert wave["nodes"] and not wave["leader_required"]
    assert len(wave["past"]) == 3


@pytest.mark.parametrize("leader_at_the_check", [MAC, VOTERS[0]])
def test_a_rollback_that_switches_raft_on_needs_no_agreement_whatever_the_check_saw(cluster, leader_at_the_check):
    repair = cluster.with_raft().follow(leader_at_the_check).judge()
    stored = [repair["nodes"][name]["situation"] for name in nodes_with(repair, "RAFT_ELECTS")]
    assert [situation["leader_agreed"] for situation in stored] == [False] * 3


@pytest.mark.parametrize(("at_the_plan", "at_the_run"), [(MAC, VOTERS[-1]), (VOTERS[-1], MAC), (VOTERS[-1], VOTERS[0])])
def test_a_saved_plan_against_raft_holds_whoever_leads_at_the_moment(cluster, at_the_plan, at_the_run):
    def preconditions(judgement):
        return _preconditions.collect(judgement, cluster.observed, "keep_trainings")

    plan = with_raft_leader(cluster, at_the_plan).follow(at_the_plan).judge()
    saved = preconditions(plan)
    run = with_raft_leader(cluster, at_the_run).follow(at_the_run).judge(planned=_finalize.nodes_to_restart(plan))
    assert _preconditions.differences(saved, preconditions(run)) == []
    assert _preconditions.differences(saved, preconditions(cluster.judge()))


def test_voters_that_are_down_start_without_raft_even_if_quorum_is_lost(cluster):
    uncertain_cluster.down(cluster.with_raft().observed, *VOTERS[:3])
    judgement = cluster.judge()
    assert nodes_with(judgement, "RAFT_ELECTS") == set(VOTERS[:3]) and judgement["waves"] == [sorted(VOTERS[:3])]


@pytest.mark.parametrize("source", ["raft", "switch"])
def test_the_only_leader_is_not_taken_away_while_the_mac_is_dead(cluster, source):
    if source == "raft":
        cluster.with_raft()
    else:
        cluster[NEW]["coordinator_environment"] = [SWITCH]
    assert cluster.mac_died().follow(NEW).judge()["touched"] == []


# --- the Mac is dead ---


@pytest.mark.parametrize(("seconds", "named"), list(itertools.product([11.0, 100.0, None], [MAC, None])))
def test_a_dead_mac_is_the_first_line_and_its_start_is_next(cluster, seconds, named):
    judgement = cluster.mac_died(seconds).follow(named).judge()
    report = report_of(judgement)
    assert MAC not in judgement["before"]["state"]["connected_ids"] and not judgement["act"]
    assert _headline.lines(report)[0] == f"The leader {MAC} is down."
    assert _next_step.next_step(report).command == _mac_commands.restart(MAC)
    assert proposed_leader(report) in VOTERS


@pytest.mark.parametrize("named", [MAC, None])
def test_a_leader_that_is_reported_as_down_is_not_also_counted_as_unknown(cluster, named):
    report = report_of(cluster.mac_died().follow(named).judge())
    assert report["after"]["unknown"] == [MAC]
    assert _headline.lines(report) == _headline.cluster_lines(report["after"]) == [f"The leader {MAC} is down."]


@pytest.mark.parametrize(("unknown", "muted"), [([NEW], False), ([MAC, NEW], False), ([MAC], True)])
def test_unknown_nodes_are_counted_unless_the_headline_covers_all_of_them(cluster, unknown, muted):
    after = {**report_of(cluster.mac_died().judge())["after"], "unknown": unknown}
    after["connected"] = after["expected"] - len(unknown)
    if muted:
        after["findings"] = [{**item, "muted": {"until": "2099-01-01", "reason": "x"}} for item in after["findings"]]
    lines = _headline.cluster_lines(after)
    assert (f"The leader {MAC} is down." in lines) is not muted
    assert lines[-1] == f"The state of {len(unknown)} of {after['expected']} nodes is unknown."


def test_the_proposed_leader_is_a_voter_without_jobs_that_runs_may_change(cluster):
    for name in VOTERS[2:]:
        cluster[name]["jobs"] = {"training": 1}
    judgement = cluster.mac_died().judge(maintenance={VOTERS[0]: "a new disk"})
    assert proposed_leader(report_of(judgement)) == VOTERS[1]


@pytest.mark.parametrize(("excluded", "proposes"), [(VOTERS, False), ([NEW], False), ([WORKER], True)])
def test_no_leader_is_proposed_if_the_limit_excludes_a_likely_one(cluster, excluded, proposes):
    observed = _rare_heartbeats.with_recent_heartbeats(cluster.mac_died().observed, VOTERS)
    outside = {name: observed.pop(name)["observation"]["view"] for name in excluded}
    judgement = uncertain_cluster.judge(observed, hosts(MAC), outside=outside)
    report = _report.build(judgement["before"], None, {}, {"diagnose_only": True, "limit": ",".join(observed)})
    assert proposed_leader(report) in (VOTERS if proposes else ["<node>"])


@pytest.mark.parametrize("case", ["explained", "no variable", "just began", "third leader", "only leader", "limit"])
def test_two_leaders_are_only_watched_if_the_variable_does_not_explain_them(cluster, case):
    for name in (WORKER, NEW) if case == "third leader" else (WORKER,):
        cluster[name]["view"].update(role="leader", roles_seen=["follower"] * (case == "just began") + ["leader"])
    for node in cluster.all():
        node["running"]["environment"] = {}
    cluster[WORKER]["running"]["environment"] = {"RINGRIFT_IS_COORDINATOR": str(case != "no variable").lower()}
    if case == "only leader":
        cluster.mac_follows(WORKER)
    views = {**_inputs.views(cluster.observed), MAC: cluster.mac}
    if case == "limit":
        del cluster.observed[WORKER]
    assert _probe_plan.settings_explain_leaders({"heard": [MAC]}, cluster.observed, views) is (case == "explained")


def takes_over_repeatedly(cluster, name, seconds_ago=10.0):
    last = cluster[name]["time"] - seconds_ago
    message = f"[LeaderMaintenance] Refreshed leadership for {name} (refresh #5)"
    entry = {"level": "warning", "logger": "loop", "message": message, "exception": None, "place": None}
    cluster[name]["journal"]["errors"] = [{**entry, "count": 5, "first": last - 120.0, "last": last}]
    return cluster


def test_a_node_that_only_leads_between_checks_is_reported_and_not_restarted(cluster):
    judgement = takes_over_repeatedly(cluster, NEW).judge()
    assert _headline.lines(report_of(judgement)) == [f"{NEW}: The node keeps making itself a second leader."]
    assert _next_step.next_step(report_of(judgement)).command.endswith(f"restart -l {NEW}") and judgement["waves"] == []


@pytest.mark.parametrize("case", ["over", "has the variable", "should lead"])
def test_takeovers_need_no_operator_if_they_are_over_repairable_or_intended(cluster, case):
    takes_over_repeatedly(cluster, NEW, 300.0 if case == "over" else 10.0)
    cluster[NEW]["coordinator_environment"] = [SWITCH] * (case == "has the variable")
    assert not nodes_with(cluster.judge(NEW if case == "should lead" else MAC), "LEADER_FORCED")


def test_a_mac_that_only_shows_in_heartbeats_is_not_down(cluster):
    for seen in cluster.all():
        seen["others"] = {MAC: None}
    judgement = cluster.judge()
    assert judgement["before"]["problems"] == [] and not nodes_with(judgement, "LEADER_DOWN")


@pytest.mark.parametrize(("seconds", "awaited"), [(11.0, [MAC]), (100.0, [])])
def test_only_a_mac_with_a_recent_heartbeat_is_waited_for_and_no_election_is_awaited(cluster, seconds, awaited):
    observed = _rare_heartbeats.with_recent_heartbeats(cluster.mac_died(seconds).observed, VOTERS)
    setup = _probe_plan.plan_probes(hosts(MAC).encode(), "hosts.yaml", healthy.SETTINGS, list(observed))
    setup["settings"] = healthy.SETTINGS
    views = {name: item["observation"]["view"] for name, item in observed.items()}
    assert _heartbeat_wait.awaited_nodes(setup, observed, views, setup["expected"]) == awaited
    assert not _probe_plan.leader_in_doubt(setup, views)


def test_a_run_repairs_the_rest_and_does_not_wait_for_a_dead_mac(cluster):
    uncertain_cluster.down(cluster.mac_died().observed, WORKER)
    judgement = cluster.judge()
    assert (
        judgement["waves"] == [[WORKER]]
        and "LEADER_DOWN" in judgement["unsolvable_problems"][0]
        and not waits(judgement)
    )


def test_a_run_does_not_wait_for_a_leader_after_it_skipped_a_voter_with_raft(cluster):
    judgement = cluster.with_raft().follow(NEW).judge()
    assert not waits(judgement, acts.restarted(left=True, left_cause="1 training job still runs"))


def test_the_followers_watch_the_voters_that_keep_raft(cluster):
    judgement = cluster.with_raft([*VOTERS[:4], WORKER]).follow(NEW).judge()
    checks = {name: {"p2p_observed": {"observation": cluster[name]}} for name in (*VOTERS, WORKER)}
    candidates = _finalize.raft_candidates(acts.state(judgement, hosts=checks), checks)
    assert candidates.keys() == set(VOTERS[:4]) - nodes_with(judgement, "RAFT_ELECTS")
    assert len(candidates) == 2 and all(candidates.values())


# --- failover ---


@pytest.mark.parametrize("new", [NEW, WORKER])
@pytest.mark.parametrize("by_hand", [False, True])
def test_failover_restarts_only_the_new_leader(cluster, new, by_hand):
    judgement = cluster.mac_died().judge(new) if by_hand else cluster.mac_died().judge(leader=new)
    assert judgement["waves"] == [[new]] and judgement["touched"] == [new]
    assert judgement["preferred_leader"] == (None if by_hand else new)
    assert f"preferred_leader: {new}\n" in written(judgement, new)
    assert "RINGRIFT_IS_COORDINATOR=true" in written(judgement, new)
    assert waits(judgement) and judgement["leader"] == new and judgement["unsolvable_problems"] == []


def test_the_new_leader_restarts_before_other_nodes(cluster):
    uncertain_cluster.down(cluster.mac_died().with_raft().observed, WORKER)
    waves = cluster.judge(leader=NEW)["waves"]
    assert waves[:2] == [[NEW], [WORKER]] and len(waves) == 4


def test_raft_without_a_quorum_causes_no_restart_in_a_failover(cluster):
    assert cluster.mac_died().with_raft([OTHER]).judge(leader=NEW)["waves"] == [[NEW]]


@pytest.mark.parametrize("earlier_release", [False, True])
@pytest.mark.parametrize("more", ["", f"coordinator_nodes: [{MAC}]\n"])
def test_a_new_leader_does_not_change_the_generation_of_other_nodes(cluster, earlier_release, more, monkeypatch):
    def node(preferred):
        text = hosts(preferred, more)
        parsed = _inputs.read_cluster(text.encode(), "hosts.yaml", healthy.SETTINGS)
        observations = {name: cluster[name] for name in cluster.observed}
        return _plan.plan(parsed, observations)["nodes"][WORKER]

    cluster[WORKER]["written"]["generation"] = f"{_desired_state.IDENTITY_PREFIX}0"
    with monkeypatch.context() as patch:
        if earlier_release:
            patch.setattr(_plan._Planner, "_coordinators_for", lambda self, _name: self.cluster["coordinators"])
        started_with = node(MAC)["hosts_digest"]
    for preferred in (MAC, NEW):
        now = node(preferred)
        assert (now["hosts_digest"] == started_with) or earlier_release
        assert started_with in [variant["hosts_digest"] for variant in [now, *now["before_failover"]]]


@pytest.mark.parametrize("switch", [True, False])
def test_a_managed_leader_steps_down_after_the_new_one_has_restarted(cluster, switch):
    judgement = cluster.mac_died().taken_over_by(OTHER, switch).judge(OTHER, leader=NEW)
    assert judgement["waves"] == [[NEW], [OTHER]] and judgement["nodes"][OTHER]["reset_leader"]
    assert "RINGRIFT_IS_COORDINATOR=true" not in written(judgement, OTHER)
    first = _waves.next_wave(acts.state(judgement), 0.0)
    assert first["nodes"] == [NEW] and not first["leader_required"]
    # If jobs keep the new leader from restarting, the former one has to stay.
    skipped = {NEW: acts.restarted(left=True, left_cause="1 training job still runs")}
    second = _waves.next_wave(acts.state(judgement, skipped, first), 1.0)
    assert second["nodes"] == [] and f"{NEW} was not restarted" in second["stopped"]
    # The same applies to a rollback.
    judgement["nodes"][NEW]["back"] = {"state": "restarted", "connected": True}
    assert f"{NEW} was not restarted" in _waves.next_wave(acts.state(judgement, skipped, first), 1.0)["stopped"]


def test_the_same_command_again_changes_nothing(cluster):
    judgement = cluster.mac_died().taken_over_by(NEW).spread(NEW).judge(NEW, leader=NEW)
    assert not judgement["act"] and judgement["before"]["problems"] == []


def test_the_same_command_only_shares_the_hosts_file_with_nodes_that_have_missed_it(cluster):
    judgement = cluster.mac_died().taken_over_by(NEW).judge(NEW, leader=NEW)
    assert judgement["hosts_paths"]
    assert judgement["waves"] == judgement["configure"] == []


@pytest.mark.parametrize(
    ("prepare", "leader", "inputs", "reason"),
    [
        (lambda cluster: None, NEW, {}, "mac-studio still leads"),
        (Cluster.mac_died, NEW, {"maintenance": {NEW: "a new disk"}}, "is in maintenance"),
        (lambda cluster: cluster.mac_died().observed.update({NEW: uncertain_cluster.NO_SSH}), NEW, {}, "over SSH"),
        (lambda cluster: cluster.mac_died().observed.pop(NEW), NEW, {}, "--limit excludes"),
        (Cluster.mac_died, "somebody", {}, "not in hosts.yaml"),
        (Cluster.mac_died, MAC, {}, "does not respond"),
        (Cluster.mac_died, NEW, {"previews": {}}, "cannot be combined"),
    ],
)
def test_a_failover_that_would_leave_no_leader_or_two_is_refused(cluster, prepare, leader, inputs, reason):
    prepare(cluster)
    judgement = cluster.judge(leader=leader, **inputs)
    assert not judgement["act"] and judgement["preferred_leader"] is None
    assert re.search(reason, " ".join(judgement["refusals"]))


def test_the_name_is_validated_before_any_node_is_queried():
    def resolved(name):
        return _inputs.resolve_names({**healthy.SETTINGS, "p2p_leader": name}, HOSTS.encode(), "hosts.yaml")[
            "p2p_leader"
        ]

    assert (resolved(" Vultr-1"), resolved("")) == (NEW, "")
    for name in ("vultr-1,nebius-2", "<node>", "vultr-*"):
        with pytest.raises(_inputs.RunError, match="p2p_leader"):
            resolved(name)


# --- the Mac returns ---


def test_a_returned_mac_is_reported_with_the_command_to_run_on_it(cluster):
    judgement = cluster.taken_over_by(NEW).judge(NEW)
    assert nodes_with(judgement, "LEADER_UNMANAGED") == {MAC} and not judgement["act"]
    assert _next_step.next_step(report_of(judgement)).command == _mac_commands.restart(MAC)


@pytest.mark.parametrize("more", ["", f"coordinator_nodes: [{NEW}]\n"])
def test_leadership_is_handed_back_to_a_mac_that_leads(cluster, more):
    judgement = cluster.taken_over_by(NEW).judge(NEW, leader=MAC, more=more)
    assert judgement["waves"] == [[NEW]] and judgement["preferred_leader"] == MAC
    assert judgement["nodes"][NEW]["reset_leader"] and "RINGRIFT_IS_COORDINATOR=true" not in written(judgement, NEW)


def test_a_mac_that_follows_has_to_be_made_leader_first(cluster):
    judgement = cluster.taken_over_by(NEW).mac_follows(NEW).judge(NEW, leader=MAC)
    assert not judgement["act"] and judgement["required_step"]["command"] == _mac_commands.set_leader(MAC, MAC)


# --- --limit ---


def test_voters_that_are_queried_over_ssh_count_by_their_recent_heartbeats(cluster):
    hung, responding = VOTERS[:2], VOTERS[2:]
    uncertain_cluster.silent(cluster.observed, *hung)
    for name in responding:
        for record in cluster[name]["view"]["peers"].values():
            record.update(moved=False, quiet_for=20.0)
    asked = [{"item": name, "observation": cluster[name]} for name in VOTERS]
    cluster[WORKER].update(others=dict.fromkeys(VOTERS))
    inside = uncertain_cluster.down({WORKER: cluster.observed[WORKER]}, WORKER)
    inside = _rare_heartbeats.with_recent_heartbeats(_probe_plan.with_outside_voters(inside, asked), VOTERS)
    setup = _probe_plan.plan_probes(HOSTS.encode(), "hosts.yaml", healthy.SETTINGS, [WORKER])
    text = HOSTS.replace(f"  {WORKER}:\n", f"  {WORKER}:\n    nat_blocked: true\n")
    text = text.replace("    p2p_voter: true\n", "    p2p_voter: true\n    relay_capable: true\n")
    judgement = uncertain_cluster.judge(inside, text, outside=_probe_plan.views_outside(setup, inside, asked))
    assert judgement["before"]["state"]["quorum"]["alive_ids"] == responding
    relays = judgement["plan"]["relays"]["assignments"][WORKER]
    assert len(relays) == 2 and set(relays) <= set(responding)


def test_no_registered_result_is_taken_for_a_misspelt_setting():
    """A playbook may begin a second run while the results of the first one are still set."""
    tasks = "".join(path.read_text("utf-8") for path in pathlib.Path(__file__).parents[5].glob("roles/*/tasks/*.yml"))
    registered = set(re.findall(r"register: (\w+)", tasks))
    assert len(registered) > 20 and _settings.find_misspelt(registered, _role_options.options("p2p")) == {}


def test_a_voter_is_proposed_before_a_standby_coordinator_that_is_no_voter(cluster):
    text = hosts(MAC).replace(f"  {WORKER}:\n", f"  {WORKER}:\n    standby: true\n")
    text = re.sub(r"standby: true\n((?:    .*\n)*?)    role: .*\n", r"role: standby_coordinator\n\1", text)
    observed = _rare_heartbeats.with_recent_heartbeats(cluster.mac_died().observed, VOTERS)
    assert proposed_leader(report_of(uncertain_cluster.judge(observed, text))) in VOTERS
    assert cluster.judge(leader=WORKER)["successor"] == WORKER


def test_the_healers_are_only_switched_off_on_the_node_that_takes_over(cluster):
    no_healers = {"orchestrator_remote_healers": False}
    assert not cluster.judge(node_settings=no_healers)["touched"]
    judgement = cluster.mac_died().judge(leader=VOTERS[0], node_settings=no_healers)
    assert [name for name in judgement["configure"] if "HEALING_ENABLED=" in written(judgement, name)] == VOTERS[:1]


@pytest.mark.parametrize("is_older", [True, False])
def test_a_repaired_node_does_not_get_an_outdated_hosts_file(cluster, is_older):
    for seen in cluster.all():
        seen["hosts_file"].update(sha256="other", exists=True, modified=seen["time"])
    uncertain_cluster.down(cluster.observed, WORKER)
    work = cluster.judge(saved=("ours", 1.0 if is_older else healthy.NOW))["nodes"][WORKER]
    assert any(entry["path"].endswith("distributed_hosts.yaml") for entry in work["files"]) is not is_older


def test_a_newer_hosts_file_that_only_has_the_requested_leader_is_no_obstacle(cluster):
    edited = hashlib.sha256(hosts(NEW).encode()).hexdigest()
    for seen in cluster.mac_died().spread(NEW).all():
        seen["hosts_file"].update(sha256=edited, modified=seen["time"])
    judgement = cluster.judge(leader=NEW, saved=("older", 1.0))
    assert not nodes_with(judgement, "HOSTS_FILE_OLDER") and judgement["waves"] == [[NEW]]


def test_a_newer_hosts_file_of_the_voters_is_fetched_before_a_failover(cluster):
    for seen in cluster.mac_died().all():
        seen["hosts_file"].update(sha256="newer", modified=seen["time"])
    command = _next_step.next_step(report_of(cluster.judge(saved=("older", 1.0)))).command
    assert command == f"ansible-playbook ringrift.p2p.fetch_hosts_file -l {VOTERS[0]}"


def test_a_failover_does_not_call_a_dead_leader_a_disagreement(cluster):
    findings = cluster.mac_died().judge(leader=NEW)["before"]["findings"]
    assert [item["summary"] for item in findings if item["code"] == "LEADER_DISAGREEMENT"] == ["No node acts as leader"]


@pytest.mark.parametrize(("error", "age"), [("Connection refused", 14.0), ("No route to host", 14.0)])
def test_a_mac_that_does_not_respond_is_awaited_for_its_next_heartbeat(cluster, error, age):
    text, settings = hosts(MAC).encode(), {**healthy.SETTINGS, "p2p_window": 180}
    setup = {**_probe_plan.plan_probes(text, "hosts.yaml", settings, list(cluster.observed)), "settings": settings}
    for seen in cluster.mac_died(age).all():
        attempt = {"tcp": False, "refused": True, "health": False, "error": error}
        seen["candidates"].update(dict.fromkeys(setup["others"][MAC], attempt))
    views = {name: item["observation"]["view"] for name, item in cluster.observed.items()}
    wait = _heartbeat_wait.plan_wait(text, "hosts.yaml", setup, cluster.observed, views, [MAC])
    assert wait["patience"] == _heartbeat_wait.SHORT_WAIT_SECONDS


@pytest.mark.parametrize(("named", "is_brief"), [([], True), ([VOTERS[1]], False)], ids=["no leader", "another one"])
def test_a_voter_that_only_names_no_leader_is_not_watched_like_an_election(cluster, named, is_brief):
    text = hosts(MAC).encode()
    setup = _probe_plan.plan_probes(text, "hosts.yaml", healthy.SETTINGS, list(cluster.observed))
    views = {MAC: cluster.mac, **{name: item["observation"]["view"] for name, item in cluster.observed.items()}}
    views[VOTERS[0]].update(leader_id=next(iter(named), None), leaders_seen=named)
    check = _probe_plan.plan_leader_check(text, "hosts.yaml", {**setup, "settings": healthy.SETTINGS}, views)
    assert check["stable_for"] == (0 if is_brief else check["seconds"])


def test_the_report_shows_how_to_switch_the_macs_healers_off(cluster):
    page = html.unescape(_page.as_html(report_of(cluster.judge())))
    assert " and ".join(HEALER_SWITCHES) in page
    assert _mac_commands.restart(MAC) in page


@pytest.mark.parametrize("by_edit", [False, True])
@pytest.mark.parametrize("leads", [False, True])
def test_a_mac_that_cannot_be_queried_only_replaces_the_leader_if_it_claims_the_lead(cluster, leads, by_edit):
    behind_router(cluster, leads)
    run_plan = cluster.judge(MAC) if by_edit else cluster.judge(NEW, leader=MAC)
    assert run_plan["waves"] == [[NEW]] * leads
    if not leads:
        assert "its heartbeats do not show that it leads" in run_plan["refusals"][0]
        assert run_plan["required_step"]["command"] == _mac_commands.set_leader(MAC, MAC)


@pytest.mark.parametrize("leads", [False, True])
def test_a_second_leader_that_no_node_follows_is_reported(cluster, leads):
    assert nodes_with(behind_router(cluster, leads).judge(NEW), "LEADER_UNMANAGED") == ({MAC} if leads else set())


@pytest.mark.parametrize("leaderless", [VOTERS[:1], VOTERS], ids=["one voter", "all voters"])
def test_no_failover_is_advised_while_the_leaders_heartbeats_arrive(cluster, leaderless):
    cluster.mac.update(
        answers=False, error="/status of 192.0.2.90:8770: timed out", error_kind="timed_out", window=11.0
    )
    for name in leaderless:
        cluster[name]["view"].update(leader_id=None, leaders_seen=[])
    step = _next_step.next_step(report_of(cluster.judge()))
    assert "stall" in step.why and "p2p_leader" not in step.why and step.command.endswith("diagnose")
