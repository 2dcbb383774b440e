# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every cause of a change of leader meets the same checks and the same procedure."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._outcome import NodeOutcome, OutcomeStatus
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._request import Request
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _headline, _next_step
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _recovery, _removal, _waves
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _hosts_file_sharing, _revert_node, _soak
from ansible_collections.ringrift.p2p.tests.support import acts, healthy, uncertain_cluster
from ansible_collections.ringrift.p2p.tests.support.failover_cluster import (
    MAC,
    NEW,
    OTHER,
    STABILIZE,
    SWITCH,
    VOTERS,
    WORKER,
    Cluster,
    behind_router,
    hosts,
    report_of,
    waits,
)
from ansible_collections.ringrift.p2p.tests.support.leader_previews import preview

OLD = OTHER
VARIABLE, RAFT = "RINGRIFT_IS_COORDINATOR", "RINGRIFT_RAFT_ENABLED"
PROTECT = {"task": "protect", "p2p_tags": []}


def led_by(name, switch=True):
    return Cluster().mac_died().taken_over_by(name, switch).spread(name)


def only(cluster, *names):
    """Apply --limit. The nodes in it query the other voters."""
    others = {name: cluster[name]["view"] for name in VOTERS if name not in names}
    cluster.observed = {name: cluster.observed[name] for name in names}
    for seen in cluster.all():
        seen["others"] = {**seen["others"], **others}
    return cluster


def assert_refused(judgement, reason):
    assert not judgement["act"] and not judgement["touched"] and reason in " ".join(judgement["refusals"])
    assert judgement["refusals"][0] in judgement["before"]["problems"]


def assert_hands_over(judgement, former, successor):
    assert judgement["waves"] == [[successor], [former]] and judgement["successor"] == successor
    assert judgement["nodes"][former]["reset_leader"] and not judgement["nodes"][successor]["reset_leader"]
    assert judgement["leader"] == successor and waits(judgement) and not judgement["expects_leader"]


# --- edits of the hosts file ---


@pytest.mark.parametrize("on_nodes", [MAC, None])
def test_an_edit_is_refused_like_the_option_while_the_mac_leads(on_nodes):
    cluster = Cluster().spread(on_nodes)
    edit, option = cluster.judge(NEW), cluster.judge(on_nodes, leader=NEW)
    assert_refused(edit, f"{MAC} still leads")
    assert (
        edit["refusals"][0] == option["refusals"][0] and "preferred_leader in hosts.yaml differs" in edit["refusals"][1]
    )
    assert (
        _headline.lines(report_of(edit))[0]
        == f"{MAC} leads although {NEW} should, and only a run on {MAC} can change it."
    )
    for judgement in (edit, option):
        assert _next_step.next_step(report_of(judgement)).command.endswith(f"restart -l {MAC} -e p2p_leader={NEW}")


@pytest.mark.parametrize("on_nodes", [OLD, None])
@pytest.mark.parametrize("switch", [True, False])
def test_a_changed_or_added_key_moves_leadership(on_nodes, switch):
    assert_hands_over(led_by(OLD, switch).spread(on_nodes).judge(NEW), OLD, NEW)


@pytest.mark.parametrize("switch", [True, False])
def test_a_removed_key_hands_over_to_the_declared_coordinator(switch):
    assert_hands_over(led_by(OLD, switch).judge(None, more=f"coordinator_nodes: [{NEW}]\n"), OLD, NEW)


def test_a_removed_key_makes_no_leader_beside_the_mac():
    cluster = Cluster()
    uncertain_cluster.down(cluster.observed, WORKER)
    assert cluster.judge(None, more=f"coordinator_nodes: [{NEW}]\n")["touched"] == [WORKER]


@pytest.mark.parametrize(("prepare", "reason"), [(Cluster.mac_died, "does not respond"), (None, "as a follower")])
def test_a_file_that_prefers_a_mac_which_does_not_lead_is_not_spread(prepare, reason):
    cluster = Cluster().taken_over_by(NEW).spread(NEW).mac_follows(NEW)
    uncertain_cluster.down((prepare(cluster) if prepare else cluster).observed, WORKER)
    assert_refused(cluster.judge(MAC), reason)


# --- runs that only do a part ---


@pytest.mark.parametrize(("limit", "excluded"), [([NEW], OLD), ([OLD], NEW), ([WORKER], NEW)])
def test_a_limit_cannot_split_a_change_of_leader(limit, excluded):
    cluster = led_by(OLD)
    if NEW not in limit:
        uncertain_cluster.down(cluster.observed, WORKER)
        cluster[OLD]["view"]["voter_node_ids"] = ["gone-1", "gone-2", OLD]
    judgement = only(cluster, *limit).judge(NEW)
    assert_refused(judgement, f"--limit excludes {excluded}")
    assert _next_step.next_step(report_of(judgement)).command == STABILIZE


def test_tags_cannot_split_a_change_of_leader():
    judgement = led_by(OLD, switch=False).judge(NEW, settings={"p2p_tags": ["gpu_roles"]})
    assert_refused(judgement, f"the tags exclude {OLD}")


def test_protect_does_not_spread_an_edit():
    cluster = led_by(OLD)
    for seen in cluster.all():
        seen["protection"] = {"keeper": False, "watcher": False, "hang_seconds": None, "last_hang": None}
    assert WORKER in cluster.judge(OLD, settings=PROTECT)["configure"]
    assert_refused(cluster.judge(NEW, settings=PROTECT), f"protect does not restart {NEW}")


def test_a_former_leader_in_maintenance_keeps_leading_alone():
    assert_refused(led_by(OLD).judge(NEW, maintenance={OLD: "a new disk"}), f"{OLD} is in maintenance")


def test_a_former_leader_that_the_run_might_skip_for_its_jobs_keeps_leading_alone():
    cluster = led_by(OLD)
    cluster[OLD]["jobs"] = {"training": 1}
    assert_refused(cluster.judge(OLD, leader=NEW), "p2p_busy=restart")
    assert_hands_over(cluster.judge(OLD, leader=NEW, settings={"p2p_busy": "restart"}), OLD, NEW)


def test_a_new_leader_that_is_skipped_keeps_no_files_that_would_make_it_lead_later():
    assert not led_by(OLD).judge(NEW)["nodes"][NEW]["keeps_files"]


def test_a_recovery_that_would_add_a_leader_changes_nothing():
    judgement = Cluster().judge(NEW, recovering=True)
    recovery = _recovery.Recovery(b"", {WORKER: {"p2p_voter": True}}, None, [NEW], [])
    assert_refused(_recovery.with_new_voters(judgement, recovery), f"{MAC} still leads")


def test_after_a_failover_that_stops_halfway_the_hosts_file_names_the_former_leader():
    state = acts.state(led_by(OLD).judge(OLD, leader=NEW), p2p_hosts_edited={"backup_file": "hosts.bak"})
    assert _hosts_file_sharing.final_leader(state) == OLD


def test_the_former_leader_steps_down_before_any_other_node_restarts():
    cluster = led_by(OLD)
    uncertain_cluster.down(cluster.observed, WORKER)
    judgement = cluster.judge(NEW)
    first = _waves.next_wave(acts.state(judgement), 0.0)
    assert _waves.upcoming(acts.state(judgement, {NEW: acts.restarted()}), first) == [OLD]


@pytest.mark.parametrize(
    ("status", "results", "reverted"),
    [
        ("done", {"restart": {"changed": True}}, False),
        ("done", {}, True),
        ("skipped", {"restart": {"left": True}}, True),
        ("failed", {"failure": {"failed_at": "guard"}}, True),
        ("reverted", {"failure": {"failed_at": "join"}}, True),
        # The former leader is down, or may be.
        ("failed", {"failure": {"failed_at": "start"}}, False),
        ("unknown", {"failure": {"unreachable": True}}, False),
    ],
)
def test_the_new_leader_is_reverted_if_the_former_one_still_leads(status, results, reverted):
    judgement = led_by(OLD).judge(NEW)
    wave = _waves.next_wave(acts.state(judgement), 0.0)
    started = NodeOutcome(files={"changed": True}, restart={"changed": True}, process={"pid": 2})
    state = acts.state(judgement, {NEW: started, OLD: NodeOutcome(OutcomeStatus(status), **results)}, wave)
    assert _soak.reverting_waves(state) == [[NEW]] * reverted
    assert _revert_node.revert_options(state, NEW, wave)["reset_leader"]
    assert judgement["handover"]["hosts_file"]["preferred_leader"] == OLD


# --- states without an edit ---


def test_a_stopped_leader_is_not_started_beside_a_returned_mac_but_other_nodes_are():
    cluster = Cluster().spread(NEW)
    uncertain_cluster.down(cluster.observed, NEW, WORKER)
    judgement = cluster.judge(NEW)
    assert judgement["touched"] == [WORKER] and f"{MAC} still leads" in judgement["refused"][NEW][0]


def test_a_stopped_former_leader_starts_as_a_follower():
    cluster = led_by(NEW)
    cluster[OLD]["coordinator_environment"] = [SWITCH]
    uncertain_cluster.down(cluster.observed, OLD)
    assert cluster.judge(NEW)["nodes"][OLD]["reset_leader"]


def test_a_second_leader_whose_hosts_file_was_replaced_since_its_start_restarts():
    cluster = led_by(NEW)
    cluster[OLD]["view"].update(role="leader", roles_seen=["leader"], leader_id=OLD, leaders_seen=[OLD])
    cluster[OLD].update(forced_leader=True)
    assert cluster.judge(NEW)["nodes"][OLD]["state"] == "started"
    cluster[OLD]["hosts_file"]["modified"] = healthy.NOW
    work = cluster.judge(NEW)["nodes"][OLD]
    assert work["state"] == "restarted" and work["reset_leader"]


def test_a_stale_hosts_file_does_not_take_back_another_controllers_failover():
    cluster = led_by(NEW)
    for seen in cluster.all():
        seen["hosts_file"]["modified"] = healthy.NOW
    judgement = cluster.judge(OLD, saved=("stale", healthy.NOW - 3600))
    assert (judgement["leader"], judgement["waves"]) == (NEW, [])


@pytest.mark.parametrize("preferred", [OLD, NEW])
def test_a_stale_hosts_file_makes_no_second_leader_step_down(preferred):
    cluster = led_by(NEW).taken_over_by(OLD).spread(NEW)
    for seen in cluster.all():
        seen["hosts_file"]["modified"] = healthy.NOW
    judgement = cluster.judge(preferred, saved=("stale", healthy.NOW - 3600))
    assert not judgement["waves"]
    assert "fetch_hosts_file" in _next_step.next_step(report_of(judgement)).command


# --- rollbacks ---


FAILOVER = {OLD: preview(OLD, True), NEW: preview(OLD, False)}
FAILOVER_FROM_MAC = {NEW: preview(MAC, False, agreed=False)}


@pytest.mark.parametrize("by_option", [True, False])
def test_the_rollback_of_a_failover_is_a_failover(by_option):
    judgement = led_by(NEW).judge(NEW, previews=FAILOVER, hosts_backup=hosts(OLD) if by_option else None)
    assert_hands_over(judgement, NEW, OLD)
    requests = [*judgement["hosts_copies"].values(), judgement["nodes"][OLD]["back"]["hosts_file"]]
    assert WORKER in judgement["hosts_copies"] and {request["preferred_leader"] for request in requests} == {OLD}


def test_a_rollback_reports_the_nodes_that_it_may_not_restart():
    previews = {WORKER: preview(NEW, False)}
    judgement = led_by(NEW).judge(NEW, previews=previews, node_settings={"orchestrator_restart": False})
    assert not judgement["waves"] and "needs a restart" in judgement["refused"][WORKER][0]


def test_a_failover_by_an_earlier_release_is_rolled_back_in_the_same_way():
    cluster = led_by(NEW)
    cluster[OLD]["coordinator_environment"] = [{**SWITCH, "effective": False}]
    cluster[NEW]["coordinator_environment"] = [{**SWITCH, "location": "/etc/ringrift/p2p.conf"}]
    previews = {name: preview(None, None) for name in (OLD, NEW)}
    assert_hands_over(cluster.judge(NEW, previews=previews, hosts_backup=hosts(None)), NEW, OLD)


def test_a_failover_by_edit_is_rolled_back_even_if_the_backup_already_has_the_edit():
    assert_hands_over(led_by(NEW).judge(NEW, previews=FAILOVER, hosts_backup=hosts(NEW)), NEW, OLD)


@pytest.mark.parametrize(("limit", "excluded"), [(OLD, NEW), (NEW, OLD)])
def test_a_limit_cannot_split_the_rollback_of_a_failover(limit, excluded):
    judgement = only(led_by(NEW), limit).judge(NEW, previews={limit: FAILOVER[limit]})
    assert_refused(judgement, f"--limit excludes {excluded}")
    assert _next_step.next_step(report_of(judgement)).command == ""


def test_the_rollback_of_an_earlier_failover_is_refused_while_a_third_node_leads():
    judgement = led_by(VOTERS[0]).judge(VOTERS[0], previews=FAILOVER, hosts_backup=hosts(OLD))
    assert_refused(judgement, f"{VOTERS[0]} still leads")


@pytest.mark.parametrize("backup", [hosts(MAC), hosts(NEW), None], ids=["before the edit", "with the edit", "none"])
def test_a_rollback_only_hands_back_to_a_mac_that_leads(backup):
    def roll_back(cluster):
        return cluster.judge(NEW, previews=FAILOVER_FROM_MAC, hosts_backup=backup)

    judgement = roll_back(led_by(NEW))
    assert_refused(judgement, "does not respond")
    assert _next_step.next_step(report_of(judgement)).why.startswith(f"Keep {NEW} as the leader")
    cluster = Cluster().taken_over_by(NEW).spread(NEW)
    judgement = roll_back(cluster)
    assert judgement["waves"] == [[NEW]] and judgement["nodes"][NEW]["reset_leader"] and judgement["leader"] == MAC
    judgement = roll_back(cluster.mac_follows(NEW))
    assert_refused(judgement, "as a follower")
    assert _next_step.next_step(report_of(judgement)).command.endswith(f"restart -l {MAC} -e p2p_leader={MAC}")


def test_the_rollback_of_a_hand_back_is_refused_while_the_mac_leads():
    previews = {NEW: preview(NEW, True, "older", agreed=False, variables={VARIABLE: "true"})}
    assert_refused(Cluster().judge(previews=previews, hosts_backup=hosts(NEW)), f"{MAC} still leads")


@pytest.mark.parametrize("on_worker", [NEW, MAC], ids=["current", "missed the failover"])
def test_a_workers_old_hosts_file_does_not_bring_a_former_leader_back(on_worker):
    judgement = only(led_by(NEW), WORKER).spread(on_worker).judge(NEW, previews={WORKER: preview(MAC, False)})
    assert judgement["waves"] == [[WORKER]]
    assert judgement["nodes"][WORKER]["back"]["hosts_file"]["preferred_leader"] == NEW


def test_a_rollback_skips_a_returned_former_leader():
    judgement = led_by(NEW).judge(NEW, previews={OLD: preview(OLD, True, agreed=False)})
    assert judgement["touched"] == []
    assert "makes a second leader" in judgement["refused"][OLD][0]


def test_a_removal_that_is_refused_anyway_keeps_its_reason_beside_a_second_leader():
    previews = {**FAILOVER_FROM_MAC, OLD: preview(OLD, True, agreed=False)}
    judgement = led_by(NEW).judge(NEW, previews=previews, hosts_backup=hosts(MAC))
    assert list(judgement["second_leaders"]) == [OLD]
    assert_refused(_removal.without_second_leaders(judgement, Request("uninstall")), "does not respond")


@pytest.mark.parametrize("generation", [None, "older"])
def test_no_rollback_enables_raft_again(generation):
    cluster = Cluster()
    cluster[NEW]["orchestrator"].update(engines={"pysyncobj": "0.3.17"}, modes={"raft": "false"})
    cluster[NEW]["written"]["environment"] = {RAFT: "false"}
    variables = {VARIABLE: ""} if generation else None
    judgement = cluster.judge(previews={NEW: preview(MAC, False, generation, agreed=False, variables=variables)})
    assert list(judgement["refused"]) == [NEW]
    assert judgement["touched"] == []


def restored_on(judgement, outcomes=None):
    return sorted(_hosts_file_sharing.requests(acts.state(judgement, outcomes, task="rollback"), "", "", 0.0))


def test_all_nodes_get_the_restored_hosts_file_even_if_no_run_has_changed_them():
    cluster, backup = Cluster(), f"# restored\n{hosts(MAC)}"
    judgement = cluster.judge(previews={}, hosts_backup=backup)
    assert judgement["act"] and judgement["lease"] and judgement["waves"] == []
    assert {name: request["content"] for name, request in judgement["hosts_copies"].items()} == dict.fromkeys(
        cluster.observed, backup
    )
    assert restored_on(judgement) == sorted(cluster.observed)


def test_the_restored_hosts_file_is_not_spread_if_its_leader_has_not_taken_over():
    judgement = led_by(NEW).judge(NEW, previews=FAILOVER, hosts_backup=hosts(OLD))
    done = NodeOutcome(steps=({"act": "rolled_back", "changed": True},))
    assert WORKER in restored_on(judgement, {OLD: done})
    done.steps += ({"act": "gone_forward", "changed": True},)
    assert restored_on(judgement, {OLD: done}) == []


def test_a_limit_does_not_hide_the_leader_that_a_following_mac_would_replace():
    cluster = only(behind_router(Cluster(), False), WORKER)
    cluster[WORKER]["view"]["peers"][MAC]["claims_lead"] = False
    assert_refused(cluster.judge(NEW, leader=MAC), "its heartbeats do not show that it leads")
