# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A plan lists what a run would do, and applies until one of its preconditions changes."""

from __future__ import annotations

import copy
import json
import pathlib

import jsonschema
import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.records import empty_record
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import Service
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _text
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import (
    _next_step,
    _page,
    _plan_file,
    _plan_text,
    _preconditions,
    _report,
    _report_files,
)
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.evaluate import _recovery, _run_plan
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.execute import _finalize, _waves
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.inputs import _probe_plan
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import healthy
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import report_cases as cases
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.report.test_page import EVIL, Page
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.run import acts

ROOT = pathlib.Path(__file__).parents[5]
TEXT = healthy.hosts_file(9)
# A worker, one that needs nothing, a voter, and the leader.
WORKER, WELL, VOTER, LEADER = "nebius-6", "lambda-7", "vultr-1", "hetzner-0"
COLLECTION = "c" * 64


class Look:
    """One check of a cluster in which a worker and two voters need a restart. Tests can change its observations."""

    def __init__(self, observed):
        self.observed, self.text, self.settings, self.collection = observed, TEXT, {}, COLLECTION
        self.given, self.scope = healthy.given, None
        for name in (WORKER, VOTER, LEADER):
            self.node(name)["running"]["generation"] = "another"

    def node(self, name):
        return self.observed[name]["observation"]

    def plan(self, **more):
        scope = self.scope or list(self.observed)
        observed = {name: self.observed[name] for name in scope}
        settings = {**healthy.SETTINGS, **self.settings}
        outside = {name: self.node(name)["view"] for name in self.observed if name not in scope}
        told = healthy.judge(self.text, scope, observed, settings=self.settings, given=self.given, outside=outside)
        begun = {
            **_probe_plan.plan_probes(self.text.encode(), "hosts.yaml", settings, scope),
            "settings": settings,
            "run": {"id": "20260125T030000.000000Z", "started": "2026-01-25T03:00:00Z"},
        }
        self.told, self.begun = told, begun
        return _plan_file.build(told, observed, begun, self.collection, **more)


@pytest.fixture(scope="module")
def whole():
    return healthy.cluster(TEXT)


@pytest.fixture
def look(whole):
    return Look(copy.deepcopy(whole))


@pytest.fixture
def again(whole):
    return Look(copy.deepcopy(whole))


def moved(before, after):
    """Return the differences between two checks, the first of which was saved to a file."""
    return _preconditions.differences(
        _plan_file.read(json.dumps(before.plan()).encode(), "p")["premises"], after.plan()["premises"]
    )


# --- unchanged ---


def later(look):
    """Advance the cluster by a minute: clocks, counters, latencies and the choice of watchers change."""
    for number, (name, item) in enumerate(look.observed.items()):
        seen = item["observation"]
        seen["time"] += 60
        seen["view"].update(samples=7, window=3.5, lag_ms=17.0 + number, uptime_seconds=4060.0, roles_seen=[])
        seen["disk"].update(free_bytes=8, used_percent=20.0)
        seen.update(clock_offset=0.3, hostname=name + ".example", resources={**seen["resources"], "zombies": 2})
        seen["service"].update(log=["a new line"], restarts=3)
        seen["candidates"] = {key: {**tried, "milliseconds": 99.0} for key, tried in seen["candidates"].items()}
        seen["locks"].append(
            {"path": "/tmp/x", "format": "flock", "owner_pid": number, "verdict": "held", "reason": "a minute old"}
        )
    return look


def test_an_unchanged_cluster_has_the_same_preconditions_a_minute_later(look, again):
    for seen in (look, again):
        for name in seen.observed:
            seen.node(name)["locks"] = []
    look.node(WORKER)["jobs"] = {"training": 2, "selfplay": 0}
    again.node(WORKER)["jobs"] = {"training": 5, "selfplay": 0}
    look.node(WORKER)["rivals"] = [rival(location="pid 4711")]
    again.node(WORKER)["rivals"] = [rival(location="pid 4712")]
    later(again)
    assert moved(look, again) == []
    assert _preconditions.digest(look.plan()["premises"]) == _preconditions.digest(again.plan()["premises"])


def test_another_process_id_changes_no_precondition(look, again):
    again.node(WELL)["processes"][0].update(pid=99, start_ticks=4)
    again.node(WELL)["running"].update(pid=99)
    assert moved(look, again) == []


# --- every kind of drift ---


def rival(**changes):
    made = {"kind": "process", "name": "keeper", "location": "/opt/keeper", "line": None}
    return {**made, "active": True, "held": False, "replaced": False, **changes}


def mechanism(**changes):
    made = dict.fromkeys(("name", "line", "command", "arguments", "interpreter", "directory", "user", "group"))
    return {
        **made,
        "kind": "cron",
        "location": "/etc/cron.d/p2p",
        "environment": {},
        "unit_settings": [],
        "active": True,
        **changes,
    }


def files(path, **changes):
    return lambda seen: seen["files"][path].update(changes)


def put(part, **changes):
    return lambda seen: seen[part].update(changes)


def keep(**changes):
    return lambda seen: seen.update(changes)


START = "/etc/ringrift/start"
LITERAL = {
    "file": "/srv/p2p.py",
    "line": 3,
    "variable": "BOOTSTRAP_SEEDS",
    "entries": ["a:1"],
    "in_effect": True,
    "refusal": None,
}
LOCK = {"path": "/tmp/p2p.lock", "format": "pid", "owner_pid": 4711, "verdict": "stale", "reason": "it is dead"}
ENABLED = {"location": "/root/.env", "line": 1, "value": "true", "effective": True}
# Each change on one node, and how it is reported.
OF_A_NODE = {
    "running generation": (put("running", generation="third"), " running generation was "),
    "nothing runs": (keep(processes=[]), " orchestrators was 1, is 0"),
    "a second process": (
        lambda seen: seen["processes"].append({**seen["processes"][0], "pid": 701, "service": False}),
        " orchestrators was 1, is 2",
    ),
    "command": (put("running", argv=["python3", "p2p_orchestrator.py", "--debug"]), " running command was "),
    "environment": (put("running", environment={"RINGRIFT_P2P_VOTERS": "a"}), " running environment was "),
    "user": (put("running", user="ringrift"), " running user was none, is ringrift"),
    "folder": (put("running", directory="/srv"), " running folder was none, is /srv"),
    "a file's content": (files(START, sha256="0" * 64), " files: no longer /etc/ringrift/start ("),
    "a file's owner": (files(START, owner="alice"), "0644 alice:root)"),
    "a file's mode": (files(START, mode="0777"), "0777 root:root)"),
    "a file is gone": (files(START, exists=False, sha256=None), " files: no longer /etc/ringrift/start ("),
    "the hosts file there": (put("hosts_file", sha256="1" * 64), " active hosts file was "),
    "enabled": (put("service", enabled=False), " service enabled was yes, is no"),
    "active": (put("service", active=False), " service active was yes, is no"),
    "unit": (
        put("service", unit_path="/run/x.service"),
        " unit was /etc/systemd/system/ringrift-p2p.service, is /run/x",
    ),
    "drop-in": (put("service", drop_ins=["/etc/x.conf"]), " drop-ins: new: /etc/x.conf"),
    "start mechanism": (keep(start_mechanisms=[mechanism()]), " startup methods: new: cron /etc/cron.d/p2p ("),
    "competing manager": (keep(rivals=[rival()]), " watchdogs: new: process keeper (/opt/keeper)"),
    "paused manager": (
        keep(rivals=[rival(held=True, active=False)]),
        " watchdogs: new: process keeper (/opt/keeper, paused)",
    ),
    "jobs": (put("jobs", training=1), " jobs: new: training"),
    "stale lock": (keep(locks=[LOCK]), " stale locks: new: /tmp/p2p.lock"),
    "token": (put("token", configured=True, fingerprint="ab"), " token was none, is ab"),
    "forced leader": (keep(forced_leader=True), " forced leader was none, is yes"),
    "identity": (put("identity", effective="other"), " identity was "),
    "release": (put("orchestrator", release="r2"), " release was "),
    "revision": (put("orchestrator", revision="abc"), " revision was none, is abc"),
    "changed source": (put("orchestrator", changes=["p2p.py"]), " changed source files: new: p2p.py"),
    "interpreter": (
        put("orchestrator", interpreter="/opt/python"),
        " interpreter was /usr/bin/python3, is /opt/python",
    ),
    "imports": (
        put("orchestrator", imports={"ok": False, "error": "x", "missing": "aiohttp", "pythonpath": None}),
        " imports was ",
    ),
    "software": (put("orchestrator", kind="field"), " software was embedded, is field"),
    "path": (put("orchestrator", path="/srv/elsewhere"), " path was "),
    "self-updating": (
        put("orchestrator", self_updating=[{"location": "/etc/cron.d/pull", "line": 1, "command": "git pull"}]),
        " automatic updates: new: /etc/cron.d/pull",
    ),
    "seeds": (put("seeds", effective=["203.0.113.9:8770"]), " seeds: new: 203.0.113.9:8770"),
    "seeds in the source": (put("seeds", literals=[LITERAL]), " seeds in its source: new: /srv/p2p.py BOOTSTRAP_SEEDS"),
    "coordinator": (keep(coordinator_environment=[ENABLED]), " coordinator set in: new: /root/.env: true"),
    "overlay": (put("overlay", state="Running", addresses=["100.64.0.9"]), " Tailscale state was none, is Running"),
    "daemon": (put("overlay", daemon=True), " Tailscale daemon running was no, is yes"),
    "lsof": (put("tools", lsof=True), " lsof was no, is yes"),
    "mapped port": (put("mapped_port", port=40000), " mapped port was none, is 40000"),
    "system": (keep(init="supervisord"), " init system was systemd, is supervisord"),
    "Python": (put("python", version="3.12.1"), " Python was 3.11.2, is 3.12.1"),
    "no vote": (put("view", voting=False), " voting was yes, is no"),
    "counted voters": (put("view", voter_node_ids=["hetzner-0"]), " voter list: new: hetzner-0"),
}


@pytest.mark.parametrize("kind", OF_A_NODE)
def test_a_change_on_a_node_is_reported_with_its_old_and_new_value(look, again, kind):
    change, said = OF_A_NODE[kind]
    change(again.node(WELL))
    found = moved(look, again)
    assert any(sentence.startswith(WELL) and said in sentence for sentence in found), found
    assert moved(again, look)


def test_a_limited_run_warns_that_the_hosts_file_spreads(look):
    look.node(WELL)["hosts_file"].update(sha256="1" * 64, own_sha256="1" * 64)
    look.plan()
    told, begun = look.told, _probe_plan.plan_probes(TEXT.encode(), "x", healthy.SETTINGS, [WELL])
    assert _plan_text.gossip_warning(told, look.observed, begun) == []
    look.node(WELL)["orchestrator"]["kind"] = "field"
    (line,) = _plan_text.gossip_warning(told, look.observed, begun)
    assert f"the hosts file of {WELL} will spread to all nodes" in line
    whole = _probe_plan.plan_probes(TEXT.encode(), "x", healthy.SETTINGS, list(look.observed))
    assert _plan_text.gossip_warning(told, look.observed, whole) == []


def gone(look):
    look.observed[WELL] = {"unreachable": True, "msg": "timed out"}


def invalid(look):
    look.observed[WELL] = {"observation_invalid": "observation.time: expected a number"}


def cut_off(look):
    for name in look.observed:
        look.node(name)["view"]["peers"].pop(WELL, None)


def silent(look):
    look.node(WELL)["view"].update(answers=False, error="refused")


def voter_down(look):
    look.node(VOTER)["view"].update(answers=False, error="refused")
    for name in look.observed:
        look.node(name)["view"]["peers"].pop(VOTER, None)


def another_leader(look):
    for name in look.observed:
        view = look.node(name)["view"]
        view.update(leader_id=VOTER, leaders_seen=[VOTER], role="leader" if name == VOTER else "follower")


def two_leaders(look):
    look.node(VOTER)["view"].update(leader_id=VOTER, leaders_seen=[VOTER], role="leader")


def other_settings_of_a_node(look):
    look.given = healthy.given_with(only_on=WORKER, orchestrator_restart_seconds=77)


OF_THE_CLUSTER = {
    "hosts file": (
        lambda look: setattr(look, "text", TEXT + "# a note\n"),
        "the hosts file has changed: its digest was ",
    ),
    "voters": (
        lambda look: setattr(look, "text", TEXT.replace("    p2p_voter: true\n", "", 1)),
        "cluster voters: no longer hetzner-0",
    ),
    "collection": (
        lambda look: setattr(look, "collection", "d" * 64),
        "the collection has changed: its digest was cccccccccccc, is dddddddddddd",
    ),
    "smaller scope": (lambda look: setattr(look, "scope", [WORKER, VOTER, LEADER]), "the scope (-l): no longer "),
    "setting": (lambda look: look.settings.update(p2p_batch=50), "setting p2p_batch was 30, is 50"),
    "pinned seed": (
        lambda look: look.settings.update(p2p_pinned_seeds=[{"address": "203.0.113.7:8770", "node": VOTER}]),
        "setting p2p_pinned_seeds: new: ",
    ),
    "what becomes of jobs": (
        lambda look: look.settings.update(p2p_busy="restart"),
        "setting p2p_busy was keep_trainings, is restart",
    ),
    "unreachable": (gone, f"{WELL} reachable was yes, is no"),
    "invalid answer": (invalid, f"{WELL} reachable was yes, is yes (with an invalid response)"),
    "cut off": (cut_off, f"{WELL} connected was yes, is no"),
    "voter down": (voter_down, f"cluster voters alive: no longer {VOTER}"),
    "leader": (another_leader, f"cluster leader was {LEADER}, is {VOTER}"),
    "no agreed leader": (two_leaders, "cluster agreement on the leader was yes, is no"),
    "settings of a node": (other_settings_of_a_node, f"{WORKER} desired generation was "),
}


@pytest.mark.parametrize("kind", OF_THE_CLUSTER)
def test_a_change_outside_of_nodes_is_reported(look, again, kind):
    change, said = OF_THE_CLUSTER[kind]
    change(again)
    assert any(said in sentence for sentence in moved(look, again)), moved(look, again)


def test_labels_do_not_change_the_stored_keys(look):
    stored = look.plan()["premises"]
    assert set(_preconditions._LABELS) <= {*stored["nodes"][WELL], *stored["cluster"], *stored["work"]}


def test_all_changes_are_reported_together(look, again):
    again.text += "# a note\n"
    again.collection = "d" * 64
    again.settings["p2p_batch"] = 50
    again.node(WELL)["jobs"]["training"] = 1
    again.node(VOTER)["service"]["enabled"] = False
    again.observed["hetzner-8"] = {"unreachable": True}
    found = moved(look, again)
    for said in ("hosts file", "collection", "p2p_batch", WELL, VOTER, "hetzner-8"):
        assert any(said in sentence for sentence in found), (said, found)


def test_settings_of_the_report_are_not_preconditions(look, again):
    again.settings.update(p2p_fail_on="high", p2p_plan="/x/plan.json", p2p_reports_directory="elsewhere")
    assert moved(look, again) == []


@pytest.mark.parametrize(
    ("saved", "current", "expected"),
    [
        ([], None, []),
        (None, [], []),
        ([], ["x"], ["a drop-ins: new: x"]),
        (None, False, ["a drop-ins was none, is no"]),
    ],
)
def test_an_empty_list_in_a_saved_plan_equals_none(saved, current, expected):
    rest = {"hosts_file": "", "collection": "", "scope": [], "settings": {}, "cluster": {}, "work": {"nodes": {}}}
    old, new = ({**rest, "nodes": {"a": {"reached": "yes", "drop-ins": value}}} for value in (saved, current))
    assert _preconditions.differences(old, new) == expected


def test_different_work_with_equal_preconditions_is_reported():
    was = {"hosts_file": "", "collection": "", "scope": [], "settings": {}, "cluster": {}, "nodes": {}}
    old, new = ({**was, "work": {"waves": [["a"], [name]], "nodes": {"a": name}}} for name in "bc")
    assert _preconditions.differences(old, new) == ["waves would not be the same", "a would get different changes"]


def test_the_plan_of_check_mode_is_the_plan_of_a_run(look):
    first = look.plan()["premises"]
    scope = list(look.observed)
    told = healthy.judge(TEXT, scope, look.observed, check_mode=True)
    begun = {
        **_probe_plan.plan_probes(TEXT.encode(), "x", healthy.SETTINGS, scope),
        "settings": healthy.SETTINGS,
        "run": {"id": "1"},
    }
    assert _preconditions.differences(first, _preconditions.collect(told, look.observed, begun, COLLECTION)) == []


def test_no_digest_of_a_secret_is_stored(look):
    seen = look.node(WORKER)["files"]
    text = json.dumps(look.plan())
    for path in ("/etc/ringrift/cluster-token", "/etc/ringrift/election-password"):
        assert seen[path]["sha256"][:8] not in text and f"{path} (secret, 0600 root:root)" in text
    assert healthy.PASSWORD not in text


# --- following it ---


def test_a_run_does_nothing_if_a_precondition_has_changed(look):
    plan = look.plan()
    held = _run_plan.with_outdated_plan(look.told, plan, ["the hosts file has changed"])
    assert look.told["act"] and look.told["lease"] and not held["act"] and not held["lease"]
    assert held["touched"] == held["waves"] == held["configure"] == held["left_paused"] == []
    assert held["nodes"] == held["edits"] == {} and not any(held["before"]["work"].values())
    problems = _finalize.run_problems(acts.state(held))
    assert plan["id"] in problems[0]
    assert problems[1:] == ["the hosts file has changed"]
    report = _report.build(held["before"], None, {}, {**cases.RUN, "plan_moved": True}, problems)
    assert not report["reached"] and "ringrift.p2p.plan" in _next_step.next_step(report).command


@pytest.mark.parametrize(
    ("change", "said"),
    [
        (lambda plan: b"{", "p is not JSON"),
        (lambda plan: b"\xff\xfe", "p is not JSON"),
        (lambda plan: b"[" * 100000, "p is not JSON"),
        (lambda plan: b"[]", "p is not a plan"),
        (lambda plan: b'"text"', "p is not a plan"),
        (lambda plan: json.dumps(cases.healthy()).encode(), "p is not a plan"),
        (lambda plan: json.dumps({**plan, "schema": 2}).encode(), "p is a plan of version 2, and this collection"),
        (lambda plan: json.dumps({**plan, "schema": "\x1b[2J"}).encode(), r"version \\x1b\[2J"),
        (lambda plan: json.dumps({**plan, "waves": []}).encode(), "p was changed after it was written"),
        (lambda plan: json.dumps({**plan, "digest": None}).encode(), "p was changed after it was written"),
        (lambda plan: json.dumps({key: plan[key] for key in ("schema", "premises")}).encode(), "p was changed"),
    ],
)
def test_a_file_that_is_not_a_plan_is_refused(look, change, said):
    with pytest.raises(_plan_file.PlanFileError, match=said) as refused:
        _plan_file.read(change(look.plan()), "p")
    assert "ringrift.p2p.plan" in str(refused.value)


# --- its content ---


def test_a_plan_has_the_work_the_reasons_the_order_and_the_risk(look):
    look.node(WORKER)["files"][START]["sha256"] = "0" * 64
    look.node(WORKER)["jobs"]["training"] = 2
    look.node(WORKER)["locks"] = [LOCK]
    look.node(WORKER)["rivals"] = [rival(kind="cron")]
    plan = look.plan()
    assert list(plan["nodes"]) == sorted([WORKER, VOTER, LEADER])
    told = plan["nodes"][WORKER]
    assert told["does"][0] == "pause cron keeper until the end of the run"
    assert told["does"][1].startswith("write generation ") and told["does"][1].endswith(f": {START}")
    assert told["does"][-2:] == ["clear the stale locks /tmp/p2p.lock", "restart the orchestrator in wave 2"]
    assert {"STALE_LOCK", "CONFIG_DRIFT"} <= {item["code"] for item in told["why"]}
    assert [item["code"] for item in plan["nodes"][VOTER]["why"]] == ["RESTART_PENDING"]
    assert [wave["nodes"] for wave in plan["waves"]] == [[VOTER], [WORKER], [LEADER]]
    assert [(wave["alive"], wave["tolerance"]) for wave in plan["waves"]] == [(4, 1), (5, 2), (4, 1)]
    lines = _plan_text.lines(plan)
    assert lines[0].startswith("plan     3 nodes to change, 3 restarts in 3 waves: about ")
    assert "quorum   can lose 2 of 5 voters; 1 during wave 1; 1 during wave 3" in lines
    assert f"later    {WORKER}: 2 trainings" in lines
    assert "wave 1   restart vultr-1" in lines
    assert [line[:8].strip() for line in _plan_text.lines(plan, is_brief=True)] == ["plan", "quorum", "later", ""]
    assert "quorum   can lose 2 of 5 voters; 1 while a voter restarts" in _plan_text.lines(plan, is_brief=True)
    many = _plan_text.lines({**plan, "hosts_file": [f"node-{number}.role: a" for number in range(21)]})
    assert "hosts    node-7.role: a" in many and "hosts    node-8.role: a" not in many
    assert "… and 13 more changes to the hosts file, see the report" in many


def test_a_plan_shows_the_changes_of_the_hosts_file(look):
    look.plan()
    told = {**look.told, "edits": {WELL: {"force_relay_mode": True, "relay_primary": LEADER, "relay_tertiary": None}}}
    plan = _plan_file.build(told, look.observed, look.begun, COLLECTION)
    assert plan["hosts_file"] == [
        f"{WELL}.force_relay_mode: true",
        f"{WELL}.relay_primary: {LEADER}",
        f"{WELL}.relay_tertiary: removed",
    ]


def test_a_started_voter_counts_from_the_next_wave(look):
    voter_down(look)
    look.node(VOTER).update(processes=[], health=None)
    plan = look.plan()
    assert plan["waves"][0]["nodes"] == [VOTER] and plan["waves"][0]["act"] == "start"
    assert [wave["alive"] for wave in plan["waves"]] == [4, 5, 4]
    assert _plan_text.describe_tolerance(plan) == "can lose 1 of 5 voters; 2 during wave 2"
    assert plan["nodes"][VOTER]["does"][-1] == "start the orchestrator in wave 1"


def test_a_plan_reports_a_missing_quorum(look):
    for name in ("vultr-1", "nebius-2", "lambda-3"):
        look.node(name)["view"].update(answers=False, error="refused")
    assert _plan_text.describe_tolerance(look.plan()).startswith("not confirmed: 2 of 5 voters")


def test_the_estimated_time_uses_measured_restarts_if_there_are_any(look):
    reckoned = look.plan()["time"]
    assert (reckoned["basis"], reckoned["restarts"]) == ("settings", 0)
    # Three waves, the guard's window for each of two voters, and the final check.
    assert reckoned["seconds"] == 3 * 30 + 2 * 15 + 2 * 15 + 10
    assert "assuming 30 s per restart" in _plan_text.lines(look.plan())[0]
    plan = look.plan(measured={WORKER: [10.0, 20.0, 60.0], VOTER: [30.0]})
    # The leader has no measured restarts, so it takes as long as the others.
    assert [wave["seconds"] for wave in plan["waves"]] == [20.0, 45.0, 40.0]
    assert "based on 4 measured restarts" in _plan_text.lines(plan)[0]


def test_restart_times_are_read_from_earlier_reports(tmp_path):
    done = {"node": "a", "outcome": "done", "seconds": 12.5}
    reports = {
        "20260101T0": [done, {**done, "outcome": "failed"}, {**done, "seconds": None}, "x", {**done, "node": "b"}],
        "20260102T0": [{**done, "seconds": 14}],
        "20260103T0": "none",
        "20260109T0": [done],
    }
    for name, restarts in reports.items():
        (tmp_path / name).mkdir()
        (tmp_path / name / "report.json").write_text(json.dumps({"restarts": restarts}))
    for name, text in {"20260104T0": "[", "20260104T1": "[1]"}.items():
        (tmp_path / name).mkdir()
        (tmp_path / name / "report.json").write_text(text)
    assert _report_files.newest_report(str(tmp_path), "20260105T0") == {"restarts": "none"}
    assert _report_files.measured_restarts(str(tmp_path), "20260105T0") == {"a": [14.0, 12.5], "b": [12.5]}
    assert _report_files.measured_restarts(str(tmp_path / "none"), "2") == {}


def test_a_plan_with_nothing_to_do_says_so(whole):
    look = Look(copy.deepcopy(whole))
    look.observed = copy.deepcopy(whole)
    plan = look.plan()
    assert plan["nodes"] == {} and plan["waves"] == [] and _plan_text.lines(plan) == ["plan     nothing to do"]
    assert plan["time"]["seconds"] == 0
    assert "There is nothing to do" in _page.plan_as_html(plan)


def test_skipped_nodes_are_in_the_plan(look):
    look.node(WORKER)["machine"] = "sparc64"
    plan = look.plan()
    assert "sparc64" in plan["left"][WORKER][0] and WORKER not in plan["nodes"]
    assert any(line.startswith(f"skipped  {WORKER}: ") for line in _plan_text.lines(plan))


def test_every_plan_matches_its_published_schema(look, whole):
    schema = json.loads((ROOT / "docs" / "plan.schema.json").read_text(encoding="utf-8"))
    jsonschema.Draft202012Validator.check_schema(schema)
    lost = Look(copy.deepcopy(whole))
    gone(lost)
    lost.node(WORKER)["machine"] = "sparc64"
    for plan in (look.plan(), look.plan(measured={WORKER: [3.0]}), lost.plan()):
        jsonschema.validate(json.loads(json.dumps(plan, allow_nan=False)), schema)
        for broken in ({**plan, "schema": 2}, {**plan, "more": 1}, {**plan, "waves": [{}]}):
            with pytest.raises(jsonschema.ValidationError):
                jsonschema.validate(broken, schema)


# --- the page ---


def test_text_from_nodes_is_escaped_on_the_page(look):
    seen = look.node(WORKER)
    seen["rivals"] = [rival(name=EVIL, location=EVIL)]
    seen["running"].update(user=EVIL, directory=EVIL)
    seen["seeds"]["effective"] = [EVIL]
    plan = look.plan()
    plan["left"] = {EVIL: [EVIL]}
    plan["hosts_file"] = [EVIL]
    plan["nodes"][EVIL] = {
        "does": [EVIL],
        "why": [{"code": EVIL, "severity": "high", "summary": EVIL}],
        "wave": None,
        "jobs": EVIL,
    }
    page = _page.plan_as_html(plan)
    parsed = Page(page)
    assert {tag for tag, _attributes in parsed.elements} & {"script", "img", "iframe", "object", "a", "link"} == set()
    assert not [name for _tag, attributes in parsed.elements for name in attributes if name.startswith("on")]
    assert sum(_text.printable(EVIL) in text for text in parsed.text) > 6
    assert _text.printable(page) == page
    assert [item["content"] for tag, item in parsed.elements if tag == "meta" and "http-equiv" in item] == [
        "default-src 'none'; style-src 'unsafe-inline'"
    ]


def test_the_page_of_a_thousand_nodes_stays_small(look):
    plan = look.plan()
    plan["nodes"].update({f"node-{number}": plan["nodes"][WORKER] for number in range(1000)})
    assert len(_page.plan_as_html(plan).encode()) < 1_000_000


def test_the_page_shows_the_order_the_risk_and_the_reasons(look):
    text = " ".join(" ".join(Page(_page.plan_as_html(look.plan())).text).split())
    for part in (
        "3 nodes would be changed",
        "can lose 2 of 5 voters; 1 during waves 2 to 3",
        "RESTART_PENDING",
        "restart the orchestrator in wave 2",
        "4 of 5, 3 needed",
    ):
        assert part in text, part


@pytest.mark.parametrize("handover", [{}, {"handover": {"former": [LEADER], "hosts_file": None}}])
def test_a_recovery_lists_its_waves_in_the_order_in_which_they_run(look, handover):
    look.plan()
    recovery = _recovery.Recovery(b"", {}, None, [VOTER, LEADER], [])
    run_plan = {**_recovery.with_new_voters(look.told, recovery), **handover}
    restarted, wave = [], None
    while (wave := _waves.next_wave(acts.state(run_plan, dict.fromkeys(restarted, acts.restarted()), wave), 0.0))[
        "nodes"
    ]:
        restarted += wave["nodes"]
    plan = _plan_file.build(run_plan, look.observed, look.begun, COLLECTION)
    assert [name for wave in plan["waves"] for name in wave["nodes"]] == restarted and len(restarted) == 3
    assert plan["nodes"][LEADER]["wave"] == restarted.index(LEADER) + 1


@pytest.fixture
def forced(look, whole):
    """Only the worker has work: its forced-leader flag is cleared."""
    look.observed = copy.deepcopy(whole)
    look.node(WORKER)["forced_leader"] = True
    look.node(WORKER)["jobs"]["training"] = 1
    look.given = healthy.given_with(orchestrator_reset_leader=True)
    return look


def test_clearing_the_forced_leader_flag_is_not_shown_as_a_restart(forced):
    plan = forced.plan()
    text = "\n".join(_plan_text.lines(plan))
    assert f"wave 1   clear the forced-leader flag on {WORKER}" in text and "no training is at risk" in text
    assert "no restarts" in text and text.count("restart") == 1
    assert f"clear the forced-leader flag on {WORKER}" in _page.plan_as_html(plan)
    # Programs that read the file know no other value.
    assert plan["waves"][0]["act"] == "restart"
    jsonschema.validate(plan, json.loads((ROOT / "docs" / "plan.schema.json").read_text()))


def test_a_wave_shows_which_of_its_nodes_restart(forced):
    forced.node(WELL)["running"]["generation"] = "another"
    assert "1 restart in 1 wave" in _plan_text.lines(forced.plan())[0] and len(forced.told["waves"]) == 2
    plan = _plan_file.build({**forced.told, "waves": [[WELL, WORKER]]}, forced.observed, forced.begun, COLLECTION)
    text = "\n".join(_plan_text.lines(plan))
    assert f"restart {WELL}; clear the forced-leader flag on {WORKER}" in text and "1 restart in 1 wave" in text


@pytest.mark.parametrize("work", [{"state": "restarted"}, {"generation": "another"}])
def test_a_restart_that_no_finding_requires_is_shown_beside_the_cleared_flag(forced, work):
    forced.plan()
    forced.told["nodes"][WORKER].update(work)
    plan = _plan_file.build(forced.told, forced.observed, forced.begun, COLLECTION)
    assert plan["nodes"][WORKER]["does"] == ["clear the forced-leader flag", "restart the orchestrator in wave 1"]
    assert f"wave 1   restart {WORKER}" in _plan_text.lines(plan)


def lose_service_probe(observation):
    observation["service"] = empty_record(Service)
    observation["errors"] = {"service": "it did not finish within 20 s"}


@pytest.mark.parametrize("name", [WELL, VOTER])
@pytest.mark.parametrize("fail", [lose_service_probe, keep(errors={"locks": "too slow"})])
def test_a_probe_that_has_timed_out_is_no_change(look, again, name, fail):
    fail(again.node(name))
    assert moved(look, again) == []


def test_an_orchestrator_that_responds_late_is_no_change(look, again):
    silent(again)
    assert moved(look, again) == []


def test_a_probe_that_has_timed_out_hides_no_other_change(look, again):
    lose_service_probe(again.node(WELL))
    again.node(WELL)["orchestrator"]["interpreter"] = "/opt/python3"
    assert [sentence.split(" was ")[0] for sentence in moved(look, again)] == [f"{WELL} interpreter"]
