# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of nodes, the blocks of causes, the verdict, and the last 24 hours."""

from __future__ import annotations

import json
import subprocess
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _text
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings._catalogue import CATALOGUE, CAUSES
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _report, _screen
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report.record import _last_day
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _quick_status
from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases
from ansible_collections.ringrift.p2p.tests.support.any_finding import any_finding
from hypothesis import given
from hypothesis import strategies as st

NODES = cases.names(22)
A, B, C = NODES[6], NODES[12], NODES[7]

UNDO = f"ansible-playbook ringrift.p2p.rollback -e p2p_run={cases.RUN['id']}"


def report(findings=(), out=(), size=22, **run):
    return _report.build(cases.diagnosis(size, out, findings), None, {}, {**cases.RUN, "diagnose_only": True, **run})


def screen(made):
    return _screen.report_lines(made, "/r/1", width=80)


def codes_of_blocks(made):
    codes = [line.split()[-1].partition(".")[0] for line in screen(made) if len(line) == 80]
    return [code for code in codes if code in CATALOGUE]


@given(
    st.sets(
        st.from_regex(r"(gpu-|cpu)(0?[0-9]{1,2})?", fullmatch=True, alphabet="cgpu-0123456789"), min_size=1, max_size=12
    )
)
def test_compact_names_expand_to_all_names(names):
    expanded = subprocess.check_output(
        ["bash", "-c", f"echo {_text.compact_names(names).replace(', ', ' ')}"], text=True
    )
    assert sorted(expanded.split()) == sorted(names)


def test_names_sort_by_number():
    assert _text.compact_names(["g-11", "g-2", "g-5", "c2", "c1", "c3", "mac"]) == "c{1..3}, g-{2,5,11}, mac"


def test_a_cause_has_one_block_with_its_nodes_and_without_its_symptoms():
    findings = [
        any_finding(code, name, ["x"]) for name in (A, B) for code in ("SERVICE_DOWN", "STALE_LOCK", "CONFIG_DRIFT")
    ]
    lines = screen(report([*findings, any_finding("SERVICE_DOWN", C, ["last logged: KeyError"])], [A, B, C]))
    assert [" ".join(line.split()) for line in lines[:5]] == [
        f"DOWN {C} SERVICE_DOWN",
        "The orchestrator is not running. stabilize fixes it.",
        "last logged: KeyError",
        "DOWN hetzner-node-{6,12} STALE_LOCK",
        "A stale lock keeps the orchestrator from starting. stabilize fixes it.",
    ]
    assert "CONFIG_DRIFT" not in "".join(lines)
    assert lines[-2].strip() == "ansible-playbook ringrift.p2p.stabilize"


def delayed_by(kind):
    return {A: {"jobs": [{"kind": kind, "seconds": 60.0, "harm": "killed"}], "outcome": "planned", "waited": 0.0}}


@pytest.mark.parametrize(
    ("work", "forecast"),
    [
        ({"training_risk": "none", "delayed": delayed_by("selfplay")}, "No training is at risk."),
        (
            {"training_risk": "none", "delayed": delayed_by("gauntlet")},
            f"Jobs delay it on {A}. No training is at risk.",
        ),
        ({"training_risk": "possible", "at_risk": {A: [{}]}}, f"It may lose the results of jobs on {A}."),
        ({"training_risk": "possible"}, ""),
    ],
)
def test_the_forecast_names_busy_nodes_and_risks_but_leaves_self_play_to_the_next_step(work, forecast):
    made = report([any_finding("STALE_LOCK", A)], [A])
    made["work"].update(work)
    assert f"1 node. {forecast}".strip() + " next " in " ".join(" ".join(screen(made)).split())


def test_different_causes_with_one_code_are_not_merged():
    findings = [
        any_finding("UNREACHABLE", A, ["refused"], remedy="Lift the ban."),
        any_finding("UNREACHABLE", B, ["new key"]),
    ]
    assert codes_of_blocks(report(findings)) == ["UNREACHABLE"] * 2


def test_every_severe_cause_gets_a_block():
    codes = [
        code for code, entry in CAUSES.items() if "." not in code and entry.severity == "high" and not entry.repair
    ]
    assert set(codes_of_blocks(report([any_finding(code) for code in codes]))) == set(codes)


def test_a_minor_finding_gets_no_block_and_one_that_needs_no_action_is_not_counted():
    findings = [any_finding("ZOMBIES", A, ["30 zombies"]), any_finding("SEEDS_NOT_LASTING", B)]
    second = report(findings)
    assert codes_of_blocks(second) == []
    assert f"minor    {findings[0]['cause_name']} ({A})" in screen(second) and "with 1 minor finding." in "".join(
        screen(second)
    )
    assert "findings=0" in screen(report(findings[1:]))[-1]


def test_a_muted_finding_says_so():
    mutes = [{"code": "CLOCK_SKEW", "until": "2026-03-01", "reason": "known"}]
    muted = _report.with_history(report([any_finding("CLOCK_SKEW", A)]), None, mutes)
    assert f"minor    CLOCK_SKEW ({A}; muted until 2026-03-01: known)" in screen(muted)


def test_the_table_has_a_line_for_each_node_and_in_a_large_cluster_only_for_those_that_need_attention():
    made = report(size=6)
    vitals = {
        "running": True,
        "uptime": 6 * 86400,
        "jobs": {"training": 1},
        "disk_percent": 61.2,
        "revision": "2aa9f89",
    }
    made["after"]["nodes"][NODES[5]].update(
        vitals={**vitals, "restarts": 0}, gpus={"total": 1, "ready": 1, "without_job": 0}
    )
    lines = screen(made)
    assert len(lines) < 20 and lines[6].split() == [NODES[5], *"worker ok 6 d 1 training busy 61% 2aa9f89".split()]
    large = _screen.status_of_report(report(out=[A], size=40))
    assert [line.split()[0] for line in large[:3]] == ["NODE", A, "39"]


def test_the_undo_command_finds_the_reports_of_its_run_and_repeats_no_change():
    request = {
        "task": "update",
        "variables": {"p2p_batch": "5", "p2p_reports_directory": "/srv/r", "ansible_user": "a b"},
    }
    undo = UNDO + """ -e p2p_reports_directory=/srv/r -e '{"ansible_user": "a b"}'"""
    assert f"undo     {undo}" in screen(cases.repaired(lasting=[A], request=request))


def test_a_large_cluster_lists_a_node_whose_gpu_is_unknown():
    made = report(size=40)
    vitals = {"running": True, "uptime": 60, "jobs": {}, "disk_percent": 1.0, "revision": "2aa9f89", "restarts": 0}
    made["after"]["nodes"][A].update(vitals=vitals, gpus={"total": 1, "ready": 0, "unknown": 1, "without_job": 0})
    assert [line.split()[0] for line in _screen.status_of_report(made)[:3]] == ["NODE", A, "39"]


def test_a_repair_ends_with_its_undo_command_and_a_preview_does_not():
    undo = f"undo     {UNDO} -i lab.yml"
    assert undo in screen(cases.repaired(lasting=[A], given="-i lab.yml"))
    assert undo not in screen(cases.repaired(lasting=[A], given="-i lab.yml", check_mode=True))


def checks(outages, monkeypatch):
    """Yield the report of a check for each half hour. `outages` has the nodes that are down in each."""
    monkeypatch.setenv("TZ", "UTC")
    time.tzset()
    made = None
    for number, out in enumerate(outages):
        started = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(healthy.NOW // 86400 * 86400 + number * 1800))
        current = report([any_finding("SERVICE_DOWN", name) for name in out], out, started=started)
        made = _report.with_history(current, json.loads(json.dumps(made)))
        yield made


@pytest.mark.slow
def test_the_last_day_has_each_outage_and_a_week_is_kept(monkeypatch):
    *_earlier, last = checks([()] * (7 * 48 + 5) + [[A]] * 2 + [()] * 3, monkeypatch)
    assert len(last["history"]["checks"]) == 7 * 48 + 1
    text = " ".join(" ".join(screen(last)).split())
    assert f"24 h all nodes were connected in 47 of 49 checks 02:30 to 03:30: {A} down" in text


def test_an_outage_has_its_cause_and_restarts_have_a_time(monkeypatch):
    (first,) = checks([()], monkeypatch)
    later = report([any_finding("SERVICE_DOWN", A), any_finding("STALE_LOCK", A)], [A], started=first["run"]["started"])
    vitals = {"running": False, "jobs": {}, "restarts": 2, "last_restart": 3600.0, "stopped": True}
    later["before"]["nodes"][A]["vitals"] = later["after"]["nodes"][A]["vitals"] = vitals
    assert _last_day.of_report(_report.with_history(later, json.loads(json.dumps(first))))[1:] == [
        f"00:00 to now: {A} down (STALE_LOCK, stopped by a person or a script)",
        f"2 restarts after a crash or a hang, the last at 01:00: {A}",
    ]


def test_the_history_does_not_present_an_unknown_state_as_an_outage(monkeypatch):
    (first,) = checks([()], monkeypatch)
    later = report([], [A], started=first["run"]["started"])
    later["after"].update(unknown=[A], leader_agreed=False)
    assert _last_day.of_report(_report.with_history(later, json.loads(json.dumps(first))))[1:] == [
        f"00:00 to now: {A} down or unknown; no confirmed leader"
    ]


def test_an_outage_that_lasts_beyond_a_failover_does_not_claim_that_there_is_still_no_leader():
    history = [
        {"time": moment, "down": [A], "down_count": 1, "had_leader": had_leader, "causes": []}
        for moment, had_leader in ((100.0, False), (200.0, True))
    ]
    outage = _last_day.lines(history, {"nodes": {}}, 200.0, complete=True)[1]
    assert outage.endswith(f" to now: {A} down; at times no confirmed leader")


def test_the_quick_status_never_calls_a_cluster_healthy():
    text = healthy.hosts_file(7, 3)
    setup = healthy._probe_plan.plan_probes(text.encode(), "hosts.yaml", healthy.SETTINGS, [])
    setup["settings"] = healthy.SETTINGS
    cluster, observed = (
        healthy._inputs.read_cluster(text.encode(), "hosts.yaml", healthy.SETTINGS),
        healthy.cluster(text),
    )
    for item in observed.values():
        for peer in item["observation"]["view"]["peers"].values():
            peer["moved"] = False
    lines = _quick_status.lines(cluster, setup, observed, healthy.NOW)
    assert _quick_status.ALL_CONNECTED in lines and "healthy" not in " ".join(lines)
    *_others, cut_off, down = observed
    lines = _quick_status.lines(cluster, setup, healthy.unheard(healthy.down(observed, down), cut_off), healthy.NOW)
    states = {line.split()[0]: line for line in lines if line}
    assert "DOWN" in states[down] and "CUT OFF" in states[cut_off] and "2 of 7 nodes are disconnected." in lines


@pytest.mark.parametrize(("leaderless", "is_agreed"), [(slice(1, 2), True), (slice(1, None), False)])
def test_the_quick_status_allows_for_followers_that_name_no_leader_for_a_moment(leaderless, is_agreed):
    text = healthy.hosts_file(7, 3)
    setup = healthy._probe_plan.plan_probes(text.encode(), "hosts.yaml", healthy.SETTINGS, [])
    setup["settings"] = healthy.SETTINGS
    cluster = healthy._inputs.read_cluster(text.encode(), "hosts.yaml", healthy.SETTINGS)
    observed = healthy.cluster(text)
    for item in list(observed.values())[leaderless]:
        item["observation"]["view"].update(leader_id=None, leaders_seen=[])
    assert _quick_status.snapshot(cluster, setup, observed)["leader_agreed"] is is_agreed


@pytest.mark.parametrize("is_leader_down", [False, True])
def test_a_dead_seed_gets_no_block_while_the_leader_is_down(is_leader_down):
    findings = [any_finding("SEED_DEAD", None, ["x"]), *[any_finding("LEADER_DOWN", None, ["x"])] * is_leader_down]
    assert ("SEED_DEAD" in "".join(screen(report(findings, [])))) is not is_leader_down


@pytest.mark.parametrize("cause", ["SERVICE_DOWN", "IMPORTS_BROKEN", "CLOCK_SKEW"])
@pytest.mark.parametrize("repair", ["start", None])
def test_a_risk_to_quorum_gets_no_block_if_the_repair_of_a_voter_ends_it(cause, repair):
    risk = {**any_finding("QUORUM_AT_RISK", None, ["x"]), "repair": repair, "repairable": bool(repair)}
    made = report([risk, any_finding(cause, NODES[1], ["x"])], [NODES[1]])
    assert "QUORUM_AT_RISK" in codes_of_blocks(made)
    made["after"]["nodes"][NODES[1]]["voter"] = True
    assert ("QUORUM_AT_RISK" in codes_of_blocks(made)) is (cause == "CLOCK_SKEW" or not repair)


def test_checks_that_reached_no_node_count_neither_as_good_nor_as_an_outage(monkeypatch):
    _first, second = checks([(), ()], monkeypatch)
    blind = report([any_finding("CONTROLLER_OFFLINE")], NODES, started=second["run"]["started"])
    assert _last_day.of_report(_report.with_history(blind, json.loads(json.dumps(second)))) == [
        "all nodes were connected in 2 of 2 checks; 1 check reached no node, the last at 00:30"
    ]


@pytest.mark.parametrize(("other", "is_healthy"), [({}, False), ({"ready": 1}, True), ({"unknown": 1}, True)])
def test_a_cluster_without_any_of_its_gpus_is_not_called_healthy(other, is_healthy):
    result = report([any_finding("GPU_UNUSABLE", A, ["the node has no NVIDIA GPU"], severity="medium")])
    missing = {"total": 1, "ready": 0, "without_job": 0}
    result["after"]["nodes"][A]["gpus"], result["after"]["nodes"][B]["gpus"] = missing, {**missing, **other}
    text = "".join(screen(result))
    assert ("is healthy" in text, "no usable GPU" in text) == (is_healthy, not is_healthy)


@pytest.mark.parametrize(("is_preview", "command"), [(True, "stabilize --check --diff"), (False, "diagnose")])
def test_a_check_of_starting_nodes_is_repeated_without_the_saved_plan(is_preview, command):
    made = report([any_finding("STARTING", A)], [A], diagnose_only=False, check_mode=is_preview, plan="/r/1/plan.json")
    made["work"] = dict.fromkeys(made["work"], [])
    assert f"ansible-playbook ringrift.p2p.{command}" in [line.strip() for line in screen(made)]


def test_a_block_shows_each_different_error_of_its_nodes_but_not_each_figure():
    evidence = {
        A: ["9 times in 8 min: loop registration failed", "stopped loops: a", "stopped loops: b"],
        B: ["31 times in 50 s: hex8_2p.npz is not a zip file"],
        C: ["5 times in 2 h 5 min: loop registration failed"],
    }
    lines = screen(report([any_finding("WORK_STUCK.failing", name, lines) for name, lines in evidence.items()]))
    shown = [line.strip() for line in lines if "times in" in line or "stopped loops" in line]
    assert shown == [f"{A}: {evidence[A][0]}", evidence[A][1], f"{B}: {evidence[B][0]}"]


def test_a_stale_lock_and_the_start_limit_that_it_caused_are_one_block():
    findings = [any_finding(code, A, ["x"]) for code in ("SERVICE_DOWN", "START_LIMIT_HIT", "STALE_LOCK")]
    assert codes_of_blocks(report(findings, [A])) == ["STALE_LOCK"]


def test_an_event_that_is_over_gets_no_block():
    assert codes_of_blocks(report([any_finding("HANG_RECOVERED.earlier", A, ["x"])])) == []
