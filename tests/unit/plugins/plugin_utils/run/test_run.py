# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The run plan, and the decisions that a run makes from it."""

from __future__ import annotations

import copy
import cProfile
import pathlib
import pstats

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import original_command
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import process
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._outcome import NodeOutcome
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._request import Request
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _validation
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file import _hosts_edit
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _heartbeat_wait, _probe_plan
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _waves
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _inputs, _leases
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _finalize
from ansible_collections.ringrift.p2p.tests.support import acts, healthy, partial
from ansible_collections.ringrift.p2p.tests.support.healthy import with_token

ROOT = pathlib.Path(__file__).parents[5]
EXAMPLE = (ROOT / "docs" / "distributed_hosts.example.yaml").read_text(encoding="utf-8")
TEXT = healthy.hosts_file(9)
VOTERS = ["hetzner-0", "vultr-1", "nebius-2", "lambda-3", "hetzner-4"]
GONE = {"unreachable": True, "msg": "timed out"}


@pytest.fixture(scope="module")
def whole():
    return healthy.cluster(TEXT)


@pytest.fixture
def observed(whole):
    return copy.deepcopy(whole)


def judge(observed, scope=None, text=TEXT, **more):
    return healthy.judge(text, list(observed) if scope is None else scope, observed, **more)


def test_a_healthy_cluster_needs_no_work(observed):
    for name, item in observed.items():
        assert _validation.validate(item["observation"], name) == item["observation"]
    judgement = judge(observed)
    assert judgement["before"]["problems"] == [] and judgement["before"]["state"]["connected"] == 9
    assert (
        not judgement["act"]
        and judgement["touched"] == judgement["waves"] == []
        and judgement["nodes"] == {}
        and not judgement["lease"]
    )


def test_another_name_of_the_same_python_changes_nothing(monkeypatch):
    """Releases of Ansible find it under different names."""
    monkeypatch.setitem(healthy.PYTHON, "executable", "/usr/bin/python3.11")
    observed = healthy.cluster(TEXT)
    for item in observed.values():
        item["observation"]["python"].update(executable="/usr/bin/python3", in_use="/usr/bin/python3.11")
    assert not judge(observed)["act"]
    # New files name the Python that outlasts an upgrade of the distribution.
    node = healthy._nodes(TEXT, list(observed), observed)["nebius-6"]
    assert "python3.11" in str(node.generation["files"])
    assert "python3.11" not in str(node.rewritten(node.plan).generation["files"])


def started_by_others(observed):
    """Make all nodes run without managed files, and return the operator's settings."""
    for item in observed.values():
        seen = item["observation"]
        seen["running"]["generation"] = None
        seen["token"] = {"configured": True, "fingerprint": process.fingerprint(healthy.TOKEN)}
        seen["files"] = {path: {**state, "exists": False, "sha256": None} for path, state in seen["files"].items()}
        seen["hosts_file"].update(sha256="0" * 64, own_sha256="0" * 64)

    return healthy.given_with(orchestrator_cluster_token=healthy.TOKEN)


def test_a_working_node_without_managed_files_gets_none(observed):
    """Only the disconnected node is repaired."""
    given = started_by_others(observed)
    for item in observed.values():
        # Its seeds responded too late.
        item["observation"]["seeds"]["effective"] = ["192.0.0.1:8770"]
        item["observation"]["candidates"] = {
            "192.0.0.1:8770": {**dict.fromkeys(("tcp", "refused", "health"), False), "tries": 3}
        }
    assert not judge(observed, given=given)["act"]
    healthy.unheard(observed, "nebius-6")
    assert judge(observed, given=given)["touched"] == ["nebius-6"]
    # Another token would cut it off from the others.
    observed["vultr-5"]["observation"]["token"]["fingerprint"] = "another"
    assert judge(observed, given=given)["touched"] == ["nebius-6", "vultr-5"]


def test_the_final_evaluation_does_not_report_corrections_that_are_left_for_the_next_run():
    """As after a recovery, in which more clients have lost a relay than one run moves."""
    text = TEXT.replace("  nebius-6:\n", "  nebius-6:\n    nat_blocked: true\n")
    text = text.replace("    p2p_voter: true\n", "    p2p_voter: true\n    relay_capable: true\n")
    # The hosts file of a connected node is left to the gossip.
    observed = healthy.down(healthy.cluster(text), "nebius-6")

    def drift(**more):
        findings = judge(observed, text=text, **more)["before"]["findings"]
        return [item["node"] for item in findings if item["code"] == "CONFIG_DRIFT"]

    assert drift() == ["nebius-6"] and drift(final=True) == []


def test_only_the_node_with_a_changed_program_gets_files(observed):
    seen = observed["nebius-6"]["observation"]
    seen["written"]["files"]["/etc/ringrift/keeper"] = seen["files"]["/etc/ringrift/keeper"]["sha256"]
    seen["files"]["/etc/ringrift/keeper"]["sha256"] = "0" * 64
    judgement = judge(observed)
    assert judgement["touched"] == judgement["configure"] == ["nebius-6"] and judgement["lease"]
    # The process already runs with this content, so it does not restart.
    assert judgement["waves"] == []


def test_a_replaced_hosts_file_is_written_again_with_the_next_repair(observed):
    observed["nebius-6"]["observation"]["hosts_file"].update(sha256="0" * 64, own_sha256="0" * 64, modified=healthy.NOW)
    assert not judge(observed)["act"]
    judgement = judge(healthy.down(observed, "nebius-6"))
    assert judgement["configure"] == ["nebius-6"]
    hosts_file = observed["nebius-6"]["observation"]["hosts_file"]["path"]
    assert TEXT in [
        item.get("content") for item in judgement["nodes"]["nebius-6"]["files"] if item["path"] == hosts_file
    ]


@pytest.mark.parametrize(("ours", "older"), [(healthy.NOW - 9000, True), (healthy.NOW + 9000, False)])
def test_an_older_copy_of_the_hosts_file_is_reported_and_not_distributed(observed, ours, older):
    """Another operator has given the nodes a newer one."""
    for item in observed.values():
        item["observation"]["hosts_file"].update(sha256="1" * 64, own_sha256="1" * 64, modified=healthy.NOW)
    text = TEXT.replace("role: gpu_selfplay", "role: coordinator", 1)
    judgement = judge(observed, text=text, saved=("0" * 64, ours))
    assert ("HOSTS_FILE_OLDER" in {item["code"] for item in judgement["before"]["findings"]}) is older
    assert (judgement["edits"] == {}) is older


def test_nodes_with_the_operators_own_file_have_no_newer_one(observed):
    """A recovery and a rollback evaluate a text that differs from the saved one, which the nodes have."""
    for item in observed.values():
        item["observation"]["hosts_file"].update(sha256="1" * 64, own_sha256="1" * 64, modified=healthy.NOW)
    judgement = judge(observed, saved=("1" * 64, healthy.NOW - 9000))
    assert "HOSTS_FILE_OLDER" not in {item["code"] for item in judgement["before"]["findings"]}


@pytest.mark.parametrize(("offset", "awaited"), [(0.0, True), (10800.0, False)])
def test_a_run_waits_for_a_node_that_was_just_started_if_it_can_join(observed, offset, awaited):
    healthy.unheard(observed, "nebius-6")
    observed["nebius-6"]["observation"]["processes"][0]["started_at"] = healthy.NOW - 5
    observed["nebius-6"]["observation"]["clock_offset"] = offset
    assert ("nebius-6" in judge(observed)["reachable"]) is awaited


@pytest.mark.parametrize(
    ("free", "offset", "touched"), [(0, 0.0, []), (10**9, 0.0, ["nebius-6"]), (10**9, 10800.0, ["nebius-6"])]
)
def test_only_a_full_disk_makes_a_restart_pointless(observed, free, offset, touched):
    """Disks that are almost full are common, and a node with a wrong clock joins after a restart."""
    healthy.unheard(observed, "nebius-6")
    observed["nebius-6"]["observation"]["disk"].update(used_percent=99.0, free_bytes=free)
    observed["nebius-6"]["observation"]["clock_offset"] = offset
    judgement = judge(observed)
    assert judgement["touched"] == touched and judgement["before"]["problems"]


@pytest.mark.parametrize(("free", "restarts", "touched"), [(0, 4, []), (0, 0, ["nebius-6"]), (10**9, 4, ["nebius-6"])])
def test_a_node_whose_service_already_fails_on_a_full_disk_is_not_started(observed, free, restarts, touched):
    seen = healthy.down(observed, "nebius-6")["nebius-6"]["observation"]
    seen["disk"].update(used_percent=99.0, free_bytes=free)
    seen["service"]["restarts"] = restarts
    judgement = judge(observed)
    assert judgement["touched"] == touched and judgement["before"]["problems"]


def test_a_node_without_the_clusters_token_gets_it(observed):
    given = started_by_others(observed)
    observed["nebius-6"]["observation"]["token"] = {"configured": False, "fingerprint": None}
    judgement = judge(observed, given=given)
    assert "TOKEN_MISMATCH" in [item["code"] for item in judgement["before"]["findings"]]
    assert judgement["configure"] == ["nebius-6"] and judgement["waves"] == [["nebius-6"]]
    assert "/etc/ringrift/cluster_auth_token" in judgement["nodes"]["nebius-6"]["secrets"]


def test_a_limit_without_tailscale_nodes_reports_nothing_about_their_seeds():
    """They respond over HTTP, but only an earlier report has their own observations."""
    lines = healthy.hosts_file(9).splitlines()
    places = [number for number, line in enumerate(lines) if "ssh_host" in line][:8]
    for number in reversed(places):
        lines.insert(number + 1, f"    tailscale_ip: 100.64.0.{number}")
    text = "\n".join(lines) + "\n"
    observed = healthy.cluster(text)
    outside = {name: item["observation"]["view"] for name, item in observed.items() if name != "hetzner-8"}
    judgement = judge({"hetzner-8": observed["hetzner-8"]}, text=text, outside=outside, seen_lately=list(outside))
    assert "SEEDS_REFUSED" not in {item["code"] for item in judgement["before"]["findings"]}


def test_evidence_is_saved_before_a_restart_or_a_removed_lock_destroys_it(observed):
    assert judge(observed)["evidence"] == []
    # Without a restart, no evidence is lost.
    observed["nebius-6"]["observation"]["files"]["/etc/ringrift/start"]["sha256"] = "0" * 64
    assert judge(observed)["evidence"] == []
    lock = {"path": "/tmp/p2p_x.lock", "format": "flock", "owner_pid": 7, "verdict": "stale", "reason": "it is dead"}
    observed["lambda-7"]["observation"]["locks"] = [lock]
    observed["hetzner-8"]["observation"]["running"]["generation"] = "another"
    assert judge(observed)["evidence"] == ["hetzner-8", "lambda-7"]
    assert judge(observed, check_mode=True)["evidence"] == []
    assert judge(observed, settings={"p2p_evidence": False})["evidence"] == []
    # An empty node has no evidence.
    fresh = observed["hetzner-8"]["observation"]
    fresh.update(processes=[], service=dict(fresh["service"], installed=False, active=False, pid=None))
    judgement = judge(observed)
    assert "hetzner-8" in judgement["touched"] and judgement["evidence"] == ["lambda-7"]


def test_a_file_that_others_may_read_is_written_again_without_a_restart(observed):
    files = observed["nebius-6"]["observation"]["files"]
    # An earlier version wrote this mode.
    files[original_command.SETTINGS]["mode"] = "0644"
    judgement = judge(observed)
    assert judgement["configure"] == ["nebius-6"] and judgement["waves"] == []
    conf = next(item for item in judgement["nodes"]["nebius-6"]["files"] if item["path"] == original_command.SETTINGS)
    assert (conf["mode"], conf["owner"], conf["readable_by"]) == ("0640", "root", "root")
    # A stricter mode is fine.
    files[original_command.SETTINGS]["mode"] = "0600"
    assert not judge(observed)["act"]


def test_secret_variables_appear_only_by_name(observed):
    hidden = {"RINGRIFT_LICENSE": "planted-license", "WANDB_API_KEY": "planted-key"}
    environment = {**hidden, "RINGRIFT_LOG_LEVEL": "debug"}
    judgement = judge(observed, given=healthy.given_with(orchestrator_environment=environment))
    work = judgement["nodes"]["nebius-6"]
    assert "/etc/ringrift/secrets.conf" in work["secrets"]
    assert work["hidden"] == sorted(hidden)
    assert "planted" not in str(judgement) and "RINGRIFT_LOG_LEVEL=debug" in str(judgement)


def test_a_node_with_another_generation_restarts(observed):
    observed["nebius-6"]["observation"]["running"]["generation"] = "another"
    judgement = judge(observed)
    assert judgement["waves"] == [["nebius-6"]] and judgement["configure"] == []
    assert judgement["nodes"]["nebius-6"]["state"] == "started" and not judgement["is_degraded"]
    assert judge(observed, given=healthy.given_with(orchestrator_restart=False))["waves"] == []


def test_a_run_without_restarts_does_not_wait_for_quorum(observed):
    judgement = judge(observed, given=healthy.given_with(orchestrator_restart=False))
    assert judgement["reachable"] == list(observed) and _finalize.waits_for_cluster(acts.state(judgement))
    assert not _finalize.waits_for_cluster(acts.state({**judgement, "is_degraded": True}))
    # A recovery restores quorum soon.
    assert _finalize.waits_for_cluster(acts.state({**judgement, "is_degraded": True, "recovering": True}))


@pytest.mark.parametrize(
    ("name", "joined_after", "work", "plan", "waits"),
    [
        ("nebius-6", 5.0, {}, {}, False),
        ("nebius-6", None, {}, {}, True),
        ("nebius-6", 5.0, {"changes": ["code"]}, {}, True),
        ("nebius-6", 5.0, {"reset_leader": True}, {}, True),
        ("nebius-6", 5.0, {}, {"is_degraded": True}, True),
        ("nebius-6", 5.0, {}, {"moves_leader": True}, True),
        ("vultr-1", 5.0, {}, {}, True),
        ("vultr-1", None, {}, {"waves": []}, False),
    ],
)
def test_only_a_run_that_may_have_unsettled_the_cluster_waits_for_it(observed, name, joined_after, work, plan, waits):
    observed[name]["observation"]["running"]["generation"] = "another"
    judgement = judge(observed)
    judgement["nodes"][name].update({"changes": [], **work})
    state = acts.state({**judgement, **plan}, {name: acts.restarted(joined_after=joined_after)})
    assert _finalize.may_have_unsettled_cluster(state) is waits


def test_a_wrong_setting_is_reported_once_for_all_nodes(observed):
    def given(*_arguments):
        return {}, ["orchestrator_port is 0: give 1 to 65535"]

    with pytest.raises(_inputs.RunError, match=r"hetzner-0, .* and 4 more: orchestrator_port is 0"):
        judge(observed, given=given)
    with pytest.raises(_inputs.RunError, match="hosts.a.ssh_port"):
        _probe_plan.plan_probes(
            b"hosts:\n  a:\n    ssh_host: 203.0.113.1\n    ssh_port: x\n", "x.yaml", healthy.SETTINGS, []
        )


def test_a_refused_node_is_reported_and_the_others_are_repaired(observed):
    for name in ("nebius-6", "lambda-7"):
        observed[name]["observation"]["running"]["generation"] = "another"

    observed["nebius-6"]["observation"]["running"]["user"] = "guest"
    given = healthy.given_with(only_on="nebius-6", orchestrator_user="trainer")
    judgement = judge(observed, given=given)
    assert judgement["waves"] == [["lambda-7"]] and list(judgement["refused"]) == ["nebius-6"]
    assert any(
        "nebius-6 is skipped: its orchestrator" in line for line in _finalize.run_problems(acts.state(judgement))
    )


def test_an_unreachable_voter_is_reported_and_not_queried(observed):
    observed["hetzner-0"] = GONE
    for item in observed.values():
        if "observation" in item:
            item["observation"]["view"].update(leader_id="vultr-1", leaders_seen=["vultr-1"])
    healthy.unheard(observed, "hetzner-0")
    observed["vultr-1"]["observation"]["view"]["role"] = "leader"
    observed["nebius-6"]["observation"]["running"]["generation"] = "another"
    judgement = judge(observed)
    assert (
        judgement["asked"] == "vultr-1"
        and "hetzner-0" not in judgement["reachable"]
        and judgement["waves"] == [["nebius-6"]]
    )
    assert any(
        item["code"] == "UNREACHABLE" and item["node"] == "hetzner-0" for item in judgement["before"]["findings"]
    )


def test_a_node_with_an_invalid_response_does_not_stop_the_others(observed):
    observed["nebius-6"] = {"observation_invalid": "observation.time: expected a number"}
    codes = [(item["code"], item["node"]) for item in judge(observed)["before"]["findings"]]
    assert ("OBSERVATION_INVALID", "nebius-6") in codes and ("UNREACHABLE", "nebius-6") not in codes


def test_connected_nodes_keep_their_seeds_while_a_seed_is_unreachable(observed):
    observed["hetzner-0"] = GONE
    assert judge(observed, seen_lately=["hetzner-0"])["configure"] == []


def test_a_gone_seed_restarts_no_connected_worker(observed):
    gone, out = {"p2p_gone": ["vultr-1"]}, "nebius-6"
    # The other voters restart for their new list.
    assert set(sum(judge(unseen(observed, "vultr-1"), settings=gone)["waves"], [])) == set(VOTERS) - {"vultr-1"}
    healthy.unheard(observed, out)
    judgement = judge(observed, settings=gone)
    assert set(sum(judgement["waves"], [])) - set(VOTERS) == {out}
    assert f"{healthy.address(1)}:8770" not in judgement["nodes"][out]["planned"]["peers"]


@pytest.mark.parametrize(
    ("finished", "findings", "lately"),
    [
        ("2026-01-25T02:00:00Z", [], True),
        ("2026-01-23T02:00:00Z", [], False),
        ("2026-01-25T02:00:00Z", ["UNREACHABLE"], True),
        ("never", [], False),
    ],
)
def test_the_newest_report_shows_which_nodes_were_seen_recently(finished, findings, lately):
    now = _inputs.epoch_seconds("2026-01-25T03:00:00Z")
    gone = {"UNREACHABLE a": {"first_seen": "2026-01-24T20:00:00Z"}}
    report = {
        "run": {"finished": finished},
        "after": {"nodes": {"a": {"connected": not findings, "findings": findings}}},
        "history": {"findings": gone if findings else {}},
    }
    assert _inputs.recently_seen(report, now, 86400.0) == (["a"] if lately else [])
    assert _inputs.recently_seen(None, now, 86400.0) == []
    assert _inputs.long_unreachable(report, now, 3600.0) == ({"a": "2026-01-24T20:00:00Z"} if findings else {})
    assert _inputs.long_unreachable(report, now, 86400.0) == _inputs.long_unreachable(None, now, 0.0) == {}


def test_a_node_counts_as_unreachable_from_its_latest_outage():
    """A failure a month ago does not count."""
    record = {"first_seen": "2025-12-24T20:00:00Z", "since": "2026-01-25T01:00:00Z", "present": True}
    node = {"connected": False, "findings": ["UNREACHABLE"]}
    report = {"run": {}, "after": {"nodes": {"a": node}}, "history": {"findings": {"UNREACHABLE a": record}}}
    now = _inputs.epoch_seconds("2026-01-25T03:00:00Z")
    assert _inputs.recently_seen(report, now, 86400.0) == ["a"] and _inputs.long_unreachable(report, now, 86400.0) == {}


def unseen(observed, name):
    """Return the cluster with one node that is unreachable and sends no heartbeats."""
    observed[name] = GONE
    return healthy.unheard(observed, name)


def test_a_long_unreachable_machine_is_reported_as_gone_with_a_replacement_for_a_voter(observed):
    long_ago = {"vultr-1": "2026-01-20T03:00:00Z", "lambda-7": "2026-01-20T03:00:00Z"}
    found = judge(unseen(observed, "vultr-1"), lost_long=long_ago)["before"]["findings"]
    # A node that responds is not gone.
    (gone,) = [item for item in found if item["code"] == "MACHINE_GONE"]
    assert gone["node"] == "vultr-1" and "unreachable since 2026-01-20T03:00:00Z" in gone["evidence"][0]
    assert "vultr-5 is fit to be a voter" in gone["evidence"][-1]
    # A node that others see has only lost its SSH.
    observed["hetzner-0"]["observation"]["view"]["peers"]["vultr-1"] = {"moved": True}
    assert "MACHINE_GONE" not in [item["code"] for item in judge(observed, lost_long=long_ago)["before"]["findings"]]


def test_without_any_response_no_machine_is_reported_as_gone(observed):
    """The controller itself may have no network."""
    long_ago = dict.fromkeys(observed, "2026-01-20T03:00:00Z")
    found = judge(dict.fromkeys(observed, GONE), lost_long=long_ago)["before"]["findings"]
    assert "MACHINE_GONE" not in [item["code"] for item in found]


def test_a_machine_in_p2p_gone_is_terminated_in_the_hosts_file_and_not_planned(observed):
    gone = {"settings": {"p2p_gone": ["lambda-7"]}}
    judgement = judge(unseen(observed, "lambda-7"), **gone)
    assert (
        judgement["edits"]["lambda-7"] == {"status": "terminated"} and "lambda-7" not in judgement["cluster"]["hosts"]
    )
    assert not [item for item in judgement["before"]["findings"] if item["node"] == "lambda-7"]
    assert judgement["before"]["state"]["expected"] == 8
    settings = {**healthy.SETTINGS, "p2p_gone": ["lambda-7"]}
    assert (
        "lambda-7"
        not in _probe_plan.plan_probes(TEXT.encode(), "x", settings, [], request=Request(gone=("lambda-7",)))[
            "expected"
        ]
    )
    # The second run has nothing to change.
    text = _hosts_edit.edit(TEXT.encode(), judgement["edits"], "x").content.decode()
    del observed["lambda-7"]
    assert "lambda-7" not in judge(observed, text=text, **gone)["edits"]


@pytest.mark.parametrize(
    ("name", "message"),
    [
        ("lambda-7", "it was reached just now"),
        ("lambda-3", "has a recent heartbeat from it"),
        ("lamda-7", "no such host"),
    ],
)
def test_p2p_gone_is_refused_for_living_machines_and_wrong_names(observed, name, message):
    observed["lambda-3"] = GONE
    with pytest.raises(_inputs.RunError, match=message):
        judge(observed, settings={"p2p_gone": [name]})


def test_a_mac_is_only_queried_by_other_nodes_and_never_changed(observed):
    text = TEXT + "  local-mac:\n    ssh_host: 198.51.100.9\n    gpu: MPS\n  mac-2:\n    ssh_host: 198.51.100.10\n"
    setup = _probe_plan.plan_probes(text.encode(), "x", healthy.SETTINGS, [*observed, "local-mac"])
    assert setup["heard"] == ["local-mac", "mac-2"] == list(setup["others"]) and setup["scope"] == list(observed)
    assert len(setup["askers"]) == 3 and setup["voters_outside"] == [] and "local-mac" in setup["expected"]
    views = [item["observation"]["view"] for item in observed.values()]
    for view in views:
        view["peers"]["mac-2"] = {"moved": True}
    observed["hetzner-0"]["observation"]["others"] = {"local-mac": healthy.view("local-mac", VOTERS, "hetzner-0")}
    outside = _probe_plan.views_outside(setup, observed)
    assert list(outside) == ["local-mac"]
    judgement = judge(observed, text=text, outside=outside)
    # One Mac responds but sends no heartbeats. The other sends heartbeats but does not respond.
    assert judgement["before"]["state"]["missing"] == ["local-mac"] and judgement["before"]["state"]["expected"] == 11
    assert not [item for item in judgement["before"]["findings"] if item["node"] in setup["heard"]]
    assert not {*setup["heard"]} & {*judgement["touched"], *judgement["reachable"], *judgement["at_work"]}


def test_a_mac_behind_a_router_can_be_the_agreed_leader(observed):
    for item in observed.values():
        item["observation"]["view"].update(leader_id="local-mac", leaders_seen=["local-mac"], role="follower")
    assert not judge(observed)["before"]["state"]["leader_agreed"]
    for item in observed.values():
        item["observation"]["view"]["peers"]["local-mac"] = {"moved": True}
    assert judge(observed)["before"]["state"]["leader_agreed"]


@pytest.mark.parametrize(("place", "kept"), [("/etc/ringrift/node.conf", True), ("/as/.env.local", False)])
def test_declared_coordinators_stay_as_they_are_if_the_preferred_leader_is_not_managed(observed, place, kept):
    """A setting that the software ignores must not create a second leader."""
    seen = observed["vultr-1"]["observation"]
    seen["orchestrator"].update(kind="field", revision_time=healthy.NOW + 1e7)
    seen["coordinator_environment"] = [{"location": place, "line": 1, "value": "true", "effective": True}]
    for item in with_token(observed).values():
        item["observation"]["hosts_file"]["preferred_leader"] = "my-mac"
    judgement = judge(observed, text=f"preferred_leader: my-mac\ncoordinator_nodes: [vultr-1]\n{TEXT}")
    (conf,) = [item for item in judgement["nodes"]["vultr-1"]["files"] if item["path"] == "/etc/ringrift/p2p.conf"]
    assert ("RINGRIFT_IS_COORDINATOR=true" in conf["content"]) is kept


@pytest.mark.parametrize(("given", "new"), [("/root/ringrift/ai-service", True), ("/root/ringrift", False)])
def test_a_new_node_gets_the_path_of_other_nodes_at_its_provider(observed, given, new):
    observed["nebius-2"]["observation"]["running"]["ringrift_path"] = given
    observed["nebius-6"]["observation"]["files"] = {}
    judgement = judge(healthy.down(observed, "nebius-6"))
    (command,) = [item for item in judgement["nodes"]["nebius-6"]["files"] if item["path"] == "/etc/ringrift/command"]
    assert (command["command_of"]["otherwise"]["arguments"] == ["--ringrift-path", "/root/ringrift/ai-service"]) is new


def test_a_limited_run_does_not_need_a_leader_if_voters_outside_may_prevent_one(observed):
    for name, item in observed.items():
        leader = name if name in VOTERS[:3] else VOTERS[0]
        role = "leader" if leader == name else "follower"
        item["observation"]["view"].update(leader_id=leader, leaders_seen=[leader], role=role, roles_seen=[role])
    outside = {name: observed[name]["observation"]["view"] for name in VOTERS}
    workers = {name: item for name, item in observed.items() if name not in VOTERS}
    judgement = judge(workers, outside=outside)
    assert (
        judgement["before"]["problems"] == []
        and not judgement["before"]["healthy"]
        and not _finalize.waits_for_cluster(acts.state(judgement))
    )
    judgement = judge(observed)
    assert "cluster: LEADER_DISAGREEMENT" in judgement["before"]["problems"] and _finalize.waits_for_cluster(
        acts.state(judgement)
    )


def test_the_tailscale_daemon_is_started_if_it_is_down(observed):
    text = TEXT.replace("  lambda-7:\n", "  lambda-7:\n    tailscale_ip: 100.64.0.7\n")
    overlay = {"installed": True, "daemon": False, "state": None, "addresses": [], "userspace": None}
    seen = observed["lambda-7"]["observation"]
    seen["overlay"] = overlay
    assert judge(observed, text=text)["nodes"]["lambda-7"]["overlay"] == ["systemctl", "enable", "--now", "tailscaled"]
    seen["overlay"] = {**overlay, "daemon": True, "state": "NeedsLogin"}
    assert judge(observed, text=text)["nodes"].get("lambda-7", {}).get("overlay") is None


def test_a_forced_leader_is_reset_if_there_is_another_leader_or_the_operator_asks(observed):
    seen = observed["vultr-1"]["observation"]
    seen["forced_leader"] = True
    place = {"location": "/etc/ringrift/node.conf", "line": 1, "value": "true", "effective": True}
    observed["hetzner-0"]["observation"]["coordinator_environment"] = [place]
    judgement = judge(observed)
    assert judgement["waves"] == [] and judgement["before"]["problems"] == []

    given = healthy.given_with(orchestrator_reset_leader=True)

    def is_reset(judgement):
        work = judgement["nodes"]["vultr-1"]
        assert judgement["waves"] == [["vultr-1"]] and judgement["configure"] == [] and judgement["lease"]
        return work["reset_leader"] and work["state"] == "started"

    assert is_reset(judge(observed, given=given))
    seen["view"].update(role="leader", roles_seen=["leader"], leader_id="vultr-1", leaders_seen=["vultr-1"])
    assert is_reset(judge(observed))


def test_voters_outside_the_limit_are_queried_by_nodes_inside_it():
    setup = _probe_plan.plan_probes(
        TEXT.encode(), "x", healthy.SETTINGS, ["hetzner-0", "nebius-6", "lambda-7", "hetzner-8"]
    )
    assert setup["voters_outside"] == VOTERS[1:] == list(setup["others"])
    assert (
        setup["askers"] == ["hetzner-0", "hetzner-0", "nebius-6"][:1] + setup["askers"][1:]
        and len(setup["askers"]) == 3
    )
    assert _probe_plan.plan_probes(TEXT.encode(), "x", healthy.SETTINGS, setup["expected"])["askers"] == []


def test_one_response_of_a_voter_outside_the_limit_is_enough():
    silent, live = {"answers": False}, {"answers": True}
    observed = {
        "a": {"observation": {"others": {"v1": silent, "v2": live, "v3": None}}},
        "b": {"observation": {"others": {"v1": live, "v2": silent, "v3": None}}},
        "c": GONE,
    }
    setup = {"voters_outside": ["v1", "v2", "v3", "v4"], "heard": []}
    found = _probe_plan.views_outside(setup, observed, [{"item": "v4", "observation": {"view": live}}])
    assert found == {"v1": live, "v2": live, "v3": None, "v4": live}


def test_endpoints_begin_with_the_public_address():
    cluster = _inputs.read_cluster(EXAMPLE.encode(), "x", healthy.SETTINGS)
    assert len(_inputs.members(cluster)) == 22
    found = _inputs.endpoints(["hetzner-cpu1", "vast-30274241"], cluster)
    assert list(found) == ["hetzner-cpu1"]
    assert found["hetzner-cpu1"][0].startswith("203.0.113.") and found["hetzner-cpu1"][1].startswith("100.64.")
    for addresses in _inputs.endpoints(cluster["hosts"], cluster).values():
        assert all(address.startswith(("203.0.113.", "198.51.100.", "192.0.2.", "100.64.")) for address in addresses)


@pytest.mark.parametrize(
    ("results", "why"),
    [
        ([{"item": "a", "held": True}, {"item": "b", "held": True}, {"item": "c", **GONE}], None),
        (
            [{"item": "a", "held": True}, {"item": "b", **GONE}, {"item": "c", **GONE}],
            "2 of 3 voters are needed, but only 1 could",
        ),
        (
            [
                {"item": "a", "held": True},
                {"item": "b", "held": True},
                {"item": "c", "decision": "refuse", "msg": "held by r2"},
            ],
            "held by r2",
        ),
    ],
)
def test_a_run_needs_the_leases_of_a_quorum_and_no_refusal(results, why):
    found = _leases.refusal_reason(results, judgement_with_work(configure=["a"]))
    assert found is why is None or why in found


def test_another_run_is_reported_whichever_lease_it_holds():
    refused = {"decision": "refuse", "other_run": "run r2 of bob on desk", "failed": True}
    assert _leases.describe_other_run([{"held": True}, refused]) == "run r2 of bob on desk"
    assert _leases.describe_other_run([{"held": True}, GONE]) == ""


def judgement_with_work(**more):
    """Return the run plan of a run with three voters."""
    judgement = {"voters": ["a", "b", "c"], "former_voters": [], "configure": [], "waves": []}
    return partial.judgement({**judgement, "before": {"state": {"quorum": {"ok": True}}}, **more})


def test_during_a_change_of_voters_a_run_needs_leases_of_a_quorum_of_both_lists():
    """Otherwise two runs with different lists could act at the same time."""
    judgement = judgement_with_work(waves=[["a"]], voters=["a", "b", "d"], former_voters=["a", "b", "c"])
    held = [{"item": name, "held": True} for name in "abcd"]
    assert _leases.refusal_reason(held, judgement) is None
    assert _leases.refusal_reason([held[0], held[2], held[3]], judgement) is None
    lost = [held[0], {"item": "b", **GONE}, {"item": "c", **GONE}, held[3]]
    assert "2 of 3 voters, and of 2 of the 3 former voters, are needed, but only 2 could" in _leases.refusal_reason(
        lost, judgement
    )


def test_workers_can_be_repaired_with_fewer_leases_while_the_voters_have_quorum():
    results = [{"item": "a", "held": True}, {"item": "b", **GONE}, {"item": "c", **GONE}]
    judgement = judgement_with_work(configure=["w"], waves=[["w"]])
    assert _leases.refusal_reason(results, judgement) is None
    judgement["before"]["state"]["quorum"]["ok"] = False
    assert "1 could be acquired" in _leases.refusal_reason(results, judgement)


@pytest.mark.parametrize(
    ("outcome", "reason"),
    [
        (acts.restarted(), None),
        (acts.restarted(changed=False, left=True), None),
        (acts.failed(msg="the guard refused"), "the guard refused"),
        # The old process runs again, and the run still ends here.
        (NodeOutcome(restart={"changed": True}, failure={"msg": "it did not join"}), "it did not join"),
        (NodeOutcome(), "it became unreachable while it was being restarted"),
    ],
)
def test_a_failed_restart_has_a_reason(outcome, reason):
    assert _waves.restart_failure(outcome) == reason


def before(alive=("a", "b", "c"), leader="a", out=()):
    """Return the state of three voters and the workers w and x. Nodes in `out` are not connected."""
    quorum = {"ok": len(alive) > 1, "majority": 2, "alive_ids": list(alive)}
    nodes = {name: {"connected": name not in out} for name in "abcwx"}
    state = {"leader": leader, "leader_agreed": bool(leader), "quorum": quorum}
    return {"state": state, "nodes": nodes, "work": {"down": [name for name in "abc" if name not in alive]}}


def judgement_for(**changes):
    judgement = {"before": before(), "waves": [["w"], ["b"], ["a"]], "touched": ["a", "b", "w"], "is_degraded": False}
    judgement.update(voters=["a", "b", "c"], former_voters=[], refused={}, jobs={}, expects_leader=True)
    judgement["nodes"] = {name: {"back": None, "keeps_files": False} for name in "abcw"}
    return partial.judgement({**judgement, "configure": ["w", "b"], **changes})


def wave(judgement, previous=None, outcomes=None, now=0.0, check_mode=False):
    return _waves.next_wave(acts.state(judgement, outcomes, previous), now, check_mode)


def test_each_wave_expects_what_the_cluster_has_reached_by_then():
    judgement = judgement_for(
        before=before(alive="a", leader=None), waves=[["b"], ["w"], ["c"], ["a"]], touched=[*"abcw"]
    )
    first = wave(judgement)
    assert first["nodes"] == ["b"] and not first["leader_required"] and first["join_timeout"] == {"b": 0.0}
    # With b there is quorum, so the next nodes have to join.
    back = {"b": acts.restarted()}
    second = wave(judgement, first, back)
    assert second["nodes"] == ["w"] and not second["leader_required"] and second["join_timeout"] == {"w": 180.0}
    # The leader that the first nodes report restarts last, and has to stay until then.
    back["w"] = acts.restarted(leader="c")
    third = wave(judgement, second, back)
    assert third["nodes"] == ["a"] and third["leader_required"]


def test_a_node_that_could_not_be_repaired_has_no_turn_unless_it_is_rolled_back():
    outcomes = {"w": NodeOutcome(files={"failed": True}, failure={"failed": True, "msg": "no space"})}
    first = wave(judgement_for(), None, outcomes)
    assert first["nodes"] == [] and wave(judgement_for(), first, outcomes)["nodes"] == ["b"]
    outcomes["w"].rollback_preview = {"previous": "older", "situation": {"connected": True}}
    assert wave(judgement_for(), None, outcomes)["nodes"] == ["w"]


def test_a_run_waits_for_jobs_only_once():
    jobs = [{"kind": "training", "seconds": None, "harm": "killed"}]
    judgement = judgement_for(waves=[["b"], ["w"], ["c"], ["a"]], touched=[*"abcw"], later={"w": jobs, "a": jobs})
    back = {name: acts.restarted() for name in "abcw"}
    first = wave(judgement, now=0.0)
    second = wave(judgement, first, back, now=100.0)
    third = wave(judgement, second, back, now=260.0)
    assert [item["busy_wait"] for item in (first, second, third)] == [360.0, 360.0, 200.0]
    assert wave(judgement, third, back, now=900.0)["busy_wait"] == 0.0


def test_a_node_that_is_skipped_for_its_jobs_is_a_finding_and_not_a_failure(observed):
    outcomes = {"w": acts.restarted(left=True, left_cause="1 training job still runs")}
    assert _waves.skipped_for_jobs(acts.state(judgement_for(), outcomes)) == {"w": "1 training job still runs"}
    assert _finalize.run_problems(acts.state(judgement_for(), outcomes)) == []
    # For a rollback, this is a failure.
    back = {"w": {"back": {"generation": "g"}, "keeps_files": True}}
    assert _waves.skipped_for_jobs(acts.state(judgement_for(nodes=back), outcomes)) == {}
    assert len(_finalize.run_problems(acts.state(judgement_for(nodes=back), outcomes))) == 1
    observed["nebius-6"]["observation"]["running"]["generation"] = "another"
    judgement = judge(observed, busy={"nebius-6": "1 training job still runs"})["before"]
    assert "BUSY" in judgement["nodes"]["nebius-6"]["findings"] and judgement["problems"] == []


def test_voters_that_disagreed_may_change_their_leader_during_the_repair():
    judgement = judgement_for(before=before(leader=None))
    first = wave(judgement)
    second = wave(judgement, first, {"w": acts.restarted(leader="a")})
    assert second["nodes"] == ["b"] and not second["leader_required"]


@pytest.mark.parametrize(
    ("who", "out", "failure", "stops"),
    [
        ("w", "w", {"failed_at": "start"}, False),
        ("w", "w", {"failed_at": "join"}, False),
        ("w", "w", {"unreachable": True}, False),
        # Another run holds its lease.
        ("w", "w", {"failed_at": "lease"}, True),
        ("w", "", {"failed_at": "start"}, True),
        ("w", "", {"unreachable": True}, True),
        # The node was not stopped.
        ("w", "", {"failed_at": "jobs"}, False),
        ("b", "b", {"failed_at": "start"}, True),
        ("b", "", {"failed_at": "guard"}, True),
    ],
)
def test_a_run_stops_if_a_voter_or_a_connected_node_does_not_come_back(who, out, failure, stops):
    judgement = judgement_for(before=before(out=out), waves=[[who], ["x"]], touched=[who, "x"])
    first = wave(judgement)
    own = acts.failed(msg="its disk is broken", **failure)
    second = wave(judgement, first, {who: own})
    assert second["nodes"] == ([] if stops else ["x"]) and bool(second["stopped"]) == stops
    at_end = acts.state(judgement, {"x": acts.restarted(), who: own}, second)
    excused = who in out and not stops
    assert _waves.not_started(at_end) == ({who: "its disk is broken"} if excused else {})
    message = [line for line in _finalize.run_problems(at_end) if "its disk is broken" in line]
    assert len(message) == (0 if excused else 1)
    assert _finalize.waits_for_cluster(at_end) != stops


def test_check_mode_predicts_refusals_of_the_guard():
    judgement = judgement_for(before=before(alive="ab"), waves=[["c"], ["b"], ["a"]], touched=["a", "b", "c"])
    first = wave(judgement, check_mode=True)
    assert first["nodes"] == ["c"] and first["foreseen"] == ["a", "b"]
    # After c has started, there is quorum without b.
    second = wave(judgement, first, {"c": acts.restarted()}, check_mode=True)
    assert second["nodes"] == ["b"] and second["foreseen"] == ["a", "b", "c"]
    assert wave(judgement, first, {"c": acts.restarted()})["foreseen"] == []
    judgement = judgement_for(before=before(alive="ab"), waves=[["b"]], touched=["b"])
    refused = wave(judgement, check_mode=True)
    assert refused["nodes"] == [] and refused["stopped"].startswith("b would not be stopped")
    # Some software needs fewer voters.
    assert wave(judgement)["nodes"] == ["b"]
    assert wave({**judgement, "voters": ["a", "b"], "voters_needed": 2}, check_mode=True)["nodes"] == ["b"]


def test_each_restart_has_its_start_by_the_controllers_clock():
    outcomes = {"w": acts.restarted(waited=20.5), "b": acts.restarted(waited=None)}
    first = wave(judgement_for(), now=1000.0)
    last = wave(judgement_for(), first, outcomes, now=1100.0)
    judgement = [
        (one["node"], one["wave"], one["began"]) for one in _waves.restarts(acts.state(judgement_for(), outcomes, last))
    ]
    assert judgement == [("w", 1, 1020.5), ("b", 2, 1100.0)]


def test_no_wave_follows_a_failed_one_and_leases_are_renewed():
    first = wave(judgement_for(), now=1201.0)
    assert first["lease_due"] and not wave(judgement_for(), now=1199.0)["lease_due"]
    lost = wave(judgement_for(), first, {})
    assert lost["nodes"] == [] and "w: it became unreachable" in lost["stopped"]
    assert wave(judgement_for(), lost, {})["stopped"] == lost["stopped"]


def test_new_files_are_rolled_back_if_the_node_was_not_started_with_them():
    outcomes = {"w": acts.restarted(), "b": acts.restarted(failed=True, failed_at="guard")}
    outcomes["w"].files = outcomes["b"].files = {"changed": True}
    assert _finalize.files_to_roll_back(acts.state(judgement_for(), outcomes)) == ["b"]
    outcomes["w"].restart = {"changed": False, "left": True}
    assert _finalize.files_to_roll_back(acts.state(judgement_for(), outcomes)) == ["w", "b"]
    # A node that is skipped for its jobs uses them at its next start.
    keeps = {name: {"back": None, "keeps_files": True} for name in "wb"}
    assert _finalize.files_to_roll_back(acts.state(judgement_for(nodes=keeps), outcomes)) == ["b"]
    # `orchestrator_restart: false`: the operator restarts the node later.
    assert _finalize.files_to_roll_back(acts.state(judgement_for(waves=[]), outcomes)) == []


def test_a_rollback_only_expects_the_earlier_state(observed):
    previews = {
        "nebius-6": {"previous": "new", "generation": "old", "situation": {"connected": False, "leader_agreed": False}},
        "lambda-7": {"previous": None},
    }
    judgement = judge(observed, previews={**dict.fromkeys(observed, {}), **previews})
    assert judgement["waves"] == [["nebius-6"]] and judgement["configure"] == [] and judgement["edits"] == {}
    assert judgement["touched"] == ["lambda-7", "nebius-6"] and not judgement["expects_leader"]
    first = wave(judgement)
    assert first["join_timeout"] == {"nebius-6": 0.0} and not first["leader_required"]


@pytest.mark.parametrize(("situation", "awaited"), [({"connected": False}, []), ({}, ["nebius-6"])])
def test_a_rollback_does_not_wait_for_a_node_that_was_disconnected_before(observed, situation, awaited):
    preview = {"previous": "new", "generation": "old", "situation": situation}
    judgement = judge(observed, previews={**dict.fromkeys(observed, {}), "nebius-6": preview})
    assert _finalize.nodes_to_await(acts.state(judgement, task="rollback"), ["nebius-6"]) == awaited
    assert _finalize.nodes_to_await(acts.state(judgement, task="rollback"), ["nebius-6", "lambda-7"]) == [
        *awaited,
        "lambda-7",
    ]


@pytest.mark.parametrize("answered", [True, False])
def test_a_rollback_only_starts_what_ran_before(observed, answered):
    previews = {"previous": "new", "generation": "old", "situation": {"answered": answered}}
    work = judge(observed, previews={**dict.fromkeys(observed, {}), "nebius-6": previews})["nodes"]["nebius-6"]
    assert (work["ran"], work["back"]["as_before"]) == (answered, not answered)


@pytest.mark.parametrize(
    ("runs", "written", "state"),
    [
        # The process is older than the files, so it has never read them.
        (["r1", "r1"], 100, "started"),
        (["r1", "r1"], -100, "restarted"),
        (["r1", "r2"], 100, "started"),
        (["r1", "r2"], -100, "restarted"),
    ],
)
def test_a_rollback_restarts_only_a_process_that_has_used_the_files(observed, runs, written, state):
    started_at = observed["nebius-6"]["observation"]["running"]["started_at"]
    preview = {"previous": "g", "generation": "g", "runs": runs, "first_written_at": started_at + written}
    work = judge(observed, previews={**dict.fromkeys(observed, {}), "nebius-6": preview})["nodes"]["nebius-6"]
    assert (work["back"]["state"], work["back"]["run"]) == (state, "r1")


@pytest.mark.parametrize("register", ["p2p_withdrawn", "p2p_rivals_put_back"])
def test_a_failed_cleanup_at_the_end_is_a_problem(register):
    def problems(result):
        return _finalize.run_problems(acts.state(judgement_for(), hosts={"w": {register: result}}))

    (problem,) = problems({"failed": True, "msg": "the disk is full"})
    assert "the disk is full" in problem and problems({"changed": True}) == []


def test_a_rollback_reports_nodes_whose_history_cannot_be_read(observed):
    previews = {**dict.fromkeys(observed, {}), "nebius-6": {"failed": True, "msg": "history.json can't be read"}}
    judgement = judge(observed, previews=previews)
    assert "nebius-6" not in judgement["touched"]
    message = "nebius-6 is skipped: its rollback could not be previewed: history.json can't be read"
    assert _finalize.run_problems(acts.state(judgement)) == [message]


def codes(judgement):
    return sorted((item["code"], item["node"]) for item in judgement["before"]["findings"])


def test_a_node_in_maintenance_is_not_missed_and_stays_in_the_plan(observed):
    observed["nebius-6"] = GONE
    judgement = judge(observed, maintenance={"nebius-6": "a new disk"})
    state = judgement["before"]["state"]
    assert (state["connected"], state["expected"], state["missing"]) == (8, 8, [])
    assert judgement["before"]["healthy"] and not judgement["act"]
    (finding,) = healthy.without_notes(judgement["before"]["findings"])
    assert finding["evidence"] == ["a new disk", "suppressed findings: UNREACHABLE"]
    assert (finding["code"], finding["severity"], finding["repairable"]) == ("MAINTENANCE", "info", False)
    # At the end, a run waits for these nodes.
    assert "nebius-6" not in judgement["reachable"]
    assert judge(observed)["before"]["problems"]


def test_a_seed_in_maintenance_keeps_its_place_however_long(observed):
    observed["hetzner-0"] = GONE
    assert judge(observed, maintenance={"hetzner-0": True})["configure"] == []


def test_a_node_in_maintenance_is_not_changed_and_its_wrong_settings_are_ignored(observed):
    observed["nebius-6"]["observation"]["running"]["generation"] = "another"
    observed["nebius-6"]["observation"]["rivals"] = [
        {"kind": "cron", "name": "x", "location": "y", "line": 1, "active": True, "held": True, "replaced": False}
    ]

    def given(name, *arguments):
        return ({}, ["orchestrator_port is 0"]) if name == "nebius-6" else healthy.given(name, *arguments)

    judgement = judge(observed, given=given, maintenance={"nebius-6": "yes"})
    assert (
        judgement["touched"] == judgement["waves"] == judgement["left_paused"] == []
        and judgement["before"]["problems"] == []
    )
    assert ("MAINTENANCE", "nebius-6") in codes(judgement)
    previews = {name: {"previous": "old", "generation": "older"} for name in ("nebius-6", "lambda-7")}
    back = judge(observed, given=given, maintenance={"nebius-6": True}, previews=previews)
    assert back["touched"] == ["lambda-7"] and back["waves"] == [["lambda-7"]]
    lost = {"nebius-6": {"failed": True, "msg": "no space"}}
    assert judge(observed, given=given, maintenance={"nebius-6": True}, previews=lost)["refused"] == {}


def test_the_hosts_file_can_put_a_node_into_maintenance(observed):
    head, name, rest = TEXT.partition("  nebius-6:\n")
    wrong = head + name + rest.replace("gpu_selfplay", "coordinator", 1)
    assert "nebius-6" in judge(observed, text=wrong)["edits"]
    judgement = judge(observed, text=wrong.replace("  nebius-6:\n", "  nebius-6:\n    p2p_maintenance: a fan\n"))
    assert judgement["edits"] == {} and ("MAINTENANCE", "nebius-6") in codes(judgement)
    assert "nebius-6" not in judgement["touched"]


def test_a_voter_in_maintenance_counts_if_it_responds(observed):
    resting = {"hetzner-4": "a fan"}
    judgement = judge(observed, maintenance=resting)
    assert judgement["before"]["state"]["quorum"]["alive"] == 5 and "hetzner-4" in judgement["voters"]
    observed["hetzner-4"] = GONE
    judgement = judge(observed, maintenance=resting)
    assert judgement["before"]["state"]["quorum"] == {**judgement["before"]["state"]["quorum"], "alive": 4, "voters": 5}
    assert judgement["before"]["problems"] == []
    observed["lambda-3"] = GONE
    healthy.unheard(observed, "hetzner-4", "lambda-3")
    # The run has to repair lambda-3.
    assert "cluster: QUORUM_AT_RISK" in judge(observed, maintenance=resting)["before"]["problems"]
    judgement = judge(observed, maintenance={**resting, "lambda-3": True})
    risk = next(item for item in judgement["before"]["findings"] if item["code"] == "QUORUM_AT_RISK")
    assert risk["severity"] == "high" and "Take a voter out of maintenance: hetzner-4, lambda-3" in risk["remedy"]
    assert judgement["before"]["problems"] == [] and not judgement["before"]["healthy"]


def test_a_run_does_not_count_on_starting_a_voter_in_maintenance(observed):
    healthy.down(observed, "hetzner-4")
    observed.update(dict.fromkeys(["lambda-3", "nebius-2"], GONE))
    healthy.unheard(observed, "lambda-3", "nebius-2")
    run_plan = judge(observed, maintenance={"hetzner-4": True})
    (risk,) = [item for item in run_plan["before"]["findings"] if item["code"] == "QUORUM_AT_RISK"]
    assert not risk["repairable"] and "Take a voter out of maintenance: hetzner-4" in risk["remedy"]
    assert "Quorum is lost (QUORUM_AT_RISK)" in run_plan["unsolvable_problems"]


def test_a_lost_quorum_is_reported_despite_maintenance(observed):
    resting = dict.fromkeys(["lambda-3", "hetzner-4", "nebius-2"], True)
    observed.update(dict.fromkeys(resting, GONE))
    healthy.unheard(observed, *resting)
    assert any("quorum is lost" in line for line in judge(observed, maintenance=resting)["before"]["problems"])


def test_a_node_in_maintenance_is_not_compared_with_others(observed):
    for item in observed.values():
        item["observation"]["token"] = {"configured": True, "fingerprint": "a"}
    observed["nebius-6"]["observation"]["token"]["fingerprint"] = "b"
    assert ("TOKEN_MISMATCH", None) in codes(judge(observed))
    assert ("TOKEN_MISMATCH", None) not in codes(judge(observed, maintenance={"nebius-6": True}))


def test_a_wrong_value_of_p2p_maintenance_is_refused():
    with pytest.raises(_inputs.RunError, match="hetzner-0: p2p_maintenance is 3"):
        judge({}, maintenance={"hetzner-0": 3})


def test_a_pause_is_reported_and_the_work_is_still_planned(observed):
    pause = {"who": "anna on ctl", "why": "a new disk", "since": "2026-01-25T03:00:00Z"}
    observed["vultr-1"]["observation"]["pause"] = pause
    judgement = judge(observed)
    (finding,) = healthy.without_notes(judgement["before"]["findings"])
    assert finding["evidence"] == ["anna on ctl since 2026-01-25T03:00:00Z: a new disk (on vultr-1)"]
    assert finding["code"] == "PAUSED" and judgement["before"]["healthy"]
    # A pause on a node that is not a voter does not count.
    observed["vultr-1"]["observation"]["pause"] = None
    observed["nebius-6"]["observation"]["pause"] = pause
    assert healthy.without_notes(judge(observed)["before"]["findings"]) == []
    (finding,) = healthy.without_notes(judge(observed, settings={"p2p_paused": "exams"})["before"]["findings"])
    assert finding["evidence"] == ["p2p_paused on the controller: exams"]


def test_a_node_that_was_not_stopped_yet_is_not_reported_as_restarted():
    first = wave(judgement_for())
    last, outcomes = wave(judgement_for(), first, {"w": acts.restarted()}), {"w": acts.restarted()}
    stopped = acts.state(judgement_for(), outcomes, last, p2p_stopped={"msg": "another run holds the lease"})
    assert _finalize.run_problems(stopped) == ["the run was stopped: another run holds the lease"]
    assert last["nodes"] == ["b"] and [item["node"] for item in _waves.restarts(stopped)] == ["w"]
    # A node that was lost during its restart is reported.
    stopped = acts.state(judgement_for(), {**outcomes, "b": acts.failed(**GONE)}, last, p2p_stopped={"msg": "paused"})
    assert "restarts stopped: b: timed out" in _finalize.run_problems(stopped)


def test_several_errors_of_an_evaluation_stay_apart_on_one_line():
    failed = {"failed": True, "msg": "Refused:\na is not lost \n\nb is not lost.\nc is missing\n"}
    assert _finalize.evaluation_error(failed) == [
        "the run was stopped: Refused: a is not lost; b is not lost. c is missing"
    ]


def test_a_run_without_the_lease_restores_nothing():
    # A rollback of a node without managed files needs no lease, and restores disabled watchdogs.
    judgement = judgement_for(lease=False, touched=["w"], left_paused=[], watchdogs_since={"w": "0"}, refused={})
    hosts = {"w": {"p2p_observed": {"rollback_preview": {"previous": None}}}}
    assert _finalize.watchdogs_to_restore(acts.state(judgement, hosts=hosts)) == {"w": "restored"}
    assert _finalize.watchdogs_to_restore(acts.state(judgement, hosts=hosts, p2p_stopped={"msg": "paused"})) == {}


@pytest.mark.parametrize(
    ("state", "waited", "again"),
    [
        ({}, {"reached": True, "connected_ids": ["a", "b"]}, False),
        ({"connected_ids": ["a"]}, {"reached": True, "connected_ids": ["a", "b"]}, True),
        ({"leader_agreed": False}, {"reached": True, "connected_ids": ["a", "b"]}, True),
        ({"quorum": {"ok": False}}, {"reached": True, "connected_ids": []}, True),
        ({"leader_agreed": False}, {"reached": False, "connected_ids": ["a", "b"]}, False),
        ({"leader_agreed": False}, {"skipped": True}, False),
    ],
)
def test_the_cluster_is_observed_again_if_the_last_observation_lacks_connected_nodes(state, waited, again):
    whole = {"connected_ids": ["a", "b", "c"], "quorum": {"ok": True}, "leader_agreed": True}
    assert _finalize.needs_another_check({**whole, **state}, waited) is again


def test_a_run_waits_for_voters_and_for_what_it_has_restarted():
    judgement = {"waves": [["b"], ["c"]], "touched": ["b", "c"], "voters": ["a", "elsewhere"], "nodes": {}}
    nodes = ["a", "b", "d"]
    assert _finalize.nodes_to_await(acts.state(judgement), nodes) == ["a", "b"]
    joined = {"b": acts.restarted(joined_after=4.0)}
    assert _finalize.nodes_to_await(acts.state(judgement, joined), nodes) == ["a"], (
        "it may be minutes until its next heartbeat"
    )
    # One connected node is enough after a rollback, whichever it is.
    assert _finalize.nodes_to_await(acts.state(judgement, task="rollback"), nodes) == nodes
    assert _finalize.nodes_to_await(acts.state(judgement), ["d"]) == [], (
        "if it has died meanwhile, no wait brings it back"
    )


def cluster_watch(observed, final=False, outside=()):
    """Return the plan for the heartbeat wait after a first check."""
    observed = {name: item for name, item in observed.items() if name not in outside}
    setup = {
        **_probe_plan.plan_probes(TEXT.encode(), "x", healthy.SETTINGS, list(observed)),
        "settings": healthy.SETTINGS,
        "seen_lately": [],
        "vanished": [],
    }
    views = {name: (item.get("observation") or {}).get("view") for name, item in observed.items()}
    unheard = _heartbeat_wait.awaited_nodes(setup, observed, views, setup["expected"], final)
    return _heartbeat_wait.plan_wait(TEXT.encode(), "x", setup, observed, views, unheard, final) if unheard else None


def test_a_run_only_waits_for_heartbeats_that_can_still_arrive(observed):
    assert cluster_watch(observed) is None
    for item in observed.values():
        for name in ("nebius-6", "lambda-7"):
            item["observation"]["view"]["peers"].pop(name, None)
    # One of them runs, and the check finds that the other one is down.
    observed["nebius-6"]["observation"].update(processes=[], view=None, health=None)
    found = cluster_watch(observed)
    assert found["expected"] == ["lambda-7"] and found["asked"] == VOTERS[0]
    assert set(VOTERS[1:]) | {"lambda-7"} <= set(found["others"]) and "nebius-6" not in found["others"]
    assert found["patience"] == healthy.SETTINGS["p2p_window"]
    # A node that has just started gets time to join, but must have joined by the end of the run.
    observed["lambda-7"]["observation"]["processes"][0]["started_at"] = healthy.NOW - 20
    assert cluster_watch(observed) is None
    at_end = cluster_watch(observed, final=True)
    assert {**at_end, "patience": found["patience"]} == found
    assert at_end["patience"] < found["patience"], "nothing is restarted any more"
    observed["lambda-7"]["observation"]["processes"][0]["started_at"] = healthy.NOW - 900
    # With all others down, no node could receive its heartbeats.
    for name in set(observed) - {"lambda-7"}:
        observed[name]["observation"].update(processes=[], view=None, health=None)
    assert cluster_watch(observed) is None


def test_the_wait_is_shorter_for_nodes_that_the_run_would_not_restart(observed):
    def seconds(**more):
        return cluster_watch(observed, **more)["patience"]

    for item in observed.values():
        item["observation"]["view"]["peers"].pop("lambda-7", None)
    assert cluster_watch(observed, outside=["lambda-7"]) is None, "the run has nothing to do with it"
    long = seconds()
    observed["lambda-7"]["observation"]["disk"]["free_bytes"] = 0
    short = seconds()
    assert short < long
    # A second node without a heartbeat does not extend the wait for it.
    for item in observed.values():
        item["observation"]["view"]["peers"].pop("nebius-6", None)
    assert cluster_watch(observed)["expected"] == ["nebius-6"] and seconds() == long
    observed["nebius-6"]["observation"]["disk"]["free_bytes"] = 0
    assert seconds() == short
    # One voter of five is not worth the wait, but quorum is.
    lost = VOTERS[2:]
    for number, name in enumerate(lost, 1):
        for item in observed.values():
            item["observation"]["view"]["peers"].pop(name, None)
        assert (seconds(outside=lost) > short) is (number == 3), name


def test_later_heartbeats_are_merged_into_the_first_check(observed):
    asked, late, deaf = VOTERS[:3]
    first = observed[late]["observation"]["view"]
    first["peers"]["lambda-7"] = {"moved": False, "silent": False}
    first["peers"]["nebius-6"] = {"moved": True, "silent": False}
    later = {name: healthy.view(name, [*observed], "lambda-7") for name in (asked, late, deaf)}
    later[late].update(window=30.0, peers={"lambda-7": {"moved": True, "silent": False}})
    later[deaf].update(answers=False, failures=3)
    result = {"observation": {"node_id": asked, "view": later[asked], "others": later, "unexpected": {"new": "x:1"}}}
    result["observation"].update(stalls={late: [12.0]}, work_queues={}, leader_models={}, self_reports={})
    found = {name: item["observation"] for name, item in _probe_plan.with_heartbeat_wait(observed, result).items()}
    seen = found[late]["view"]
    assert seen["peers"]["lambda-7"]["moved"] and seen["peers"]["nebius-6"]["moved"] and seen["window"] == 30.0
    # A node that seemed to lead at any time is not forgotten.
    assert seen["leader_id"] == "lambda-7" and seen["leaders_seen"] == [VOTERS[0], "lambda-7"]
    # It responded locally, so only the route to it is blocked.
    assert found[deaf]["view"] == observed[deaf]["observation"]["view"]
    assert found[asked]["unexpected"] == {"new": "x:1"} and found[asked]["stalls"] == {late: [12.0]}
    assert _probe_plan.with_heartbeat_wait(observed, {"unreachable": True}) == observed


@pytest.mark.parametrize(
    ("first_age", "later_age", "is_new"),
    [(14.0, 5.0, True), (14.0, 18.0, False), (90.0, 30.0, False), (4.0, 8.0, False), (None, 5.0, False)],
    ids=["between the checks", "the same one", "an old copy", "the same recent one", "given up on"],
)
def test_a_heartbeat_between_two_checks_counts(observed, first_age, later_age, is_new):
    asked, peer = VOTERS[0], {"moved": False, "silent": False}
    first = observed[asked]["observation"]["view"]
    first.update(window=10.0, peers={"lambda-7": {**peer, "quiet_for": first_age}})
    later = {**first, "window": 2.0, "peers": {"lambda-7": {**peer, "quiet_for": later_age}}}
    result = {"observation": {"node_id": asked, "view": later, "others": {}, "unexpected": {}, "stalls": {}}}
    result["observation"].update(work_queues={}, leader_models={}, self_reports={})
    merged = _probe_plan.with_heartbeat_wait(observed, result)[asked]["observation"]["view"]
    assert merged["peers"]["lambda-7"]["moved"] is is_new


@pytest.mark.slow
@pytest.mark.parametrize("unreachable", [False, True])
def test_eight_times_as_many_nodes_take_eight_times_as_long(unreachable):
    """Counted in function calls, which depend on no other program."""

    def calls(size):
        text = healthy.hosts_file(size)
        observed, profile = healthy.cluster(text), cProfile.Profile()
        if unreachable:
            others = list(observed)[1:]
            healthy.unheard(observed, *others).update(dict.fromkeys(others, GONE))
        profile.runcall(healthy.judge_complete, text, list(observed), observed)
        return pstats.Stats(profile).total_calls

    assert calls(200) < 8 * calls(25)
