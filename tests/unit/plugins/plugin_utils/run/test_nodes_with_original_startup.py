# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes a run changes if they run RingRift's orchestrator with their original startup configuration."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import original_command
from ansible_collections.ringrift.p2p.plugins.module_utils._node import firewall
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import process
from ansible_collections.ringrift.p2p.plugins.module_utils._service import operation
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _paths, _rendering
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _findings
from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support.untouched_cluster import (
    FOLDER,
    LEADER,
    TEXT,
    VOTER,
    WORKER,
    judge,
    untouched,
)


@pytest.fixture
def observed():
    return untouched(TEXT)


def test_connected_nodes_without_findings_are_not_changed(observed):
    judgement = judge(observed)
    assert judgement["touched"] == [] and not judgement["act"] and judgement["refused"] == {}
    assert judgement["before"]["problems"] == [] and judgement["before"]["state"]["connected"] == 9
    assert not any("CONFIG_DRIFT" in node["findings"] for node in judgement["before"]["nodes"].values())


def test_only_the_node_with_a_finding_is_repaired(observed):
    where = {"location": "/etc/ringrift/node.conf", "line": 3, "value": "true", "effective": True}
    observed[WORKER]["observation"]["coordinator_environment"] = [where]
    judgement = judge(observed)
    assert judgement["configure"] == [WORKER] and judgement["waves"] == [[WORKER]]


def test_clearing_the_forced_leader_flag_does_not_restart_a_node_that_gets_no_files(observed):
    observed[WORKER]["observation"]["forced_leader"] = True
    run_plan = judge(observed, reset_leader=True)
    work = run_plan["nodes"][WORKER]
    assert run_plan["configure"] == [] and run_plan["waves"] == [[WORKER]] and work["reset_leader"]
    assert operation.plan_stop_and_start(work["state"], True, None, work["generation"]) == (False, False)


def test_only_the_node_that_is_not_connected_is_repaired(observed):
    healthy.unheard(observed, WORKER)
    judgement = judge(observed)
    assert judgement["configure"] == [WORKER] and judgement["waves"] == [[WORKER]]


def test_a_connected_node_is_not_changed_for_seeds_that_do_not_respond(observed):
    """They may only be slow. If the node is disconnected one day, it gets other seeds."""
    seen = observed[WORKER]["observation"]
    dead = {"tcp": False, "health": False, "node_id": None, "milliseconds": None, "tries": 3, "error": "timed out"}
    seen["seeds"]["effective"] = ["203.0.113.99:8770"]
    seen["candidates"] = {"203.0.113.99:8770": dead}
    assert judge(observed)["touched"] == []
    assert judge(healthy.unheard(observed, WORKER))["touched"] == [WORKER]


@pytest.mark.parametrize(
    ("options", "changes"),
    [
        ({"extra_args": ["--training-only"]}, True),
        ({"extra_args": ["scripts/p2p_orchestrator.py"]}, False),
        ({"environment": {"RINGRIFT_LOG_LEVEL": "debug"}}, True),
        ({"consensus": "bully"}, True),
        ({"user": "ubuntu"}, True),
        ({"user": "root"}, False),
        ({"firewall": True}, True),
        ({"sandbox": False, "service_manager": "systemd"}, False),
        ({"keep_generations": 9}, False),
        ({"cluster_token": "in use"}, False),
        ({"cluster_token": "new"}, True),
    ],
)
def test_changed_settings_reach_every_node(observed, options, changes):
    for item in observed.values():
        item["observation"]["token"] = {"configured": True, "fingerprint": process.fingerprint("in use")}
    judgement = judge(observed, **options)
    assert judgement["configure"] == (sorted(observed) if changes else [])
    assert sorted(name for wave in judgement["waves"] for name in wave) == judgement["configure"]


def test_a_new_list_of_voters_restarts_only_voters(observed):
    """The software reads the list of voters when it starts."""
    voters = list(observed)[:5]
    for item in observed.values():
        item["observation"]["view"]["voter_node_ids"] = voters
    assert judge(observed, text=healthy.hosts_file(9, voters=4))["configure"] == sorted(voters)


def test_connected_relays_stay_in_the_hosts_file_after_a_failed_attempt(observed):
    relays = "    relay_primary: vultr-1\n    relay_secondary: nebius-2\n"
    text = TEXT.replace(f"  {WORKER}:\n", f"  {WORKER}:\n    nat_blocked: true\n    force_relay_mode: true\n{relays}")
    dead = {"tcp": False, "health": False, "node_id": None, "milliseconds": None, "tries": 3, "error": "timed out"}
    address = next(line.split()[1] for line in TEXT.partition("  vultr-1:\n")[2].splitlines() if "ssh_host" in line)
    for item in observed.values():
        item["observation"]["candidates"] = {f"{address}:8770": dead}
    assert judge(observed, text=text)["edits"] == {}
    healthy.unheard(observed, "vultr-1")
    # A relay that is not connected is replaced.
    assert judge(observed, text=text)["edits"][WORKER]["relay_primary"] != "vultr-1"


def test_a_gpu_node_restarts_if_the_hosts_file_gives_it_work_again(observed):
    observed[WORKER]["observation"]["view"]["capabilities"] = []
    assert judge(observed)["waves"] == [[WORKER]]


def test_a_secret_file_that_others_may_read_is_written_again(observed):
    first = judge(observed, extra_args=["--training-only"])["nodes"][WORKER]
    seen = observed[WORKER]["observation"]
    seen["running"]["generation"] = first["generation"]
    there = {"exists": True, "sha256": "0" * 64, "owner": "root", "group": "root", "size": 1, "modified": None}
    seen["files"] = {"/etc/ringrift/start": {**there, "mode": "0755"}}
    assert WORKER not in judge(observed, extra_args=["--training-only"])["touched"]
    seen["files"]["/etc/ringrift/p2p.conf"] = {**there, "mode": "0644"}
    judgement = judge(observed, extra_args=["--training-only"])
    assert WORKER in judgement["configure"] and not any(WORKER in wave for wave in judgement["waves"])


def test_a_node_with_managed_files_only_restarts_if_values_change(observed):
    first = judge(observed, extra_args=["--training-only"])["nodes"][WORKER]
    running = observed[WORKER]["observation"]["running"]
    running["generation"] = first["generation"]
    assert WORKER not in judge(observed, extra_args=["--training-only"])["touched"]
    assert judge(observed)["waves"] == [[WORKER]]


@pytest.mark.parametrize("token, in_use, changed", [("", True, False), ("y" * 20, True, True), ("", False, True)])
def test_a_run_without_the_token_does_not_remove_it_from_a_cluster_that_uses_it(observed, token, in_use, changed):
    for item in observed.values():
        item["observation"]["token"]["fingerprint"] = process.fingerprint("y" * 20) if in_use else None
    seen = observed[WORKER]["observation"]
    seen["running"]["generation"] = "5-0123456789abcd"
    seen["written"] = {"environment": {"RINGRIFT_CLUSTER_AUTH_TOKEN_FILE": _paths.TOKEN}}
    judgement = judge(observed, cluster_token=token)
    assert judgement["configure"] == [WORKER] * changed
    assert list(judgement["refused"]) == [WORKER] * (not changed)


def test_a_limited_run_does_not_remove_the_token_from_a_node_that_is_down(observed):
    """Nobody within the limit is connected, so it is unknown whether the cluster uses a token."""
    healthy.unheard(observed, WORKER)
    seen = observed[WORKER]["observation"]
    seen.update(processes=[], view=None, health=None)
    seen["written"] = {"environment": {"RINGRIFT_CLUSTER_AUTH_TOKEN_FILE": _paths.TOKEN}}
    voters = {name: item["observation"]["view"] for name, item in observed.items() if int(name[-1]) < 5}
    limited = {WORKER: observed[WORKER]}
    assert judge(limited, outside=voters, cluster_token="y" * 20)["configure"] == [WORKER]
    judgement = judge(limited, outside=voters)
    assert judgement["configure"] == [] and list(judgement["refused"]) == [WORKER]


@pytest.mark.parametrize("late", [2, 3, 5])
def test_voters_that_only_responded_late_restart_one_at_a_time(late):
    observed = untouched(TEXT)
    voters = list(observed)[:5]
    for name in voters[-late:]:
        observed[name]["observation"]["view"].update(answers=False, failures=3, error="timed out", peers={})
        observed[name]["observation"].update(health=None, health_error="timed out")
        for item in observed.values():
            if name in item["observation"]["view"]["peers"]:
                item["observation"]["view"]["peers"][name] = {"moved": False, "silent": False, "quiet_for": None}
    waves = judge(observed, environment={"RINGRIFT_LOG_LEVEL": "debug"})["waves"]
    assert [len(wave) for wave in waves if set(wave) & set(voters)] == [1] * 5


@pytest.mark.parametrize("probe", ["daemons", "processes", "starts", "service", "running", "files", "written"])
def test_a_node_is_skipped_if_it_is_unknown_how_it_runs(probe):
    observed = untouched(TEXT)
    observed[WORKER]["observation"]["errors"] = {probe: "no result within 31 s"}
    judgement = judge(observed, environment={"RINGRIFT_LOG_LEVEL": "debug"})
    assert WORKER not in judgement["touched"] and f"{probe}: no result" in judgement["refused"][WORKER][0]
    assert VOTER in judgement["touched"]


def test_a_unit_file_that_systemd_has_not_loaded_is_not_overwritten():
    observed, unit = untouched(TEXT), "/etc/systemd/system/ringrift-p2p.service"
    observed[WORKER]["observation"]["service"].update(installed=False, unit_path=None)

    def written():
        return [item["path"] for item in judge(observed, environment={"A": "b"})["nodes"][WORKER]["files"]]

    observed[WORKER]["observation"]["files"][unit] = {"exists": False, "size": None}
    assert unit in written()
    observed[WORKER]["observation"]["files"][unit] = {"exists": True, "size": 300, "sha256": "1"}
    assert unit not in written()


@pytest.mark.parametrize(("location", "keeps_files"), [(f"{FOLDER}/.env.local", False), ("pid 700", True)])
def test_a_skipped_node_only_keeps_new_files_if_the_next_run_still_sees_the_cause(observed, location, keeps_files):
    seen = observed[WORKER]["observation"]
    seen["coordinator_environment"] = [{"location": location, "line": 1, "value": "true", "effective": True}]
    assert judge(observed)["nodes"][WORKER]["keeps_files"] == keeps_files


@pytest.mark.parametrize("node", [WORKER, VOTER])
@pytest.mark.parametrize(("restarts", "repaired"), [(0, False), (None, False), (1, True), (34, True)])
def test_a_crash_loop_is_repaired_even_if_the_check_sees_a_new_process(observed, node, restarts, repaired):
    seen = observed[node]["observation"]
    seen["processes"][0]["started_at"] = seen["running"]["started_at"] = healthy.NOW - 3
    seen["health"] = None
    seen["view"].update(answers=False, failures=3, peers={})
    seen["service"]["restarts"] = restarts
    for item in observed.values():
        item["observation"]["view"]["peers"].pop(node, None)
    run_plan = judge(observed)
    assert "STARTING" in run_plan["before"]["nodes"][node]["findings"]
    assert run_plan["waves"] == [[node]] * repaired


@pytest.mark.parametrize(("voters", "can_retire"), [(3, False), (4, True)])
def test_retiring_a_lost_voter_is_only_advised_if_enough_remain(voters, can_retire):
    text = healthy.hosts_file(9, voters=voters)
    observed = healthy.unheard(untouched(text), VOTER)
    observed[VOTER] = {"unreachable": True, "msg": "Connection timed out"}
    findings = {item["code"]: item for item in judge(observed, text)["before"]["findings"]}
    risk = findings["QUORUM_AT_RISK"]
    assert ("in its place" in findings["UNREACHABLE"]["remedy"]) == can_retire
    assert "the address of a new one" in risk["remedy"] and ("p2p_gone" in risk["first"]) == can_retire


def test_a_connected_node_allows_a_new_member_in_its_firewall_without_a_restart(observed):
    def plan():
        return judge(observed, firewall=True, firewall_sources=["198.51.100.0/24"])

    for item in observed.values():
        item["observation"]["firewall"] = True
    for name, work in plan()["nodes"].items():
        seen = observed[name]["observation"]
        files = [entry for entry in work["files"] if "content" in entry]
        digests = {entry["path"]: _rendering.digest_of(entry) for entry in files}
        for path in (*digests, original_command.PATH):
            seen["files"][path] = {"exists": True, "sha256": digests.get(path, "saved"), "mode": "0600"}
        seen["written"] = {"generation": work["generation"], "files": digests, "unit": {}, "environment": {}}
        seen["running"]["generation"] = work["generation"]
    assert plan()["touched"] == []
    seen = observed[WORKER]["observation"]
    seen["files"][firewall.MEMBERS_FILE]["sha256"] = seen["written"]["files"][firewall.MEMBERS_FILE] = "fewer members"
    run_plan = plan()
    assert run_plan["configure"] == [WORKER] and run_plan["waves"] == []
    assert firewall.MEMBERS_FILE in [entry["path"] for entry in run_plan["nodes"][WORKER]["files"]]


@pytest.mark.parametrize(
    ("is_limited", "age", "is_older"), [(True, 3600, True), (True, 0, False), (False, 3600, False)]
)
def test_a_run_on_workers_alone_does_not_spread_an_outdated_hosts_file(observed, is_limited, age, is_older):
    workers = list(observed)[-4:]
    outside = {name: item["observation"]["view"] for name, item in observed.items() if name not in workers}
    for name in workers:
        observed[name]["observation"]["hosts_file"].update(exists=True, sha256="1" * 64, modified=healthy.NOW)
    healthy.unheard(observed, WORKER)
    scope = {name: observed[name] for name in workers} if is_limited else observed
    given = healthy.given
    inputs = {"outside": outside if is_limited else {}, "saved": ("mine", healthy.NOW - age)}
    run_plan = healthy.judge(TEXT, list(scope), scope, given=given, **inputs)
    assert ("HOSTS_FILE_OLDER" in [item["code"] for item in run_plan["before"]["findings"]]) == is_older
    paths = [entry["path"] for entry in run_plan["nodes"][WORKER]["files"]]
    assert (f"{FOLDER}/config/distributed_hosts.yaml" in paths) != is_older and run_plan["waves"] == [[WORKER]]


@pytest.mark.parametrize("have_joined", [False, True])
def test_the_copy_on_new_workers_is_never_offered_as_the_clusters_hosts_file(observed, have_joined):
    workers = list(observed)[-2:]
    outside = {name: item["observation"]["view"] for name, item in observed.items() if name not in workers}
    for name in workers:
        seen = observed[name]["observation"]
        seen["hosts_file"].update(exists=True, sha256="1" * 64, modified=healthy.NOW)
        seen["view"]["leader_id"] = LEADER if have_joined else None
    given = healthy.given
    scope, saved = {name: observed[name] for name in workers}, ("mine", healthy.NOW - 3600)
    findings = healthy.judge(TEXT, workers, scope, given=given, outside=outside, saved=saved)["before"]["findings"]
    commands = [_findings.first_command([item]) for item in findings if item["code"] == "HOSTS_FILE_OLDER"]
    assert commands == ["ansible-playbook ringrift.p2p.diagnose"] * have_joined


def with_voters(text, voters):
    observed = untouched(text)
    for item in observed.values():
        item["observation"]["view"]["voter_node_ids"] = voters
    return observed


@pytest.mark.parametrize(("count", "can_retire"), [(3, False), (4, True)])
def test_a_voter_is_only_retired_if_the_guard_can_let_the_others_restart(count, can_retire):
    text = healthy.hosts_file(9, voters=count)
    observed = healthy.unheard(with_voters(text, [LEADER, VOTER, "nebius-2", "lambda-3"][:count]), VOTER)
    del observed[VOTER]
    given = healthy.given
    run_plan = healthy.judge(text, list(observed), observed, given=given, settings={"p2p_gone": [VOTER]})
    assert bool(run_plan["waves"]) == (VOTER in run_plan["edits"]) == can_retire
    assert ("the address of a new machine" in str(run_plan.get("refusals"))) != can_retire


def test_a_run_does_not_wait_for_a_mac_to_use_the_new_voters():
    text = healthy.hosts_file(9, voters=4) + "  mac-studio:\n    ssh_host: 192.0.2.90\n    p2p_voter: true\n"
    observed = with_voters(text, [LEADER, VOTER, "nebius-2", "lambda-3"])
    mac = observed.pop("mac-studio")["observation"]["view"]
    run_plan = judge(observed, text, {"mac-studio": mac})
    assert run_plan["newly_listed"] == ["mac-studio"] and run_plan["waves"] and run_plan["listed_voters"] == []


def test_a_mac_among_the_voters_does_not_block_a_change_of_voters():
    former = [LEADER, VOTER, "nebius-2", "lambda-3", "mac-studio"]
    text = healthy.hosts_file(9, voters=4) + "  mac-studio:\n    ssh_host: 192.0.2.90\n    p2p_voter: true\n"
    observed = with_voters(text, former)
    mac = observed.pop("mac-studio")["observation"]["view"]
    run_plan = judge(observed, text.removesuffix("    p2p_voter: true\n"), {"mac-studio": mac})
    assert not run_plan.get("refusals") and run_plan["former_voters"] == sorted(former)
    assert sorted(run_plan["waves"]) == [[name] for name in sorted(former[:4])]
