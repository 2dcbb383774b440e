# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The work inside RingRift's orchestrator is found in its log, and delays a restart like a job's process."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import api
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import network
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.observed_node import ObservedNode
from ansible_collections.ringrift.p2p.plugins.module_utils._service import internal_jobs, work_log
from ansible_collections.ringrift.p2p.plugins.module_utils._service.internal_jobs import OwnWork
from ansible_collections.ringrift.p2p.plugins.module_utils._service.job_processes import Job
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import tokens
from ansible_collections.ringrift.p2p.tests.support import web
from ansible_collections.ringrift.p2p.tests.support.recorded_node import RecordedNode, in_turn, part

TRAINING = "[WorkerPull] Claimed work w1: training (source: leader)"
TRAINS = "Executing training work w1: hex8_2p with v2 (epochs=50, batch=256, data=found, init_weights=found)"
TRAINED = "Training completed successfully: hex8_2p/v2 (work_id=w1, loss=0.1000, samples=0)"
GAUNTLET = "[WorkerPull] Processing batch item w2: gauntlet"
PLAYS = "Executing gauntlet work w2: models/candidate_hex8_2p.pth (hex8/2p, 100 games)"
SUMMARY = "GAUNTLET SUMMARY: candidate_hex8_2p"
PLAYED = "Gauntlet completed: models/candidate_hex8_2p.pth (work_id=w2) win_rate=60.0%, elo=1500, games=100"
TIMEOUT = "[worker_pull] _run_once() timed out after 300.0s (consecutive: 1)"
SELFPLAY = "[WorkerPull] Claimed work w3: selfplay (source: leader)"
# The state of the loop `worker_pull`: in the round of the last claim, past it, or without a response.
IN_ROUND, PAST, SILENT = 1.0, 2e10, None


class Orchestrator:
    """A process that keeps its log open, and whose time zone is 9 hours ahead."""

    def __init__(self, folder):
        self.log = folder / "p2p_orchestrator.log"
        with self.log.open("a") as stream:
            argv = [sys.executable, "-c", "import time; time.sleep(600)"]
            self.process = subprocess.Popen(argv, pass_fds=[stream.fileno()], env={**os.environ, "TZ": "JST-9"})

    def logs(self, *messages, ago=0.0, suffix=""):
        moment = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(time.time() + 9 * 3600 - ago))
        with open(f"{self.log}{suffix}", "a") as stream:
            for number, message in enumerate(messages):
                stream.write(f"{moment},{number:03} - p2p_orchestrator - INFO - {message}\n")

    def work(self, round_end=PAST, processes=()):
        loops = round_end and {"loops": {"worker_pull": {"stats": {"last_success_time": round_end}}}}
        return internal_jobs.running(self.process.pid, processes, lambda: loops)

    def jobs(self, *arguments):
        return self.work(*arguments).internal

    def kinds(self, *arguments):
        return [job.kind for job in self.jobs(*arguments)]


@pytest.fixture
def orchestrator(tmp_path):
    running = Orchestrator(tmp_path)
    yield running
    running.process.kill()
    running.process.wait()


@pytest.mark.parametrize(
    ("messages", "round_end", "kinds"),
    [
        ([SELFPLAY], IN_ROUND, []),
        ([TRAINING], IN_ROUND, ["training"]),
        ([TRAINING], PAST, []),
        ([TRAINING, TRAINS], IN_ROUND, ["handover"]),
        ([TRAINING, TRAINS, TRAINED], IN_ROUND, ["handover"]),
        ([TRAINING, TRAINS, TRAINED], SILENT, ["handover"]),
        ([TRAINING, TRAINS, TRAINED], PAST, []),
        ([TRAINING, TRAINS, TRAINED, SELFPLAY], IN_ROUND, []),
        ([GAUNTLET], IN_ROUND, ["gauntlet"]),
        ([GAUNTLET, PLAYS], IN_ROUND, ["gauntlet"]),
        ([GAUNTLET, PLAYS, SUMMARY, PLAYED], IN_ROUND, ["gauntlet"]),
        ([GAUNTLET, PLAYS, SUMMARY, PLAYED], PAST, []),
        ([GAUNTLET, PLAYS, PLAYED], PAST, []),
        ([GAUNTLET, PLAYS, "Gauntlet execution error for models/candidate_hex8_2p.pth: boom"], PAST, []),
        ([GAUNTLET, PLAYS, "Gauntlet modules not available: No module named 'torch'"], PAST, []),
        ([GAUNTLET, PLAYS, TIMEOUT, SELFPLAY], PAST, ["gauntlet"]),
        ([GAUNTLET, PLAYS, TIMEOUT, SELFPLAY, SUMMARY], PAST, []),
        ([GAUNTLET, PLAYS, TIMEOUT, GAUNTLET, PLAYS, SUMMARY, PLAYED], PAST, ["gauntlet"]),
        ([GAUNTLET, PLAYS, "Worker pull loop starting...", SELFPLAY], PAST, []),
        (["[WorkerPull] Claimed work w4: tournament (source: leader)"], IN_ROUND, ["other"]),
    ],
)
def test_the_log_and_the_loop_show_the_work(orchestrator, messages, round_end, kinds):
    orchestrator.logs(*messages)
    assert orchestrator.kinds(round_end) == kinds


def test_a_running_training_is_counted_once(orchestrator):
    orchestrator.logs(TRAINING, TRAINS)
    assert orchestrator.kinds(IN_ROUND, [Job(7, 7, "training", started_at=time.time())]) == []
    assert orchestrator.kinds(IN_ROUND, [Job(7, 7, "training", started_at=time.time() - 600)]) == ["handover"]


def test_the_lines_of_an_earlier_process_prove_nothing(orchestrator):
    orchestrator.logs(GAUNTLET, PLAYS, ago=60)
    assert orchestrator.jobs(IN_ROUND) is None


def test_a_gauntlet_is_found_in_a_rotated_or_deleted_log_with_its_start(orchestrator):
    orchestrator.logs(GAUNTLET, PLAYS, suffix=".1")
    orchestrator.logs(TIMEOUT, SELFPLAY)
    (job,) = orchestrator.jobs()
    assert job.as_work()["seconds"] < 60 and job.as_work()["holder"] == "internal"
    orchestrator.logs(PLAYS.replace("hex8", "square8"))
    orchestrator.log.unlink()
    assert orchestrator.kinds() == ["gauntlet", "gauntlet"]


@pytest.mark.parametrize(("stage", "is_unreported"), [("preparing", False), ("running", True), ("ended", False)])
def test_a_silent_orchestrator_has_long_reported_what_has_ended(stage, is_unreported):
    assert internal_jobs.is_unreported(work_log.Claim("training", 0.0, 0.0, stage), None, 3600.0) is is_unreported


@pytest.mark.parametrize(
    ("messages", "round_end", "is_awaited"),
    [
        ([TRAINING, TRAINS], IN_ROUND, True),
        ([TRAINING, TRAINS], SILENT, True),
        ([TRAINING, TRAINS, TIMEOUT], PAST, False),
        ([TRAINING, TRAINS, TIMEOUT], SILENT, False),
        # The leader has pushed these.
        ([SELFPLAY], SILENT, False),
        ([TRAINING, TRAINS, TRAINED], PAST, False),
        ([], PAST, False),
        # Nothing shows that the loop has gone on without it.
        ([], IN_ROUND, True),
        ([], SILENT, True),
    ],
)
def test_a_training_is_awaited_unless_the_loop_has_gone_on(orchestrator, messages, round_end, is_awaited):
    orchestrator.logs(*messages)
    work = orchestrator.work(round_end, [Job(7, 7, "training", started_at=time.time(), saves_candidate=True)])
    assert (7 not in work.unawaited, work.internal or []) == (is_awaited, [])


def test_another_kind_of_training_stays_awaited(orchestrator):
    orchestrator.logs(TRAINING, TRAINS, TIMEOUT)
    assert not orchestrator.work(PAST, [Job(7, 7, "training", started_at=time.time())]).unawaited


@pytest.mark.parametrize(
    ("lines", "is_abandoned"),
    [
        ([(0, TRAINING), (5, TRAINS), (300, TIMEOUT)], [True]),
        ([(0, TRAINING), (5, TRAINS), (420, TIMEOUT)], [True]),
        ([(0, TRAINING), (299, TIMEOUT)], [True]),
        ([(0, TRAINING), (5, TRAINS), (290, TRAINED), (299, TIMEOUT)], [True]),
        ([(0, TRAINING), (5, TRAINS), (100, TRAINED), (440, TIMEOUT)], [False]),
        ([(0, TRAINING), (340, TIMEOUT)], [False]),
        ([(0, TRAINING), (5, TRAINS), (50, TRAINED), (60, GAUNTLET), (61, PLAYS), (300, TIMEOUT)], [False]),
        ([(0, TRAINING), (5, TRAINS), (50, "Worker pull loop starting..."), (400, TIMEOUT)], [False]),
        ([(0, GAUNTLET), (1, PLAYS), (300, TIMEOUT)], []),
    ],
)
def test_a_timeout_only_abandons_the_training_of_its_own_round(lines, is_abandoned):
    assert [item["abandoned_at"] is not None for item in work_log.parse(lines).trainings] == is_abandoned


def test_a_failure_belongs_to_the_training_that_was_claimed_last():
    failure = "Training failed: hex8_2p/v2: returncode=1, output="
    lines = enumerate([TRAINING, TRAINS, failure, TRAINING, TRAINS, GAUNTLET, failure])
    assert [item["has_failed"] for item in work_log.parse(lines).trainings] == [True, False]


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("setpriv"), reason="needs root and setpriv")
def test_root_in_a_container_reads_the_log_of_another_user():
    """Without CAP_SYS_PTRACE, root may not follow the descriptors of that user's process."""
    with tempfile.TemporaryDirectory() as folder, open(f"{folder}/p2p_orchestrator.log", "w") as log:
        print(time.strftime("%Y-%m-%d %H:%M:%S"), TRAINING, file=log, flush=True)
        owner = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
        with subprocess.Popen(
            [*owner, "sh", "-c", "echo; read line"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log
        ) as process:
            process.stdout.readline()
            program = f"import {work_log.__name__} as log; print(len(log.read({process.pid})))"
            reader = ["setpriv", "--bounding-set=-sys_ptrace", sys.executable, "-c", program]
            environment = {**os.environ, "PYTHONPATH": work_log.__file__.partition("/ansible_collections/")[0]}
            assert subprocess.check_output(reader, env=environment, text=True) == "1\n"


def test_an_abandonment_is_still_found_after_a_restart(orchestrator):
    orchestrator.logs(TRAINING, TRAINS, TIMEOUT, ago=60)
    assert [item["time_limit"] for item in orchestrator.work().trainings] == [300.0]


# --- in the gate ---


def internal(node, kind):
    pid = node.orchestrators[0].pid
    return OwnWork([Job(pid, pid, kind, is_internal=True)])


@pytest.mark.parametrize(("generations", "is_skipped"), [([], True), (["first"], False)], ids=["no keeper", "keeper"])
def test_an_unawaited_training_only_delays_a_restart_that_would_kill_it(generations, is_skipped):
    node = RecordedNode(generations=generations)
    node.responses["Processes.running_jobs"] = [Job(70, 70, "training")]
    node.responses["Processes.internal_jobs"] = OwnWork([], [70])
    part(node.turn(busy="leave"), left=is_skipped, lost_jobs=[])


@pytest.mark.parametrize("generations", [[], ["first"]], ids=["without the keeper", "under the keeper"])
def test_the_gate_waits_for_a_training_and_then_for_its_hand_over(generations):
    node = RecordedNode(generations=generations)
    node.responses["Processes.running_jobs"] = in_turn([Job(70, 70, "training")], [])
    node.responses["Processes.internal_jobs"] = in_turn(OwnWork([]), internal(node, "handover"), OwnWork([]))
    part(node.turn(busy="keep_trainings", busy_wait=60.0), left=False, waited=10, lost_jobs=[])


@pytest.mark.parametrize("generations", [[], ["first"]], ids=["without the keeper", "under the keeper"])
def test_only_an_urgent_restart_ends_a_gauntlet_and_reports_that(generations):
    node, gauntlet = RecordedNode(generations=generations), {"kind": "gauntlet", "seconds": None, "harm": "result_lost"}
    node.responses["Processes.internal_jobs"] = internal(node, "gauntlet")
    part(node.turn(busy="leave"), left=True, awaited_jobs=[gauntlet], lost_jobs=[])
    result = node.turn(busy="leave", urgent=True)
    part(result, left=False, lost_jobs=[gauntlet])
    assert "killed running jobs: 1 gauntlet job" in result["done"]


def test_an_urgent_restart_without_the_keeper_still_kills_no_training():
    node = RecordedNode()
    node.add_job()
    part(node.turn(busy="leave", urgent=True), left=True)


@pytest.mark.parametrize(("logged", "is_skipped"), [(None, True), ([], False)])
def test_the_work_in_the_leaders_queue_counts_unless_the_log_knows_better(logged, is_skipped):
    node = RecordedNode()
    node.responses["Processes.internal_jobs"] = OwnWork(logged)
    part(node.turn(busy="leave", assumed_jobs=["gauntlet"]), left=is_skipped)


BATCH = "[WorkerPull] Batch claimed 2 items (slots: 8, avg: 2.0)"


@pytest.mark.parametrize(
    ("messages", "round_end", "kinds"),
    [
        ([BATCH], IN_ROUND, ["other"]),
        ([BATCH], PAST, []),
        ([BATCH, TRAINS, TRAINED], IN_ROUND, ["handover"]),
        ([BATCH, TRAINS, TRAINED], PAST, []),
        ([SELFPLAY, TRAINS, TRAINED], IN_ROUND, ["handover"]),
        ([BATCH, TRAINS, TRAINED, PLAYS], IN_ROUND, ["gauntlet"]),
    ],
)
def test_an_item_without_a_claim_line_is_seen(orchestrator, messages, round_end, kinds):
    orchestrator.logs(*messages)
    assert orchestrator.kinds(round_end) == kinds


def test_each_training_of_a_batch_has_its_own_result():
    lines = enumerate([BATCH, TRAINS, "Training failed: hex8_2p/v2", TRAINS, TRAINED, TRAINING, TRAINS])
    assert [item["has_failed"] for item in work_log.parse(lines).trainings] == [True, False, False]


def test_lines_that_are_only_printed_are_read_from_the_output_file(orchestrator, tmp_path):
    orchestrator.logs("  Training threshold: 500")
    with orchestrator.log.open("a") as own, open(f"{orchestrator.log}.out", "a") as output:
        argv, environment = orchestrator.process.args, {**os.environ, "TZ": "JST-9"}
        process = subprocess.Popen(argv, pass_fds=[own.fileno()], stdout=output, stderr=output, env=environment)
    try:
        orchestrator.logs(TRAINING, TRAINS, TRAINED, suffix=".out")
        loops = {"loops": {"worker_pull": {"stats": {"last_success_time": IN_ROUND}}}}
        work = internal_jobs.running(process.pid, [], lambda: loops)
    finally:
        process.kill()
        process.wait()
    assert ([job.kind for job in work.internal], len(work.trainings)) == (["handover"], 1)


@pytest.mark.parametrize(("round_end", "kinds"), [(IN_ROUND, ["other"]), (SILENT, ["other"]), (PAST, [])])
def test_a_journal_that_cannot_be_read_hides_no_work(orchestrator, monkeypatch, round_end, kinds):
    def time_out(*_arguments):
        raise TimeoutError

    monkeypatch.setattr(work_log, "read", time_out)
    assert [job.kind for job in orchestrator.jobs(round_end) or ()] == kinds


@pytest.mark.parametrize(("token", "is_reported"), [("right", False), ("wrong", True), (None, True)])
def test_a_check_reports_that_the_loops_have_rejected_its_token(orchestrator, monkeypatch, token, is_reported):
    def respond(request):
        return 200 if request.headers["Authorization"] == "Bearer right" else 401, {}

    monkeypatch.setattr(tokens, "for_request", lambda *_: token)
    orchestrator.logs(TRAINING, TRAINS, TRAINED)
    with web.serving(respond) as server:
        node = ObservedNode({"node_id": "a", "port": server.server_port})
        node.main = {"pid": orchestrator.process.pid}
        network.jobs(node)
    assert ("401" in node.errors.get("jobs", "")) is is_reported


def test_the_gate_reports_once_that_the_loops_have_rejected_it(monkeypatch):
    def get_json(address, path, timeout):
        return (401, {}, "status 401") if path == api.LOOPS else (200, {"node_id": "a"}, None)

    def read_twice(_orchestrator, _jobs, read_loops):
        assert [read_loops(), read_loops()] == [None, None]
        return OwnWork([])

    monkeypatch.setattr(tokens, "for_request", lambda *_: None)
    node = RecordedNode()
    node.responses.update({"Web.get_json": get_json, "Processes.internal_jobs": read_twice})
    assert sum(f"could not read {api.LOOPS} of status 401" in line for line in node.turn()["done"]) == 1
