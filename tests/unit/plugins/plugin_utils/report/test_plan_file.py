# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A plan lists what a run would do, and a later run follows it if it does that or less."""

from __future__ import annotations

import copy
import hashlib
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
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _probe_plan
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _recovery, _run_plan, _waves
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _finalize
from ansible_collections.ringrift.p2p.tests.support import acts, healthy
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases
from ansible_collections.ringrift.p2p.tests.support.html_pages import EVIL, Page

ROOT = pathlib.Path(__file__).parents[5]
TEXT = healthy.hosts_file(9)
# A worker, one that needs nothing, a voter, and the leader.
WORKER, WELL, VOTER, LEADER = "nebius-6", "lambda-7", "vultr-1", "hetzner-0"


class Look:
    """One check of a cluster in which a worker and two voters need a restart. Tests can change its observations."""

    def __init__(self, observed):
        self.observed, self.text, self.settings = observed, TEXT, {}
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
        return _plan_file.build(told, observed, begun, **more)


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
        seen["view"].update(samples=7, window=3.5, uptime_seconds=4060.0, roles_seen=[])
        seen["disk"].update(free_bytes=8, used_percent=20.0)
        seen.update(clock_offset=0.3, hostname=name + ".example", resources={**seen["resources"], "zombies": 2})
        seen["service"].update(log=["a new line"], restarts=3)
        seen["candidates"] = {key: {**tried, "milliseconds": 99.0} for key, tried in seen["candidates"].items()}
        seen["locks"].append(
            {"path": "/tmp/x", "format": "flock", "owner_pid": number, "verdict": "held", "reason": "a minute old"}
        )
    return look


def test_an_unchanged_cluster_has_the_same_preconditions_a_minute_later(look, again):
    assert look.plan()["premises"] == later(again).plan()["premises"]


def rival(**changes):
    made = {"kind": "process", "name": "keeper", "location": "/opt/keeper", "line": None}
    return {**made, "active": True, "held": False, "replaced": False, **changes}


def put(part, **changes):
    return lambda seen: seen[part].update(changes)


def keep(**changes):
    return lambda seen: seen.update(changes)


START = "/etc/ringrift/start"
LOCK = {"path": "/tmp/p2p.lock", "format": "pid", "owner_pid": 4711, "verdict": "stale", "reason": "it is dead"}


def test_a_limited_run_warns_that_the_hosts_file_spreads(look):
    look.node(WELL)["running"]["generation"] = "another"
    look.plan()
    assert _plan_text.gossip_warning(look.told, look.observed, {**look.begun, "scope": [WELL]}) == []
    look.node(WELL)["hosts_file"].update(sha256="1" * 64, own_sha256="1" * 64)
    look.plan()
    told, begun = look.told, _probe_plan.plan_probes(TEXT.encode(), "x", healthy.SETTINGS, [WELL])
    (line,) = _plan_text.gossip_warning(told, look.observed, begun)
    assert f"the hosts file of {WELL} will spread to all nodes" in line
    whole = _probe_plan.plan_probes(TEXT.encode(), "x", healthy.SETTINGS, list(look.observed))
    assert _plan_text.gossip_warning(told, look.observed, whole) == []


def gone(look):
    look.observed[WELL] = {"unreachable": True, "msg": "timed out"}


def silent(look):
    look.node(WELL)["view"].update(answers=False, error="refused")


def voter_down(look):
    look.node(VOTER)["view"].update(answers=False, error="refused")
    for name in look.observed:
        look.node(name)["view"]["peers"].pop(VOTER, None)


def on(name, change):
    return lambda look: change(look.node(name))


def with_settings(**settings):
    return lambda look: look.settings.update(settings)


HARMLESS = {
    "self-play starts": on(WORKER, put("jobs", selfplay=2)),
    "a lock goes stale": on(WORKER, keep(locks=[LOCK])),
    "a watchdog appears": on(WORKER, keep(rivals=[rival()])),
    "another process": on(WELL, put("running", pid=99)),
    "another node is unreachable": gone,
    "a comment in the hosts file": lambda look: setattr(look, "text", TEXT + "# a note\n"),
    "larger waves": with_settings(p2p_batch=50),
    "a smaller limit": lambda look: setattr(look, "scope", [WORKER, VOTER]),
    "self-play is waited for": with_settings(p2p_busy="wait"),
}


@pytest.mark.parametrize("kind", HARMLESS)
def test_a_run_that_does_the_same_or_less_follows_the_plan(look, again, kind):
    HARMLESS[kind](again)
    assert moved(look, again) == []
    assert again.told["waves"]


def test_a_training_that_the_run_waits_for_does_not_exceed_the_plan(look, again):
    for check in (look, again):
        # A restart of the leader would lose its result.
        check.scope = [WORKER, VOTER]
    again.node(WORKER)["jobs"]["training"] = 1
    assert moved(look, again) == []


def test_another_restart_is_refused_and_one_less_is_not(look, again):
    again.node(WELL)["running"]["generation"] = "another"
    assert moved(look, again) == [f"it would also start or restart {WELL}"]
    assert moved(again, look) == []


def test_a_wider_limit_is_refused_for_its_restarts(look, again):
    look.scope = [WORKER, VOTER]
    assert moved(look, again) == [f"it would also start or restart {LEADER}"]


def test_a_restart_into_a_commit_that_was_pulled_since_is_refused(look, again):
    for check, commit in ((look, "a" * 40), (again, "b" * 40)):
        check.plan()
        check.node(WORKER)["orchestrator"].update(release=None, revision=commit)
    saved, current = (_preconditions.collect(check.told, check.observed, "wait") for check in (look, again))
    assert _preconditions.differences(saved, current) == [
        f"{WORKER} would get the code {'b' * 12} instead of {'a' * 12}"
    ]


def beyond(look, saved, current):
    """Return the differences between two run plans, which have these parts."""
    look.plan()
    plans = (_preconditions.collect({**look.told, **part}, look.observed, "wait") for part in (saved, current))
    return _preconditions.differences(*plans)


@pytest.mark.parametrize(
    ("part", "edit"),
    [
        ({"edits": {WELL: {"relay_primary": VOTER}}}, f"{WELL}.relay_primary: {VOTER}"),
        ({"listed": [VOTER, LEADER, WELL]}, f"p2p_voters: {VOTER}, {LEADER}, {WELL}"),
        ({"preferred_leader": VOTER}, f"preferred_leader: {VOTER}"),
    ],
)
def test_another_edit_of_the_hosts_file_is_refused_and_one_less_is_not(look, part, edit):
    saved = {"edits": {WELL: {"relay_primary": LEADER}}}
    assert beyond(look, saved, {**saved, **part}) == [f"it would also edit the hosts file ({edit})"]
    assert beyond(look, part, {}) == []


def at_risk(name, *kinds):
    return {"at_risk": {name: [{"kind": kind, "seconds": 60.0, "harm": "leader_restart"} for kind in kinds]}}


@pytest.mark.parametrize(
    ("kinds", "expected"),
    [
        (["training", "training"], []),
        (["handover"], []),
        (["training", "gauntlet"], ["it may also lose the result of a gauntlet"]),
        (["unknown"], ["it may also lose the results of jobs that could not be checked"]),
    ],
)
def test_a_plan_binds_kinds_of_result_and_not_single_jobs(look, kinds, expected):
    assert beyond(look, at_risk(WORKER, "training"), at_risk(WELL, *kinds)) == expected


@pytest.mark.parametrize(
    ("saved", "current", "loss"),
    [
        ("wait", "keep_trainings", "self-play"),
        ("keep_trainings", "restart", "any job that starts during the run (p2p_busy=restart)"),
    ],
)
def test_a_policy_that_gives_up_more_is_refused_before_any_job_runs(look, again, saved, current, loss):
    look.settings["p2p_busy"], again.settings["p2p_busy"] = saved, current
    assert moved(look, again) == [f"it may also lose {loss}"]


def test_a_training_is_only_given_up_if_the_plan_has_shown_one(look, again):
    look.settings["p2p_busy"] = again.settings["p2p_busy"] = "restart"
    again.node(WORKER)["jobs"]["training"] = 1
    assert moved(look, again) == ["it may also lose the result of a training"]


def test_the_plan_of_check_mode_is_the_plan_of_a_run(look):
    first = look.plan()["premises"]
    scope = list(look.observed)
    told = healthy.judge(TEXT, scope, look.observed, check_mode=True)
    assert _preconditions.collect(told, look.observed, healthy.SETTINGS["p2p_busy"]) == first


def test_no_digest_of_a_secret_is_stored(look):
    look.given = healthy.given_with(orchestrator_cluster_token=healthy.TOKEN)
    text = json.dumps(look.plan())
    assert "/etc/ringrift/cluster_auth_token" in look.told["nodes"][WORKER]["secrets"]
    assert hashlib.sha256(f"{healthy.TOKEN}\n".encode()).hexdigest()[:8] not in text
    assert healthy.TOKEN not in text


def test_a_run_does_nothing_if_it_exceeds_its_plan(look):
    plan = look.plan()
    held = _run_plan.with_outdated_plan(look.told, plan, ["it may also lose self-play"])
    assert look.told["act"] and look.told["lease"] and not held["act"] and not held["lease"]
    assert held["touched"] == held["waves"] == held["configure"] == held["left_paused"] == []
    assert held["nodes"] == held["edits"] == {} and not any(held["before"]["work"].values())
    problems = _finalize.run_problems(acts.state(held))
    assert plan["id"] in problems[0]
    assert problems[1:] == ["it may also lose self-play"]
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
        (lambda plan: json.dumps({**plan, "schema": 3}).encode(), r"p was made by another release .*format 3"),
        (lambda plan: json.dumps({**plan, "schema": "\x1b[2J"}).encode(), r"format \\x1b\[2J"),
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
    assert [line[:8].strip() for line in _plan_text.lines(plan, is_brief=True)] == [
        "plan",
        "quorum",
        "later",
        "",
        "at risk",
    ]
    assert "quorum   can lose 2 of 5 voters; 1 while a voter restarts" in _plan_text.lines(plan, is_brief=True)
    many = _plan_text.lines({**plan, "hosts_file": [f"node-{number}.role: a" for number in range(21)]})
    assert "hosts    node-7.role: a" in many and "hosts    node-8.role: a" not in many
    assert "… and 13 more changes to the hosts file, see the report" in many


def test_a_plan_shows_the_changes_of_the_hosts_file(look):
    look.plan()
    told = {**look.told, "edits": {WELL: {"force_relay_mode": True, "relay_primary": LEADER, "relay_tertiary": None}}}
    plan = _plan_file.build(told, look.observed, look.begun)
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


FETCH = {"leader": LEADER, "port": 8770, "folder": "/r", "obstacle": "", "models": {WELL: {"/r/a": 1.0, "/r/b": 2.0}}}
COPIES = f"copy 2 missing models from {WELL} to {LEADER}"


def with_models(look, **changes):
    look.plan()
    return _plan_file.build({**look.told, "model_fetch": {**FETCH, **changes}}, look.observed, look.begun)


def test_a_plan_that_only_copies_models_has_something_to_do(look, whole):
    look.observed = copy.deepcopy(whole)
    plan = with_models(look)
    assert _plan_text.lines(plan) == [f"plan     {COPIES}"]
    assert COPIES in _page.plan_as_html(plan)
    assert "nothing to do" not in _page.plan_as_html(plan)
    jsonschema.validate(plan, json.loads((ROOT / "docs" / "plan.schema.json").read_text()))


@pytest.mark.parametrize("is_brief", [False, True])
def test_model_copies_are_listed_beside_other_work(look, is_brief):
    assert f"models   {COPIES}" in _plan_text.lines(with_models(look), is_brief)


def test_a_plan_promises_no_copy_that_the_run_cannot_make(look):
    lines = _plan_text.lines(with_models(look, obstacle="the leader is outside the limit"))
    assert f"skipped  {WELL}: its missing models are not copied, because the leader is outside the limit" in lines
    assert COPIES not in "".join(lines)


def test_skipped_nodes_are_in_the_plan(look):
    look.node(WORKER)["running"]["user"] = "guest"
    look.given = healthy.given_with(only_on=WORKER, orchestrator_user="trainer")
    plan = look.plan()
    assert "guest" in plan["left"][WORKER][0] and WORKER not in plan["nodes"]
    assert any(line.startswith(f"skipped  {WORKER}: ") for line in _plan_text.lines(plan))


def test_every_plan_matches_its_published_schema(look, whole):
    schema = json.loads((ROOT / "docs" / "plan.schema.json").read_text(encoding="utf-8"))
    jsonschema.Draft202012Validator.check_schema(schema)
    lost = Look(copy.deepcopy(whole))
    gone(lost)
    lost.node(WORKER)["machine"] = "sparc64"
    for plan in (look.plan(), look.plan(measured={WORKER: [3.0]}), lost.plan()):
        jsonschema.Draft202012Validator(schema).validate(json.loads(json.dumps(plan, allow_nan=False)))
        for broken in ({**plan, "schema": 1}, {**plan, "more": 1}, {**plan, "waves": [{}]}):
            with pytest.raises(jsonschema.ValidationError):
                jsonschema.Draft202012Validator(schema).validate(broken)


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
    plan = _plan_file.build(run_plan, look.observed, look.begun)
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


def test_a_node_whose_flag_was_to_be_cleared_is_not_restarted(forced):
    saved = forced.plan()["premises"]
    forced.node(WORKER)["running"]["generation"] = "another"
    assert f"it would also start or restart {WORKER}" in _preconditions.differences(saved, forced.plan()["premises"])


def test_a_wave_shows_which_of_its_nodes_restart(forced):
    forced.node(WELL)["running"]["generation"] = "another"
    assert "1 restart in 1 wave" in _plan_text.lines(forced.plan())[0] and len(forced.told["waves"]) == 2
    plan = _plan_file.build({**forced.told, "waves": [[WELL, WORKER]]}, forced.observed, forced.begun)
    text = "\n".join(_plan_text.lines(plan))
    assert f"restart {WELL}; clear the forced-leader flag on {WORKER}" in text and "1 restart in 1 wave" in text


@pytest.mark.parametrize("work", [{"state": "restarted"}, {"generation": "another"}])
def test_a_restart_that_no_finding_requires_is_shown_beside_the_cleared_flag(forced, work):
    forced.plan()
    forced.told["nodes"][WORKER].update(work)
    plan = _plan_file.build(forced.told, forced.observed, forced.begun)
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
