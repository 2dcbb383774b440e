# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connected nodes that get no work, and work that stands still on the leader."""

from __future__ import annotations

import json

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import self_report, work_queue
from ansible_collections.ringrift.p2p.plugins.module_utils._node.records import empty_record
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import (
    CandidateResult,
    Gpu,
    Gpus,
    JobTime,
    LoggedError,
)
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis import _activity
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis.work import _queue, _work
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import (
    _headline,
    _history,
    _next_step,
    _resolution,
    _screen,
)
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import healthy
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.run.test_failover import (
    MAC,
    VOTERS,
    WORKER,
    Cluster,
    report_of,
)

HOUR = 3600.0


class WorkingCluster(Cluster):
    """A cluster whose checks hand their activity to each other through the report."""

    def __init__(self):
        super().__init__()
        self.report, self.items, self.leader_started = None, [], self.now - 10 * HOUR
        self.claims = {"refusals": {}, "was_asked": None, "dispatch_error": None}
        gpu = {**empty_record(Gpu), "name": "RTX 4090", "used_mib": 9000}
        self[WORKER].update(gpus={**empty_record(Gpus), "present": True, "found": [gpu]}, jobs={"training": 1})
        self[WORKER]["orchestrator"]["torch"] = {"version": "2.7.1", "cuda": "12.8"}

    @property
    def now(self):
        return self[WORKER]["time"]

    def run_jobs(self, count, gpu_mib):
        self[WORKER]["jobs"] = {"training": count}
        self[WORKER]["gpus"]["found"][0]["used_mib"] = gpu_mib

    def start_job(self, kind, age):
        self[WORKER]["job_times"] = [{**empty_record(JobTime), "kind": kind, "started_at": self.now - age}]

    def add(self, work_type, status, age, error=""):
        key = "created_at" if status in ("pending", "running") else "completed_at"
        self.items.append({"work_type": work_type, "status": status, key: self.now - age, "error": error})

    def check(self, after=0.0, has_queue=True, **arguments):
        now = self.now + after
        types = work_queue.summarize(self.items, now)
        queue = {"leader_uptime": now - self.leader_started, "types": types, **self.claims}
        for seen in self.all():
            seen.update(time=now, work_queues={MAC: queue} if has_queue else {})
        activity = _history.parse(json.loads(json.dumps(self.report)))["activity"]
        self.report = report_of(self.judge(activity=activity, **arguments))
        return [item for item in self.report["after"]["findings"] if item["code"] in ("NO_WORK", "WORK_STUCK")]


@pytest.fixture
def cluster():
    return WorkingCluster()


def idle_checks(cluster, count, jobs=0, **arguments):
    cluster.run_jobs(jobs, gpu_mib=3)
    return [[item["severity"] for item in cluster.check(HOUR / 2, **arguments)] for _number in range(count)]


def test_a_gpu_that_is_idle_for_an_hour_while_work_waits_changes_the_headline(cluster):
    cluster.add("selfplay", "pending", 60)
    cluster.add("selfplay", "running", 60)
    assert idle_checks(cluster, 3) == [[], [], ["high"]]
    assert _headline.lines(cluster.report) == [f"{WORKER}: A ready GPU gets no work."]
    cluster.run_jobs(1, gpu_mib=9000)
    assert not cluster.check(60) and _resolution.is_resolved(f"NO_WORK {WORKER}", cluster.report)
    assert idle_checks(cluster, 2) == [[], []]


def test_an_empty_queue_only_alerts_after_hours(cluster):
    assert idle_checks(cluster, 13) == [[], [], *[["low"]] * 10, ["high"]]


def test_a_cluster_that_is_idle_on_purpose_has_no_finding(cluster):
    assert not any(idle_checks(cluster, 4, settings={"p2p_idle_limit": 0}))
    for seen in cluster.all():
        seen["halted"] = True
    cluster.add("training", "pending", 5 * HOUR)
    assert not any(idle_checks(cluster, 4))


@pytest.mark.parametrize(("halted", "codes"), [(WORKER, ["WORK_STUCK"]), (VOTERS[0], ["NO_WORK", "WORK_STUCK"])])
def test_a_halt_only_excuses_its_own_node(cluster, halted, codes):
    cluster[halted]["halted"] = True
    cluster.add("training", "pending", 5 * HOUR)
    idle_checks(cluster, 3)
    assert sorted(item["code"] for item in cluster.check()) == codes


def test_checks_that_are_days_apart_say_nothing_about_the_time_between(cluster):
    idle_checks(cluster, 1)
    assert not cluster.check(48 * HOUR)


@pytest.mark.parametrize(
    ("disk", "memory", "jobs", "evidence"),
    [(78, 15, 1, "disk is 78 % full"), (20, 80, 0, "80 % of its memory"), (20, 80, 1, None), (20, 20, 1, None)],
)
def test_an_unhealthy_node_is_reported_unless_its_own_jobs_are_the_reason(cluster, disk, memory, jobs, evidence):
    cluster[WORKER]["health"].update(healthy=False, disk_percent=disk, memory_percent=memory)
    cluster[WORKER]["jobs"] = {"training": jobs}
    assert [evidence in item["evidence"][0] for item in cluster.check()] == [True] * bool(evidence)


def test_only_the_type_of_work_that_stands_still_is_reported_with_its_last_error(cluster):
    for work_type, age in (("training", 19 * HOUR), ("gauntlet", HOUR / 2)):
        cluster.add(work_type, "pending", HOUR)
        cluster.add(work_type, "completed", age)
    cluster.add("training", "failed", 1000, "out of memory")
    (finding,) = cluster.check()
    assert "none has completed for 19 h" in finding["evidence"][0] and "out of memory" in finding["evidence"][1]
    assert not cluster.check(60, has_queue=False) and not _resolution.is_resolved("WORK_STUCK", cluster.report)
    cluster.add("training", "running", 10)
    assert not cluster.check(60) and _resolution.is_resolved("WORK_STUCK", cluster.report)


def test_waiting_is_remembered_although_the_leader_replaces_its_items(cluster):
    found = []
    for _number in range(4):
        cluster.items = []
        cluster.add("training", "pending", 0)
        found.append([item["severity"] for item in cluster.check(HOUR)])
    assert found == [["medium"], ["medium"], ["high"], ["high"]]
    cluster.items = []
    cluster.add("training", "pending", 0)
    assert [item["severity"] for item in cluster.check(60)] == ["high"]


def test_a_long_training_is_progress_although_the_leader_lists_its_item_as_waiting(cluster):
    cluster.add("training", "completed", 4 * HOUR)
    cluster.add("training", "pending", HOUR)
    cluster.start_job("training", 3 * HOUR)
    assert not cluster.check()
    cluster[WORKER]["job_times"] = []
    found = [[item["severity"] for item in cluster.check(HOUR * 0.8)] for _number in range(4)]
    assert found == [[], ["medium"], ["medium"], ["high"]]


@pytest.mark.parametrize(("kind", "age"), [("training", 13 * HOUR), ("training", 60), ("selfplay", HOUR)])
def test_a_job_that_cannot_be_from_the_queue_does_not_excuse_its_type(cluster, kind, age):
    cluster.add(kind, "pending", 5 * HOUR)
    cluster.start_job(kind, age)
    assert [item["severity"] for item in cluster.check()] == ["high"]


def test_a_hung_training_is_no_progress(cluster):
    cluster.add("training", "pending", HOUR)
    cluster.start_job("training", HOUR)
    cluster[WORKER]["job_times"][0]["cpu_ticks"] = 500
    found = [cluster.check(HOUR) for _number in range(4)][-1]
    assert [item["severity"] for item in found if item["code"] == "WORK_STUCK"] == ["high"]


@pytest.mark.parametrize(("jobs", "count"), [({"selfplay": 2}, 1), ({"training": 1}, 0), ({"export": 1}, 0)])
def test_self_play_does_not_explain_a_training_that_the_node_has_claimed(cluster, jobs, count):
    cluster.add("training", "pending", 4 * HOUR)
    cluster.items.append(
        {"work_type": "training", "status": "claimed", "claimed_at": cluster.now - 2000, "claimed_by": WORKER}
    )
    cluster[WORKER]["jobs"] = {"training": 0, **jobs}
    assert [item["code"] for item in cluster.check()] == ["WORK_STUCK", "NO_WORK"] * count


@pytest.mark.parametrize(
    ("error", "kind", "severity"),
    [
        ("no_training_data:hex8_2p", "training", "medium"),
        ("no_training_data:hex8_2p", "selfplay", "high"),
        ("cuda_oom:rc=1", "training", "high"),
    ],
)
def test_missing_data_is_minor_while_another_training_runs(cluster, error, kind, severity):
    for age in (100, 200, 300):
        cluster.add("training", "failed", age, error)
    cluster.start_job(kind, HOUR)
    assert [item["severity"] for item in cluster.check()] == [severity]


def test_a_training_that_was_seen_with_a_wrong_clock_is_forgotten(cluster):
    cluster.add("training", "pending", 5 * HOUR)
    cluster.check()
    cluster.report["history"]["activity"]["trained_at"] = cluster.now + 700 * HOUR
    assert [item["severity"] for item in cluster.check(60)] == ["high"]


def test_a_gap_between_checks_makes_no_finding_worse(cluster):
    cluster.add("training", "pending", 1.1 * HOUR)
    assert [item["severity"] for item in cluster.check()] == ["medium"]
    cluster.items = [{"work_type": "training", "status": "pending", "created_at": cluster.now + 168 * HOUR - 10}]
    assert not cluster.check(168 * HOUR)
    cluster.items = []
    assert idle_checks(cluster, 3)[-1] == [item["severity"] for item in cluster.check(72 * HOUR)] == ["low"]


def test_the_final_check_of_a_run_keeps_what_only_the_first_one_has_seen():
    first = {**_activity.empty(), "trained_at": 5.0, "import_errors": {WORKER: "x"}, "process_errors": {WORKER: {}}}
    assert _activity.for_same_run(_activity.empty(), first) == first


@pytest.mark.parametrize(("uptime", "accounted", "severity"), [(400, 250, "medium"), (4000, 1000, "high")])
def test_a_slow_start_of_an_unmanaged_leader_is_not_severe(cluster, uptime, accounted, severity):
    loops = {"failing": [], "accounted_seconds": accounted}
    cluster[WORKER]["self_reports"] = {MAC: self_report.summarize({"uptime_seconds": uptime}, {}, loops)}
    cluster.check()
    findings = cluster.report["after"]["findings"]
    assert [item["severity"] for item in findings if item["code"] == "LOOP_BLOCKED"] == [severity]


@pytest.mark.parametrize(("claimed", "is_refused"), [("training", False), ("selfplay", True)])
def test_a_node_that_gets_the_work_is_not_refused(cluster, claimed, is_refused):
    cluster.check()
    cluster.report["history"]["activity"]["leaders_list"]["disabled"][WORKER] = ["training"]
    cluster.items = [{"work_type": claimed, "status": "claimed", "claimed_at": cluster.now, "claimed_by": WORKER}]
    assert len(cluster.check(60)) == is_refused
    cluster.items = []
    assert len(cluster.check(60)) == is_refused


@pytest.mark.parametrize(("lost", "severity"), [(200, "medium"), (900, "high")])
def test_an_unmanaged_leader_that_is_mostly_blocked_is_not_healthy(cluster, lost, severity):
    for uptime, accounted in ((36000, 35500), (37200, 36700 - lost)):
        loops = {"failing": [], "accounted_seconds": accounted}
        cluster[WORKER]["self_reports"] = {MAC: self_report.summarize({"uptime_seconds": uptime}, {}, loops)}
        cluster.check(1200)
    findings = cluster.report["after"]["findings"]
    assert [item["severity"] for item in findings if item["code"] == "LOOP_BLOCKED"] == [severity]


@pytest.mark.parametrize(("seconds", "severity"), [(20.0, "medium"), (60.0, "high")])
def test_an_unmanaged_leader_that_does_not_respond_for_a_minute_is_not_healthy(cluster, seconds, severity):
    cluster.mac.update(answers=False, error="/status of 192.0.2.90:8770: timed out", window=seconds)
    cluster.check(has_queue=False)
    findings = cluster.report["after"]["findings"]
    assert [item["severity"] for item in findings if item["code"] == "LOOP_BLOCKED"] == [severity]


@pytest.mark.parametrize(
    ("former_leader", "was_stuck", "at_once"), [(VOTERS[0], False, False), (VOTERS[0], True, True), (MAC, False, True)]
)
def test_the_old_items_of_a_new_leader_get_time_to_start(cluster, former_leader, was_stuck, at_once):
    cluster.add("selfplay", "pending", 5 * HOUR)
    cluster.add("selfplay", "completed", 48 * HOUR)
    old_items, cluster.items = cluster.items, cluster.items * was_stuck
    assert bool(cluster.check()) is was_stuck
    cluster.report["history"]["activity"]["leaders_list"]["leader"] = former_leader
    cluster.items, cluster.leader_started = old_items, cluster.now
    assert [bool(cluster.check(seconds)) for seconds in (60, 60, 900)] == [at_once, at_once, True]


@pytest.mark.parametrize(("restart_after", "is_stuck"), [(120, False), (HOUR, True)])
def test_only_an_early_restart_of_a_new_leader_gives_its_items_more_time(cluster, restart_after, is_stuck):
    cluster.check()
    cluster.report["history"]["activity"]["leaders_list"]["leader"] = VOTERS[0]
    cluster.add("selfplay", "pending", 5 * HOUR)
    cluster.leader_started = cluster.now
    assert not cluster.check(60)
    cluster.leader_started += restart_after
    assert bool(cluster.check(restart_after)) is is_stuck


def test_a_leader_that_was_elected_without_a_restart_gets_time_too(cluster):
    cluster.check()
    cluster.report["history"]["activity"]["leaders_list"]["leader"] = VOTERS[0]
    cluster.add("selfplay", "pending", 5 * HOUR)
    assert [bool(cluster.check(seconds)) for seconds in (60, 60, 900)] == [False, False, True]


def test_work_that_keeps_failing_is_reported_until_an_item_completes(cluster):
    for age in (100, 200, 300):
        cluster.add("gauntlet", "failed", age, "no such model")
    assert [item["summary"] for item in cluster.check()] == ["A type of work keeps failing"]
    cluster.add("gauntlet", "completed", 10)
    assert not cluster.check()


@pytest.mark.parametrize("disabled", [None, ["training"]], ids=["added", "enabled"])
def test_the_leader_must_restart_to_give_work_to_a_node_that_it_does_not_know(cluster, disabled):
    assert not cluster.check()
    known = cluster.report["history"]["activity"]["leaders_list"]["disabled"]
    known.pop(WORKER) if disabled is None else known.update({WORKER: disabled})
    (finding,) = cluster.check(60)
    assert finding["node"] == WORKER and "launchctl load" in finding["first"]
    cluster.leader_started = cluster.now
    assert not cluster.check(60)


@pytest.mark.parametrize(("named", "count"), [("00000", 1), ("00100", 1), ("01010", 0), ("000", 0)])
def test_a_node_that_mostly_names_no_leader(cluster, named, count):
    for digit in named:
        leader = MAC if digit == "1" else None
        cluster[WORKER]["view"].update(leader_id=leader, leaders_seen=[leader] if leader else [])
        found = cluster.check(600)
    assert len(found) == count


@pytest.mark.parametrize("stored", [None, [], {"idle": {"a": {"since": "x"}}}, {**_activity.empty(), "waiting": 1}])
def test_a_damaged_activity_is_forgotten(stored):
    assert _activity.parse(stored) == _activity.empty()


def test_tournaments_without_models_are_no_failure(cluster):
    for age in (100, 200, 300):
        cluster.add("tournament", "failed", age, "execution_failed")
    assert not cluster.check()


@pytest.mark.parametrize(
    ("error", "visible", "code"),
    [
        ("ImportError: x", None, "TORCH_INCOMPATIBLE"),
        (None, "", "GPU_UNUSABLE"),
        (None, "-1", "GPU_UNUSABLE"),
        (None, "0", None),
        (None, "1", "GPU_UNUSABLE"),
        (None, "GPU-5ebe", None),
    ],
)
def test_a_gpu_on_which_pytorch_cannot_compute_is_not_ready(cluster, error, visible, code):
    cluster[WORKER]["torch"] = {"import_error": error, "skipped": False, "visible_devices": visible}
    cluster.check()
    node = cluster.report["after"]["nodes"][WORKER]
    assert node["gpus"]["ready"] == (not code) and (not code or code in node["findings"])


@pytest.mark.parametrize(
    ("software", "advice"),
    [
        ({"imports": {"ok": False, "own": "there", "error": "ImportError: cannot import name 'X'"}}, "earlier one"),
        ({"broken_venv": "/r/venv"}, "python3 -m venv"),
    ],
)
@pytest.mark.parametrize("names", [[WORKER], VOTERS[1:3]], ids=["worker", "quorum at risk"])
def test_broken_code_and_a_broken_environment_promise_no_repair(cluster, software, advice, names):
    for name in names:
        healthy.down(cluster.observed, name)
        cluster[name]["orchestrator"].update(software)
    cluster.check()
    assert advice in _next_step.next_step(cluster.report).why
    assert "fixes it" not in " ".join(_screen.report_lines(cluster.report))


@pytest.mark.parametrize(("hours", "is_stuck"), [(2, False), (30, True)])
def test_an_item_that_is_marked_as_running_for_days_is_no_progress(cluster, hours, is_stuck):
    cluster.add("gauntlet", "pending", HOUR)
    cluster.items.append({"work_type": "gauntlet", "status": "running", "started_at": cluster.now - hours * HOUR})
    evidence = [line for finding in cluster.check() for line in finding["evidence"]]
    assert any(line.startswith("1 more started at least") for line in evidence) is is_stuck is bool(evidence)


@pytest.mark.parametrize(
    ("is_blocked", "view", "found"),
    [(True, {}, True), (False, {}, False), (True, {"leaders_seen": [MAC]}, False), (True, {"relay_via": "a"}, False)],
)
def test_a_node_that_nobody_can_dial_and_that_knows_no_leader_gets_no_work(cluster, is_blocked, view, found):
    cluster[WORKER]["view"].update({"leader_id": None, "leaders_seen": [], **view})
    for seen in cluster.all():
        seen["candidates"] = {f"{healthy.address(6)}:8770": {**empty_record(CandidateResult), "tcp": not is_blocked}}
    assert [item["summary"] for item in cluster.check()] == [_work.NOT_DIALLED] * found


@pytest.mark.parametrize(("count", "codes"), [(100, []), (130, ["ZOMBIES"])])
def test_runaway_selfplay_is_reported(cluster, count, codes):
    cluster[WORKER]["jobs"] = {"selfplay": count}
    cluster.check()
    assert [item["code"] for item in cluster.report["after"]["findings"] if item["severity"] == "medium"] == codes


@pytest.mark.parametrize(("waiting", "is_stuck"), [(3, False), (work_queue.MAX_WAITING, True)])
def test_new_items_at_the_end_of_a_long_queue_do_not_hide_that_it_stands_still(cluster, waiting, is_stuck):
    cluster.add("selfplay", "completed", 9 * HOUR)
    for _number in range(waiting):
        cluster.add("selfplay", "pending", 60)
    assert bool(cluster.check()) is is_stuck


def test_work_that_keeps_timing_out_keeps_failing(cluster):
    cluster.add("selfplay", "running", 60)
    for number in range(3):
        cluster.add("selfplay", "timeout", number * HOUR, "Job timed out")
    assert [item["evidence"][-1] for item in cluster.check()] == ["last error of selfplay: Job timed out"]


@pytest.mark.parametrize(("ages", "found"), [([5, 15, 25], True), ([5, 15], False), ([5, 15, 100 * HOUR], False)])
def test_a_node_that_is_forced_to_lead_between_checks_is_reported(cluster, ages, found):
    cluster[WORKER]["running"]["started_at"] = cluster.now - HOUR
    cluster[WORKER]["journal"]["forced"] = [cluster.now - age for age in ages]
    cluster.check()
    assert [item["repair"] for item in cluster.report["after"]["findings"] if item["code"] == "LEADER_FORCED"] == [
        None
    ] * found


@pytest.mark.parametrize(("count", "found"), [(300, False), (7000, True)])
def test_leaked_descriptors_are_reported_far_below_the_limit(cluster, count, found):
    cluster[WORKER]["resources"].update(descriptors=count, descriptors_limit=65536)
    cluster.check()
    assert ("DESCRIPTORS_LOW" in cluster.report["after"]["nodes"][WORKER]["findings"]) is found


@pytest.mark.parametrize(
    ("is_leaderless", "seconds", "leader_uptime", "found"),
    [(True, 170, HOUR, True), (True, 13, HOUR, False), (False, 170, HOUR, False), (True, 170, 20, False)],
    ids=["lost", "short gap", "knows one", "new leader"],
)
def test_one_check_shows_that_a_node_has_lost_the_leader(cluster, is_leaderless, seconds, leader_uptime, found):
    leader = {"is_leaderless": is_leaderless, "leader_unreachable_duration": seconds}
    report = self_report.summarize({}, {"fallback_status": {"leader_status": leader}}, None)
    cluster[WORKER]["self_reports"], cluster.leader_started = {WORKER: report}, cluster.now - leader_uptime
    cluster[WORKER]["view"].update(leader_id=None, leaders_seen=[])
    logged = {"level": "warning", "message": "Cannot set leader", "count": 9, "first": cluster.now - 90}
    cluster[WORKER]["journal"]["errors"] = [{**empty_record(LoggedError), **logged, "last": cluster.now}]
    expected = [f"it has seen no leader for 3 min, although {MAC} leads", "logged 9 times: Cannot set leader"]
    assert [(item["severity"], item["evidence"]) for item in cluster.check()] == [("medium", expected)] * found


@pytest.mark.parametrize(
    ("age", "other_item", "found"),
    [(4000, None, True), (3000, None, False), (4000, "running", False), (4000, "completed", False)],
)
def test_work_that_has_waited_for_an_hour_is_reported_with_the_leaders_reason(cluster, age, other_item, found):
    cluster.claims["refusals"] = {"policy": 1008, "requires_gpu": 40, "already_claimed": 5000}
    cluster.add("gauntlet", "pending", age)
    if other_item:
        cluster.add("gauntlet", other_item, 600)
    reason = "the leader has refused an item to a node 1008 times, because its node policies deny that type of work"
    assert [(item["severity"], item["evidence"][-1]) for item in cluster.check()] == [("medium", reason)] * found


@pytest.mark.parametrize(
    ("checks", "evidence"),
    [
        ([(300, 200)], "80 s of the 5 min since it started"),
        ([(300, 280)], None),
        ([(90000, 87500)], None),
        ([(90000, 87500), (91800, 89000)], "5 min of the 30 min since the last check"),
        ([(300, 100), (2100, 1850)], None),
        ([(9000, 8900), (9120, 9000), (9240, 9100)], "40 s of the 4 min since an earlier check"),
        ([(120, 95), (240, 200), (360, 315)], None),
        ([(9000, 8900), (9100, 8900), (9300, 9100), (9400, 9200)], None),
    ],
    ids=[
        "since its start",
        "normal start",
        "normal drift",
        "since the last check",
        "over",
        "frequent checks",
        "small losses",
        "over for five minutes",
    ],
)
def test_stalls_of_the_unmanaged_leader_between_checks_show_in_its_loops(cluster, checks, evidence):
    previous = checks[0][0]
    for uptime, accounted in checks:
        loops = {
            "idle_detection": {"running": True, "interval": 10, "stats": {"total_runs": accounted / 10}},
            "slow_by_itself": {"running": True, "interval": 5, "stats": {"total_runs": 3}},
            "daily": {"running": True, "interval": 86400, "stats": {"total_runs": 2}},
        }
        report = self_report.summarize(
            {"uptime_seconds": uptime}, {}, self_report.loops_of({"background_loops": loops})
        )
        cluster[WORKER]["self_reports"] = {MAC: report}
        cluster.check(uptime - previous)
        previous = uptime
    found = [item["evidence"] for item in cluster.report["after"]["findings"] if item["code"] == "LOOP_BLOCKED"]
    assert found == [[f"its background loops stood still for at least {evidence}"]] * bool(evidence)
    assert ("pmset -g log" in str(cluster.report["after"]["findings"])) is bool(evidence)


@pytest.mark.parametrize(
    ("status", "attempts", "found"), [("claimed", 3, True), ("pending", 2, True), ("running", 2, False)]
)
def test_a_second_item_that_keeps_being_retried_is_an_early_sign(cluster, status, attempts, found):
    cluster.add("training", "failed", 100, "corrupt file")
    assert not cluster.check()
    cluster.add("training", status, 50, "corrupt file")
    cluster.items[-1]["attempts"] = attempts
    expected = ("medium", "last error of training: corrupt file")
    assert [(item["severity"], item["evidence"][-1]) for item in cluster.check()] == [expected] * found


@pytest.mark.parametrize(
    ("work_type", "age", "jobs", "found"),
    [
        ("training", 2000, {"training": 0}, True),
        ("training", 2000, {"training": 0, "selfplay": 4}, True),
        ("training", 600, {"training": 0}, False),
        ("training", 2000, {"training": 0, "export": 1}, False),
        ("training", 2000, {"training": None}, False),
        ("gauntlet", 2000, {"training": 0}, False),
    ],
    ids=["lost", "beside self-play", "fetching its data", "another job", "unknown", "may run in the orchestrator"],
)
def test_a_training_that_only_runs_in_the_leaders_queue(cluster, work_type, age, jobs, found):
    item = {"work_type": work_type, "status": "running", "claimed_by": WORKER, "started_at": cluster.now - age}
    cluster.items, cluster[WORKER]["jobs"] = [item], jobs
    assert [(item["node"], item["summary"]) for item in cluster.check()] == [(WORKER, _queue.LOST_TRAINING)] * found


@pytest.mark.parametrize(("count", "severity"), [(30, "low"), (130, "medium")])
def test_many_zombies_are_more_than_a_note(cluster, count, severity):
    cluster[WORKER]["resources"]["zombies"] = count
    cluster.check()
    assert [item["severity"] for item in cluster.report["after"]["findings"] if item["code"] == "ZOMBIES"] == [severity]


@pytest.mark.parametrize(
    ("claims", "reason"),
    [
        ({"was_asked": False}, "no request for work has reached the queue"),
        ({"dispatch_error": "/dispatch/stats failed"}, "the leader's /dispatch/stats failed"),
    ],
)
def test_waiting_work_that_the_leader_never_offers(cluster, claims, reason):
    cluster.claims.update(claims)
    cluster.add("gauntlet", "pending", 4000)
    assert [item["evidence"][-1].partition(":")[0] for item in cluster.check()] == [reason]


@pytest.mark.parametrize(
    ("is_blocked", "uptime", "found"), [(True, 900, True), (False, 900, False), (True, 10, False)], ids=str
)
def test_a_working_voter_that_nobody_can_dial(cluster, is_blocked, uptime, found):
    name = VOTERS[1]
    cluster[name]["running"]["started_at"] = cluster[name]["processes"][0]["started_at"] = cluster.now - uptime
    for seen in cluster.all():
        result = {**empty_record(CandidateResult), "tcp": not is_blocked}
        seen["candidates"] = {f"{healthy.address(int(name[-1]))}:8770": result}
    cluster.check()
    closed = [item["node"] for item in cluster.report["after"]["findings"] if item["code"] == "PORT_CLOSED"]
    assert closed == [name] * found


@pytest.mark.parametrize(("host", "found"), [("127.0.0.1", True), ("::1", True), ("100.64.0.6", False), ("?", False)])
def test_a_node_that_advertises_a_loopback_address(cluster, host, found):
    cluster[WORKER]["self_reports"] = {WORKER: self_report.summarize({}, {"self": {"host": host}}, None)}
    cluster.check()
    assert [item["node"] for item in cluster.report["after"]["findings"] if item["code"] == "ENGINE_UNSAFE"] == [
        WORKER
    ] * found


def test_a_node_without_work_is_only_resolved_once_the_queue_was_read(cluster):
    for has_queue in (False, True):
        assert not cluster.check(has_queue=has_queue)
        assert _resolution.is_resolved(f"NO_WORK {WORKER}", cluster.report) is has_queue


def test_an_empty_queue_does_not_hide_a_lost_leader(cluster):
    leader = {"is_leaderless": True, "leader_unreachable_duration": 500}
    report = self_report.summarize({}, {"fallback_status": {"leader_status": leader}}, None)
    cluster[WORKER]["self_reports"] = {WORKER: report}
    cluster[WORKER]["view"].update(leader_id=None, leaders_seen=[])
    assert idle_checks(cluster, 3) == [["medium"]] * 3


@pytest.mark.parametrize(("adopted", "leaders_seen", "found"), [(20, [], False), (200, [MAC], False), (200, [], True)])
def test_a_node_that_learns_of_the_leader_from_heartbeats_has_not_lost_it(cluster, adopted, leaders_seen, found):
    leader = {"is_leaderless": True, "leader_unreachable_duration": 500}
    report = self_report.summarize({}, {"fallback_status": {"leader_status": leader}}, None)
    cluster[WORKER]["self_reports"] = {WORKER: report}
    cluster[WORKER]["view"].update(leader_id=None, leaders_seen=leaders_seen)
    cluster[WORKER]["journal"]["adopted_at"] = cluster.now - adopted
    assert bool(cluster.check()) is found


def test_a_leader_behind_a_router_does_not_keep_a_node_without_work_unresolved(cluster):
    for seen in cluster.all():
        seen["others"] = {MAC: None}
    cluster.check(has_queue=False)
    assert _resolution.is_resolved(f"NO_WORK {WORKER}", cluster.report)
    assert not _resolution.is_resolved("WORK_STUCK", cluster.report)
    # A leader that is merely stalled will respond again.
    cluster.report["after"]["findings"].append({"code": "LOOP_BLOCKED", "node": MAC})
    assert not _resolution.is_resolved(f"NO_WORK {WORKER}", cluster.report)


@pytest.mark.parametrize(
    ("work_type", "ages", "completed", "jobs", "is_stuck"),
    [
        ("selfplay", [20, 40], 4 * HOUR, 0, True),
        ("selfplay", [HOUR], 4 * HOUR, 0, True),
        ("selfplay", [20], 4 * HOUR, 0, False),
        ("selfplay", [20, 40], HOUR / 2, 0, False),
        ("selfplay", [20, 40], 4 * HOUR, 1, False),
        ("selfplay", [20, 40], 4 * HOUR, None, False),
        ("gauntlet", [20, 40], 4 * HOUR, 0, False),
    ],
)
def test_items_on_a_node_without_jobs_are_not_running(cluster, work_type, ages, completed, jobs, is_stuck):
    cluster.add(work_type, "pending", HOUR)
    cluster.add(work_type, "completed", completed)
    claimed = {"work_type": work_type, "status": "claimed", "claimed_by": WORKER}
    cluster.items += [{**claimed, "claimed_at": cluster.now - age} for age in ages]
    cluster[WORKER]["jobs"] = {"selfplay": jobs}
    assert [f"{WORKER}, where no such job runs" in item["evidence"][1] for item in cluster.check()] == [True] * is_stuck


@pytest.mark.parametrize(
    ("age", "uptime", "counted", "jobs", "is_dead"),
    [
        (HOUR, 300, 1, 0, True),
        (HOUR, 20, 1, 0, False),
        (200, 300, 1, 0, False),
        (HOUR, 300, 0, 0, False),
        (HOUR, 300, 1, 1, False),
    ],
)
def test_the_record_of_a_dead_training_blocks_work(cluster, age, uptime, counted, jobs, is_dead):
    seen = cluster[WORKER]
    record = {"job_type": "training", "status": "running", "started_at": cluster.now - age}
    status = {"self": {"training_jobs": counted}, "local_jobs": {"7c41": record}}
    seen["self_reports"] = {WORKER: self_report.summarize({}, status, None)}
    seen["running"]["started_at"] = seen["processes"][0]["started_at"] = cluster.now - uptime
    seen["jobs"] = {"training": jobs}
    assert ["no longer runs" in item["summary"] for item in cluster.check()] == [True] * is_dead


@pytest.mark.parametrize(
    ("jobs", "is_reported"),
    [({"selfplay": 90, "gauntlet": 38}, True), ({"training": 16}, True), ({"selfplay": 90, "training": 8}, False)],
)
def test_jobs_of_any_kind_can_pile_up(cluster, jobs, is_reported):
    cluster[WORKER]["jobs"] = jobs
    cluster.check()
    assert ("ZOMBIES" in cluster.report["after"]["nodes"][WORKER]["findings"]) is is_reported


def test_an_unread_log_neither_shows_a_lost_leader_nor_resolves_one(cluster):
    leader = {"is_leaderless": True, "leader_unreachable_duration": 500}
    report = self_report.summarize({}, {"fallback_status": {"leader_status": leader}}, None)
    cluster[WORKER].update(self_reports={WORKER: report}, errors={"journal": "timed out"})
    cluster[WORKER]["view"].update(leader_id=None, leaders_seen=[])
    assert not cluster.check() and not _resolution.is_resolved(f"NO_WORK {WORKER}", cluster.report)


@pytest.mark.parametrize(
    ("named", "leader_uptime", "found"),
    [(["gone"], 20, True), ([MAC], HOUR, False), (["gone", MAC], HOUR, False), ([VOTERS[0]], HOUR, False)],
    ids=["unknown node", "the leader", "both", "connected node"],
)
def test_a_worker_that_follows_an_absent_leader_gets_no_work(cluster, named, leader_uptime, found):
    cluster[WORKER]["view"].update(leader_id=named[-1], leaders_seen=named)
    cluster.leader_started = cluster.now - leader_uptime
    assert [item["evidence"] for item in cluster.check()] == [[f"it follows gone, but {MAC} leads"]] * found


@pytest.mark.parametrize(("measured", "is_wrong"), [(12.0, True), (90.0, False), (None, False)])
def test_reported_memory_use_is_compared_with_the_kernels(cluster, measured, is_wrong):
    cluster[WORKER]["health"].update(healthy=False, disk_percent=20, memory_percent=99)
    cluster[WORKER]["resources"]["memory_percent"], cluster[WORKER]["jobs"] = measured, {"training": 0}
    assert ["the kernel reports 12 %" in item["evidence"][0] for item in cluster.check()] == [is_wrong]


@pytest.mark.parametrize(("age", "computing", "found"), [(600, 540, True), (600, 60, False), (10, 9, False)])
def test_an_event_loop_that_never_rests_is_reported(cluster, age, computing, found):
    seen = cluster[WORKER]
    seen["running"]["started_at"] = seen["processes"][0]["started_at"] = cluster.now - age
    seen["resources"]["main_thread_seconds"] = computing
    cluster.check()
    assert ("LOOP_BLOCKED" in cluster.report["after"]["nodes"][WORKER]["findings"]) is found


@pytest.mark.parametrize(("after_check", "seconds", "found"), [(16, 3, False), (60, 3, True), (25, 20, True)])
def test_short_stalls_during_earlier_checks_are_not_reported(cluster, after_check, seconds, found):
    seen = cluster[WORKER]
    seen["running"]["started_at"] = seen["processes"][0]["started_at"] = cluster.now - 2 * HOUR
    cluster.check()
    for _number in range(3):
        seen["journal"]["stalls"].append({"time": cluster.now + after_check, "seconds": seconds, "overloaded": False})
        cluster.check(150)
    assert ("LOOP_BLOCKED" in cluster.report["after"]["nodes"][WORKER]["findings"]) is found
    cluster.check(2 * HOUR)
    assert cluster.report["history"]["activity"]["check_times"] == [cluster.now]


@pytest.mark.parametrize(("error", "hangs"), [("timed out", True), ("Connection reset", False)])
def test_a_queue_that_hangs_on_a_responding_leader_is_named(error, hangs):
    report = self_report.summarize({}, {}, None, queue_error=f"/work/history of mac:8770: {error}")
    (finding,) = _queue.unreadable_queue(MAC, report, None)
    assert finding["code"] == "PROBE_FAILED" and (finding["summary"] == _queue.QUEUE_HANGS) is hangs


def test_an_idle_gpu_whose_node_counts_jobs_looks_busy_to_the_leader(cluster):
    status = {"self": {"selfplay_jobs": 8, "training_jobs": 3}}
    cluster[WORKER]["self_reports"] = {WORKER: self_report.summarize({}, status, None)}
    idle_checks(cluster, 2)
    assert cluster.check(HOUR / 2)[0]["evidence"][1] == "it looks busy to the leader, because it counts 11 jobs"


def test_a_younger_process_does_not_make_an_old_event_loop_look_busy(cluster):
    seen = cluster[WORKER]
    seen["running"]["started_at"], seen["processes"][0]["started_at"] = cluster.now - 24 * HOUR, cluster.now - 200
    seen["resources"]["main_thread_seconds"] = HOUR
    cluster.check()
    assert "LOOP_BLOCKED" not in cluster.report["after"]["nodes"][WORKER]["findings"]


@pytest.mark.parametrize(
    ("target", "age", "expires_in", "reported"),
    [
        ("gone-1", HOUR, None, 1),
        ("gone-1", HOUR, 60, 1),
        ("gone-1", HOUR, -60, 0),
        ("gone-1", 60, None, 0),
        (WORKER, HOUR, None, 0),
    ],
)
def test_items_that_no_member_may_claim_while_others_are_done(cluster, target, age, expires_in, reported):
    cluster.add("selfplay", "completed", 10)
    cluster.add("selfplay", "pending", age)
    cluster.items[-1]["config"] = {
        "target_node": target,
        "target_node_expires_at": expires_in and cluster.now + expires_in,
    }
    assert [item["summary"] for item in cluster.check() if target in item["evidence"][0]] == [
        _queue.RESERVED
    ] * reported


def test_failed_trainings_come_with_the_exception_from_the_workers_log(cluster):
    for age in (900, 600, 300):
        cluster.add("training", "failed", age, "subprocess_failed:rc=1:hex8_2p")
    entry = {"level": "error", "message": "Training failed: hex8_2p", "exception": "ValueError: stale data"}
    cluster[WORKER]["journal"]["errors"] = [{**empty_record(LoggedError), **entry, "last": cluster.now - 300}]
    assert cluster.check()[0]["evidence"][-1] == f"on {WORKER}: ValueError: stale data"


@pytest.mark.parametrize("newer", [300, work_queue.MAX_WAITING - 1])
def test_a_long_queue_does_not_hide_how_long_its_items_have_waited(cluster, newer):
    for _number in range(newer):
        cluster.add("selfplay", "pending", 60)
    cluster.add("gauntlet", "pending", 6 * HOUR)
    assert [(item["severity"], item["evidence"][0][:15]) for item in cluster.check()] == [("high", "1 gauntlet item")]


def test_a_voter_that_names_no_leader_does_not_hide_the_queue(cluster):
    cluster.add("gauntlet", "pending", 6 * HOUR)
    cluster[VOTERS[0]]["view"].update(leader_id=None, leaders_seen=[])
    assert [item["code"] for item in cluster.check()] == ["WORK_STUCK"]
    assert f"voters that name no leader: {VOTERS[0]}" in json.dumps(cluster.report)


def test_a_voter_that_names_no_leader_is_no_dispute(cluster):
    cluster[VOTERS[0]]["view"].update(leader_id=None, leaders_seen=[])
    cluster.check()
    assert _headline.lines(cluster.report) == ["The voters have not agreed on a leader."]
    (finding,) = (item for item in cluster.report["after"]["findings"] if item["code"] == "LEADER_DISAGREEMENT")
    assert (finding["severity"], finding["summary"]) == ("high", "One node leads, but some voters report no leader")


@pytest.mark.parametrize(
    ("is_enabled", "unmet", "at_first", "severity"),
    [(True, 12, ["medium"], "high"), (True, 0, [], "low"), (False, 12, [], "low")],
)
def test_an_empty_queue_is_a_fault_if_the_leader_means_to_fill_it(cluster, is_enabled, unmet, at_first, severity):
    loop = {"enabled": True, "populator": {"enabled": is_enabled, "configs_unmet": unmet}}
    report = self_report.summarize({}, {"background_loops": {"queue_populator": loop}}, None)
    cluster[WORKER]["self_reports"] = {MAC: report}
    assert idle_checks(cluster, 3) == [at_first, at_first, [severity]]


def with_populator(cluster, unmet=12, **status):
    loop = {"enabled": True, "populator": {"enabled": True, "configs_unmet": unmet}}
    report = self_report.summarize({}, {"background_loops": {"queue_populator": loop}, **status}, None)
    cluster[WORKER]["self_reports"] = {MAC: report}


@pytest.mark.parametrize(
    ("unmet", "status", "age", "uptime", "limit", "is_reported"),
    [
        (12, None, 0, 10 * HOUR, HOUR, True),
        (12, "running", 2 * HOUR, 10 * HOUR, HOUR, True),
        (12, "running", HOUR / 2, 10 * HOUR, HOUR, False),
        (12, "pending", 0.9 * HOUR, 10 * HOUR, HOUR / 2, False),
        (12, "running", 120, 10 * HOUR, 60, False),
        (12, None, 0, HOUR / 2, HOUR, False),
        (0, None, 0, 10 * HOUR, HOUR, False),
        (12, None, 0, 10 * HOUR, 0, False),
    ],
    ids=["empty", "an old item", "a new item", "waiting", "between two runs", "new leader", "targets met", "no limit"],
)
def test_busy_gpus_do_not_hide_a_leader_that_creates_no_work(cluster, unmet, status, age, uptime, limit, is_reported):
    with_populator(cluster, unmet)
    cluster.leader_started = cluster.now - uptime
    if status:
        cluster.add("training", status, age)
        cluster.add("training", "completed", 60)
    findings = cluster.check(settings={"p2p_idle_limit": limit})
    assert [(item["summary"], item["severity"]) for item in findings] == [(_queue.NOT_FILLED, "medium")] * is_reported


@pytest.mark.parametrize("error", ["timed out", "responded with status 500", "responded with status 504"])
def test_an_unhealthy_node_stays_reported_while_its_health_is_unknown(cluster, error):
    cluster[WORKER]["health"].update(healthy=False, disk_percent=78)
    assert cluster.check()
    cluster[WORKER].update(health=None, health_error=error)
    cluster.check(60)
    assert not _resolution.is_resolved(f"NO_WORK {WORKER}", cluster.report)
    assert ("PROBE_FAILED" in cluster.report["after"]["nodes"][WORKER]["findings"]) is (error != "timed out")


def test_a_voter_that_names_no_leader_is_quoted(cluster):
    cluster[VOTERS[0]]["view"].update(leader_id=None, leaders_seen=[])
    times = {"count": 9, "first": cluster.now - 300, "last": cluster.now}
    entry = {**empty_record(LoggedError), **times, "level": "warning", "message": "the leader was not stored"}
    cluster[VOTERS[0]]["journal"]["errors"] = [entry]
    cluster.check()
    assert f"{VOTERS[0]} logged 9 times: the leader was not stored" in json.dumps(cluster.report)


def test_the_details_of_one_type_of_work_do_not_hide_another(cluster):
    for work_type in ("gauntlet", "training"):
        cluster.add(work_type, "pending", 6 * HOUR)
    cluster.check()
    for finding in cluster.report["after"]["findings"]:
        finding["evidence"] += ["one detail", "another detail"]
    screen = " ".join(_screen.report_lines(cluster.report))
    assert "1 gauntlet item waiting" in screen and "1 training item waiting" in screen


def close_leaders_port(cluster):
    for seen in cluster.all():
        seen["others"] = {MAC: None}
    return cluster


def out_of_reach(cluster):
    cluster.check(60, has_queue=False)
    findings = cluster.report["after"]["findings"]
    return [item["node"] for item in findings if item["cause_name"] == "PROBE_FAILED.leader_port"]


def test_a_leader_with_a_closed_port_is_not_healthy_until_it_responds(cluster):
    assert out_of_reach(close_leaders_port(cluster)) == [MAC]
    assert "healthy" not in " ".join(_headline.lines(cluster.report))
    cluster[VOTERS[0]]["others"] = {MAC: cluster.mac}
    cluster.check(60)
    assert _resolution.is_resolved(f"PROBE_FAILED {MAC}", cluster.report)


@pytest.mark.parametrize("event", [Cluster.mac_died, Cluster.mac_stalls])
def test_a_dead_or_stalled_leader_has_no_closed_port(cluster, event):
    assert not out_of_reach(event(cluster))


@pytest.mark.parametrize("change", [{"others": {}}, {"errors": {"others": "no result within 40 s"}}])
def test_workers_and_one_voter_do_not_prove_that_the_leaders_port_is_closed(cluster, change):
    close_leaders_port(cluster)
    for name in VOTERS[1:]:
        cluster[name].update(change)
    assert not out_of_reach(cluster)


@pytest.mark.parametrize("jobs", [0, 1])
@pytest.mark.parametrize(("size", "term"), [(40, "`work history`"), (0, "`QueuePopulator`")])
def test_an_unreadable_history_is_not_blamed_on_the_populator(cluster, jobs, size, term):
    with_populator(cluster, work_queue_size=size)
    cluster.run_jobs(jobs, gpu_mib=9000 * jobs)
    cluster.check()
    findings = cluster.check(HOUR)
    assert any(term in item["remedy"] for item in findings)
    assert any("populator" in " ".join(item["evidence"]) for item in findings) is (size == 0)
    assert _work.NOTHING_WAITS not in [item["summary"] for item in findings]


@pytest.mark.parametrize(("age", "summaries"), [(2 * HOUR, [_queue.NOT_FILLED]), (600, [])])
def test_items_from_other_programs_do_not_hide_a_populator_that_has_stopped(cluster, age, summaries):
    with_populator(cluster, 12)
    cluster.add("selfplay", "completed", age)
    cluster.items[0].update(created_at=cluster.now - age, config={"source": "queue_populator"})
    cluster.add("training", "running", 60)
    assert [item["summary"] for item in cluster.check()] == summaries


@pytest.mark.parametrize(
    ("limit", "age", "is_reported"),
    [(600, 700, True), (600, 500, False), (60, 200, False), (0, 700, False), (9 * HOUR, 1.1 * HOUR, True)],
)
def test_a_lower_idle_limit_also_applies_to_waiting_work(cluster, limit, age, is_reported):
    cluster.add("gauntlet", "pending", age)
    assert [item["severity"] for item in cluster.check(settings={"p2p_idle_limit": limit})] == ["medium"] * is_reported


@pytest.mark.parametrize(
    ("work_type", "results", "is_reported"),
    [
        ("training", [{"node_id": WORKER}, {"training_samples": 0}], True),
        ("gauntlet", [{"games_played": 40}, {"games_played": 0}, {}], True),
        ("gauntlet", [{}, {}, {"total_games": 40}], False),
        ("training", [{"training_samples": 2200}, {}], False),
        ("training", [None, None], False),
        ("selfplay", [{}, {}], False),
    ],
)
def test_work_that_completes_without_results(cluster, work_type, results, is_reported):
    for number, result in enumerate(results):
        cluster.add(work_type, "completed", 600 - number)
        cluster.items[-1].update(claimed_by=WORKER, claimed_at=cluster.now - HOUR, result=result)
    found = [(item["summary"], item["severity"]) for item in cluster.check()]
    assert found == [(_queue.NO_RESULTS, "medium")] * is_reported


def test_a_failure_without_a_reason_is_explained_by_the_workers_log(cluster):
    for age in (100, 200, 300):
        cluster.add("gauntlet", "failed", age, "execution_failed")
    messages = ["Gauntlet work 8d69: 0 games completed", "Training failed: hex8_2p"]
    cluster[WORKER]["journal"]["errors"] = [
        {**empty_record(LoggedError), "message": text, "last": cluster.now - 110} for text in messages
    ]
    assert cluster.check()[0]["evidence"][-1] == f"on {WORKER}: {messages[0]}"
    cluster[WORKER]["journal"]["errors"][0]["last"] -= HOUR
    assert cluster.check()[0]["evidence"][-1] == "last error of gauntlet: execution_failed"


@pytest.mark.parametrize(
    ("state", "reason"),
    [
        ({"selfplay_jobs": 6, "max_selfplay_slots": 6}, "fills all job slots"),
        ({"selfplay_jobs": 5, "max_selfplay_slots": 6, "gpu_percent": 93}, "GPU utilization"),
        ({"training_jobs": 1}, "counts a training"),
        ({"selfplay_jobs": 6, "gpu_percent": 40}, "1 gauntlet item waiting"),
    ],
)
def test_waiting_work_comes_with_what_keeps_the_workers_from_asking(cluster, state, reason):
    cluster.add("gauntlet", "pending", 6 * HOUR)
    cluster[WORKER]["self_reports"] = {WORKER: self_report.summarize({}, {"self": state}, None)}
    (finding,) = cluster.check()
    assert reason in finding["evidence"][-1]


@pytest.mark.parametrize(
    ("work_type", "errors", "age", "is_reported"),
    [
        ("training", ["training_disabled:a", ""] * 3, 600, True),
        ("training", ["training_disabled:a"] * 2, 600, False),
        ("training", ["training_disabled:a"] * 3 + [""] * 8, 600, False),
        ("training", ["training_disabled:a"] * 3, 4 * HOUR, False),
        ("training", ["timeout", "reset_stale_claimed", "no_training_data:hex8_2p"] * 3, 600, False),
        ("tournament", ["execution_failed"] * 3, 600, False),
    ],
)
def test_failures_that_a_later_attempt_hides(cluster, work_type, errors, age, is_reported):
    for number, error in enumerate(errors):
        cluster.add(work_type, "completed", age - number, error)
    expected = ("medium", ["3 recent training items first failed with: training_disabled:a"])
    assert [(item["severity"], item["evidence"]) for item in cluster.check()] == [expected] * is_reported


@pytest.mark.parametrize(
    ("priority", "status", "held", "reason"),
    [
        (130, "running", 40, "training items with priority 130 are handed out first; these have at most 50"),
        (130, "pending", 40, "9 times (counted over all types)"),
        (50, "running", 0, "9 times (counted over all types)"),
        (130, "running", 5, "lists 31 waiting items, but its queue holds 5"),
    ],
)
def test_waiting_work_comes_with_the_most_specific_reason_of_the_queue(cluster, priority, status, held, reason):
    with_populator(cluster, work_queue_size=held)
    cluster.claims["refusals"] = {"policy": 9}
    for work_type, age, its_priority in [("selfplay", 2 * HOUR, 50)] * 30 + [("training", 60, priority)]:
        cluster.add(work_type, "pending", age)
        cluster.items[-1]["priority"] = its_priority
    cluster.add("training", status, 60)
    (finding,) = cluster.check()
    assert reason in finding["evidence"][-1]


@pytest.mark.parametrize(
    ("errors", "shown"),
    [
        ([f"subprocess_failed:rc=1:hex8_{players}p" for players in (2, 3, 4)], ["subprocess_failed:rc=1"]),
        ([f"npz_corrupt:square19_{players}p:no zip" for players in (2, 2, 3)], ["npz_corrupt:no zip"]),
        (["npz_corrupt:hex8_2p:no zip"] * 3, ["npz_corrupt:hex8_2p:no zip"]),
        ([f"subprocess_failed:rc={status}:hex8_2p" for status in (1, 2, -9)], []),
    ],
)
def test_hidden_failures_on_different_boards_count_together(cluster, errors, shown):
    for number, error in enumerate(errors):
        cluster.add("training", "completed", 600 - number, error)
    assert [item["evidence"][0].partition("failed with: ")[2] for item in cluster.check()] == shown
