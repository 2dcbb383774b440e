# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import json
import os
import pathlib
import re
import shlex
import signal
import socket
import subprocess
import sys
import threading
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import lease as _lease
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store
from ansible_collections.ringrift.p2p.plugins.module_utils._node import procfs
from ansible_collections.ringrift.p2p.plugins.module_utils._service import (
    gate_jobs,
    job_processes,
    keeper,
    local_processes,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._service.voters import Voters
from ansible_collections.ringrift.p2p.plugins.modules import orchestrator_service
from ansible_collections.ringrift.p2p.tests.support.ports import LIMIT

pytestmark = pytest.mark.slow

HERE = pathlib.Path(__file__).parent
ROLES = pathlib.Path(keeper.__file__).resolve().parents[3] / "roles"
START_JOBS = """
import subprocess, sys
for word in sys.argv[1:]:
    subprocess.Popen([sys.executable, "-c", "import time; time.sleep(3600)", word])
"""


@pytest.fixture
def node(cluster, run_module, monkeypatch):
    """A cluster whose member `a` is run by the stand-in of systemd; calling it runs the module there."""

    class Node:
        def __init__(self):
            self.cluster = None

        def build(self, names="abc", leader="b"):
            self.cluster = cluster(names, start=False)
            self.cluster.set("leader", leader)
            folder = self.cluster.folder
            tools = folder / "tools"
            tools.mkdir()
            (tools / "systemctl").symlink_to(HERE / "systemctl")
            (tools / "journalctl").write_text(f"#!/bin/sh\ncat {shlex.quote(str(folder / 'unit.log'))}\n")
            (tools / "journalctl").chmod(0o755)
            monkeypatch.setenv("PATH", f"{tools}:{os.environ['PATH']}")
            monkeypatch.setenv("STANDIN_FOLDER", str(folder))
            monkeypatch.setenv("STANDIN_COMMAND", shlex.join(self.cluster.command("a")))
            # Other jobs on this machine are none of the node's.
            monkeypatch.setattr(local_processes, "running_jobs", self.jobs)
            self.cluster.start(*(name for name in names if name != "a"))
            return self

        def jobs(self, orchestrators):
            ours = str(self.cluster.folder)
            found = job_processes.running(orchestrators)
            return [job for job in found if procfs.environment(job.pid).get("STANDIN_FOLDER") == ours]

        def start_jobs(self, *words):
            """Starts jobs that an earlier orchestrator has left behind."""
            subprocess.run([sys.executable, "-c", START_JOBS, *words], stdout=subprocess.DEVNULL, check=True)

        def end_jobs(self):
            for job in self.jobs([]):
                os.kill(job.pid, signal.SIGKILL)

        def end_jobs_once_awaited(self):
            """End the jobs after the gate has found them in its wait."""
            count = gate_jobs.JobCheck.count

            def count_and_end(check):
                jobs = count(check)
                if check.node.result["awaited_jobs"]:
                    self.end_jobs()
                return jobs

            monkeypatch.setattr(gate_jobs.JobCheck, "count", count_and_end)

        def up(self, generation="one"):
            os.environ["RINGRIFT_P2P_GENERATION"] = generation
            try:
                os.system("systemctl start ringrift-p2p.service")
            finally:
                del os.environ["RINGRIFT_P2P_GENERATION"]
            self.cluster.wait("a")
            return self

        @property
        def pid(self):
            return int(self.cluster.read("unit.pid"))

        def orders(self):
            log = self.cluster.read("systemctl.log") if (self.cluster.folder / "systemctl.log").exists() else ""
            return [line.split()[0] for line in log.splitlines() if not line.startswith("show")]

        def refused(self, why="", **arguments):
            """What the module answers where the guard has nothing to wait for; on a busy machine it waits for
            longer, so that nothing but `why` is in the way.
            """
            for seconds in (1.6, 10, 60):
                answer = self(**{"guard_timeout": seconds, **arguments})
                if why in answer.get("msg", ""):
                    break
            return answer

        def __call__(self, check_mode=False, **arguments):
            given = {"manager": "systemd", **self.cluster.service_options(), **arguments}
            return run_module(orchestrator_service, check_mode=check_mode, **given)

    return Node()


def test_a_voter_is_restarted_when_the_others_prove_a_majority(node):
    node.build().up()
    before = node.pid
    answer = node(state="restarted")
    assert not answer.get("failed"), answer
    assert answer["changed"] and answer["guard"]["required"] and answer["guard"]["allowed"]
    assert (
        answer["guard"]["asked"] == ["b", "c"]
        and len(answer["guard"]["answers"]) == 2
        and answer["guard"]["samples"] >= 2
    )
    assert (answer["guard"]["alive"], answer["guard"]["majority"]) == (2, 2) and answer["waited"] > 0
    assert answer["before"]["pid"] == before and answer["after"]["pid"] == node.pid != before
    assert (
        answer["stopped_after"] is not None
        and answer["started_after"] is not None
        and answer["joined_after"] is not None
    )
    assert not answer["killed"]


def test_a_voter_stays_up_when_another_is_down(node):
    node.build().up()
    node.cluster.stop("c")
    before, orders = node.pid, node.orders()
    answer = node.refused(state="restarted")
    assert answer["failed"] and answer["failed_at"] == "guard" and not answer["changed"]
    assert "of 3 voters are proven alive, a majority is 2" in answer["msg"] and "c did not respond" in answer["msg"]
    assert node.pid == before and node.orders() == orders
    assert node.cluster.wait("a")["node_id"] == "a"


def test_a_voter_that_hangs_does_not_count(node):
    node.build().up()
    node.cluster.processes["c"].send_signal(signal.SIGSTOP)
    answer = node.refused(state="stopped", request_timeout=1)
    assert answer["failed"] and answer["failed_at"] == "guard" and "majority is 2" in answer["guard"]["reason"]


def test_a_voter_without_endpoint_counts_as_down(node):
    node.build().up()
    endpoints = {name: where for name, where in node.cluster.endpoints.items() if name != "c"}
    answer = node.refused(state="stopped", endpoints=endpoints)
    assert answer["failed_at"] == "guard" and answer["guard"]["asked"] == ["b"]


def test_a_voter_is_not_stopped_without_an_agreed_leader(node):
    node.build().up()
    node.cluster.set("leader", "nobody-here")
    answer = node.refused("do not agree on one leader", state="restarted")
    assert answer["failed_at"] == "guard" and "do not agree on one leader" in answer["guard"]["reason"]
    # The repair of what keeps the cluster leaderless needs a restart all the same; the majority is still asked for.
    assert node(state="restarted", leader_required=False)["changed"]
    node.cluster.stop("c")
    assert node.refused(state="restarted", leader_required=False)["failed_at"] == "guard"


def test_who_leads_in_the_end_is_told(node):
    node.build(leader="b").up()
    assert node(state="restarted", check_mode=True)["leader"] == "b"
    refused = node.refused(state="stopped", endpoints={"a": node.cluster.endpoints["a"]})
    assert refused["failed_at"] == "guard" and refused["leader"] is None
    assert node(state="started")["leader"] is None
    node.cluster.stop("b")
    node.cluster.set("leader", "c")
    # Only the start is left to do, so that no guard has told it before.
    os.system("systemctl stop ringrift-p2p.service")
    assert node(state="started")["leader"] == "c"


def test_the_leader_is_restarted_and_leads_again(node):
    node.build(leader="a").up()
    answer = node(state="restarted")
    assert not answer.get("failed"), answer
    assert answer["leader"] == "a" and answer["joined_after"] is not None


def test_a_node_that_is_down_needs_no_guard(node):
    node.build()
    node.cluster.stop("c")
    answer = node(state="started")
    assert not answer.get("failed"), answer
    assert (
        answer["changed"]
        and not answer["guard"]["required"]
        and answer["stopped_after"] is None
        and answer["joined_after"] is not None
    )


def test_a_worker_needs_no_guard_unless_asked(node):
    node.build().up()
    node.cluster.stop("c")
    assert node(state="restarted", voters=["b", "c", "d"], leader_required=False)["changed"]
    assert node.refused(state="restarted", voters=["b", "c", "d"], guard="always")["failed_at"] == "guard"


def test_check_mode_asks_the_guard_and_touches_nothing(node):
    node.build().up()
    before, orders = node.pid, node.orders()
    answer = node(state="restarted", check_mode=True)
    assert answer["changed"] and answer["guard"]["allowed"] and answer["guard"]["samples"] >= 2
    assert answer["diff"]["before"] != answer["diff"]["after"]
    assert node.pid == before and node.orders() == orders
    node.cluster.stop("c")
    assert node.refused(state="restarted", check_mode=True)["failed_at"] == "guard"
    # A run would have started it by then; one that has, asks it.
    assert node(state="restarted", check_mode=True, foreseen=["c"])["guard"]["allowed"]
    assert node.refused(state="restarted", foreseen=["c"])["failed_at"] == "guard"
    assert node.pid == before


def test_what_runs_as_wanted_is_left_alone(node):
    node.build().up(generation="one")
    orders = node.orders()
    answer = node(state="started", expected_generation="one")
    assert not answer["changed"] and answer["before"] == answer["after"] and answer["before"]["generation"] == "one"
    assert node.orders() == orders


def test_what_runs_with_another_configuration_is_restarted(node, monkeypatch):
    node.build().up(generation="one")
    monkeypatch.setenv("RINGRIFT_P2P_GENERATION", "two")
    answer = node(state="started", expected_generation="two")
    assert not answer.get("failed"), answer
    assert answer["changed"] and (answer["before"]["generation"], answer["after"]["generation"]) == ("one", "two")
    assert answer["guard"]["required"]


def test_a_generation_with_which_it_joined_counts_as_proved(node, monkeypatch, tmp_path):
    node.build().up(generation="none")
    store = Store(str(tmp_path / "generations"))
    generation = store.present([{"path": str(tmp_path / "node.conf"), "content": "x=1\n"}])["generation"]
    monkeypatch.setenv("RINGRIFT_P2P_GENERATION", generation)
    arguments = {"state": "started", "expected_generation": generation, "state_dir": str(tmp_path / "generations")}
    assert node(**arguments, check_mode=True)["changed"]
    assert store.withdrawn(check=True)["changed"]
    assert node(**arguments)["changed"]
    assert not store.withdrawn(check=True)["changed"]


def test_a_service_that_reads_other_files_is_noticed(node):
    node.build().up(generation="one")
    answer = node(state="started", expected_generation="two")
    assert answer["failed_at"] == "generation" and "instead of two" in answer["msg"]


def test_a_refused_start_that_exits_0_is_noticed(node):
    node.build().up()
    node.cluster.set("refuse-a")
    answer = node(state="restarted")
    assert answer["failed"] and answer["failed_at"] == "start" and answer["changed"]
    assert "the process has exited" in answer["msg"] and "claim refused: held by pid 4711" in answer["msg"]


def test_a_node_under_another_name_is_not_up(node):
    node.build()
    node.cluster.set("as-a", "c0ffee")
    answer = node(state="started", start_timeout=6)
    assert answer["failed_at"] == "start" and "responds under the name c0ffee" in answer["msg"]


def test_an_orchestrator_started_by_hand_is_ended_and_replaced(node):
    node.build()
    node.cluster.start("a")
    by_hand = node.cluster.processes["a"]
    answer = node(state="restarted")
    assert not answer.get("failed"), answer
    assert answer["guard"]["required"] and answer["before"]["pid"] == by_hand.pid and answer["after"]["pid"] == node.pid
    assert by_hand.wait(LIMIT) == 0


def test_one_that_hangs_is_killed_after_its_time(node):
    node.build().up()
    os.kill(node.pid, signal.SIGSTOP)
    answer = node(state="restarted", stop_timeout=1, request_timeout=3)
    assert not answer.get("failed"), answer
    assert answer["killed"] and answer["joined_after"] is not None


def test_a_node_that_is_not_seen_by_others_has_not_joined(node):
    node.build()
    node.cluster.set("leader", "b")
    answer = node(state="started", join_timeout=1, endpoints={"c": ["127.0.0.1:1"]})
    assert answer["failed_at"] == "join" and "no other voter has received" in answer["msg"]


def test_stopped_stays_stopped(node):
    node.build().up()
    answer = node(state="stopped")
    assert answer["changed"] and answer["after"]["pid"] is None and answer["diff"]["before"] != answer["diff"]["after"]
    answer = node(state="stopped")
    assert not answer["changed"] and not answer["guard"]["required"]


def test_the_unit_is_enabled_once(node):
    node.build().up()
    assert node(state="started", enabled=True)["changed"]
    assert not node(state="started", enabled=True)["changed"]


def test_an_orchestrator_started_as_a_module_is_one_all_the_same(node, tmp_path):
    """`python -m scripts.p2p_orchestrator`: it has the port, so it has to go."""
    node.build()
    package = tmp_path / "scripts"
    package.mkdir()
    (package / "p2p_orchestrator.py").write_text((HERE / "p2p_orchestrator.py").read_text())
    command = node.cluster.command("a")
    as_module = subprocess.Popen([command[0], "-m", "scripts.p2p_orchestrator", *command[2:]], cwd=tmp_path)
    try:
        node.cluster.wait("a")
        answer = node(state="restarted")
        assert not answer.get("failed"), answer
        assert answer["before"]["pid"] == as_module.pid and as_module.wait(LIMIT) == 0
    finally:
        as_module.kill()
        as_module.wait()


def test_the_answers_are_fresh_when_the_stop_is_given(node):
    """A voter that hangs makes each round last as long as it is given; those that count are asked again without it."""
    node.build("abcde").up()
    node.cluster.processes["e"].send_signal(signal.SIGSTOP)
    answer = node(state="restarted", guard_age=0.5, request_timeout=1)
    assert not answer.get("failed"), answer
    assert answer["guard"]["allowed"] and 0 < answer["guard_age"] <= 0.5
    assert any("e did not respond" in line for line in answer["guard"]["answers"])


def test_what_was_done_is_told_in_words(node):
    node.build(leader="a").up()
    (restarted,) = node(state="restarted")["done"]
    assert re.match(r"restarted the orchestrator \(stopped after \d+ s, responded after \d+ s", restarted), restarted
    assert node(state="stopped", check_mode=True)["done"] == ["stopped the orchestrator"]
    assert node(state="started", enabled=True)["done"] == ["enabled the service at boot"]


class TestJobs:
    @pytest.fixture(autouse=True)
    def ended(self, node):
        yield
        node.end_jobs()

    def test_a_busy_node_is_left_alone(self, node):
        node.build().up()
        node.start_jobs("train", "train", "selfplay")
        before, orders = node.pid, node.orders()
        answer = node(state="restarted", busy="leave")
        assert not answer.get("failed") and not answer["changed"] and answer["left"]
        assert answer["jobs"] == {"training": 2, "selfplay": 1}
        assert answer["left_reason"].startswith("2 training jobs and 1 selfplay job still run")
        assert answer["done"] == ["skipped the node: 2 training jobs and 1 selfplay job still run"]
        assert node.pid == before and node.orders() == orders

    def test_jobs_are_waited_for_as_long_as_told(self, node, monkeypatch):
        monkeypatch.setattr(gate_jobs, "JOBS_INTERVAL", 0.2)
        node.build().up()
        node.start_jobs("train")
        began = time.monotonic()
        answer = node(state="restarted", busy="wait", busy_wait=0.6)
        assert answer["left"] and not answer["changed"] and time.monotonic() - began >= 0.6
        node.end_jobs_once_awaited()
        answer = node(state="restarted", busy="wait", busy_wait=LIMIT)
        assert answer["changed"] and not answer["left"] and answer["jobs"] == {}

    def test_a_job_that_begins_while_the_voters_are_watched_counts(self, node, monkeypatch):
        node.build().up()
        check_guard = Voters.check_guard

        def watch(*arguments, **more):
            node.start_jobs("selfplay")
            check_guard(*arguments, **more)

        monkeypatch.setattr(Voters, "check_guard", watch)
        answer = node(state="restarted", busy="leave")
        assert answer["guard"]["allowed"] and answer["left"] and answer["jobs"] == {"selfplay": 1}

    def test_such_a_job_is_waited_for_and_the_voters_are_asked_again(self, node, monkeypatch):
        monkeypatch.setattr(gate_jobs, "JOBS_INTERVAL", 0.2)
        node.build().up()
        check_guard, asked = Voters.check_guard, []

        def watch(*arguments, **more):
            check_guard(*arguments, **more)
            if not asked:
                node.start_jobs("selfplay")
                node.end_jobs_once_awaited()
            asked.append(True)

        monkeypatch.setattr(Voters, "check_guard", watch)
        answer = node(state="restarted", busy="wait", busy_wait=LIMIT)
        assert answer["changed"] and not answer["left"] and len(asked) == 2

    def test_check_mode_waits_for_nothing(self, node):
        node.build().up()
        node.start_jobs("train")
        answer = node(state="restarted", busy="wait", busy_wait=600, check_mode=True)
        assert answer["changed"] and answer["done"] == ["restarted the orchestrator, after waiting for 1 training job"]
        assert node(state="restarted", busy="leave", check_mode=True)["left"]

    def test_a_node_that_does_not_stop_is_not_asked(self, node):
        node.build().up()
        node.start_jobs("train")
        assert not node(state="started", busy="leave")["left"]

    @pytest.mark.parametrize("hangs", [False, True])
    def test_no_job_ends_with_the_orchestrator(self, node, hangs):
        """Neither with one that stops by itself, nor with one that has to be killed."""
        node.build().cluster.set("job-a")
        node.up()
        node.cluster.unset("job-a")
        job = int(node.cluster.read("job.pid"))
        try:
            if hangs:
                os.kill(node.pid, signal.SIGSTOP)
            times = {"stop_timeout": 1, "request_timeout": 3} if hangs else {}
            answer = node(state="restarted", busy="restart", **times)
            assert not answer.get("failed"), answer
            assert answer["killed"] is hangs and procfs.start_ticks(job) is not None
            assert hangs or "without killing 1 training job" in answer["done"][-1]
        finally:
            os.kill(job, signal.SIGKILL)

    def test_a_node_that_is_down_while_its_training_goes_on_is_not_started(self, node):
        node.build().cluster.set("job-a")
        node.up()
        node.cluster.unset("job-a")
        job = int(node.cluster.read("job.pid"))
        try:
            os.kill(node.pid, signal.SIGKILL)
            answer = node(state="started", busy="leave")
            assert answer["left"] and not answer["changed"] and answer["jobs"] == {"training": 1}
            assert "start" not in node.orders()[1:]
            answer = node(state="started", busy="leave", check_mode=True)
            assert answer["left"]
        finally:
            os.kill(job, signal.SIGKILL)
        assert node(state="started", busy="leave")["changed"]

    def test_a_unit_that_would_end_them_is_refused(self, node):
        node.build().up()
        node.start_jobs("train")
        node.cluster.set("kill-mode", "control-group")
        before = node.pid
        answer = node(state="restarted", busy="restart")
        assert answer["failed_at"] == "jobs" and not answer["changed"] and node.pid == before
        assert "would kill 1 training job with it" in answer["msg"] and "KillMode=process" in answer["msg"]


class TestKeeper:
    """Its unit's process is the keeper, which restarts the orchestrator and adopts its jobs.

    Its command line has the test's name in it, so none may say what a job is called.
    """

    @pytest.fixture
    def kept(self, node, monkeypatch):
        folder = node.build().cluster.folder
        (folder / "ringrift").mkdir()
        (folder / "ringrift/keeper").write_text((ROLES / "orchestrator/files/keeper.py").read_text())
        (folder / "start").write_text(f"#!/bin/sh\n. {folder}/node.conf\nexec {os.environ['STANDIN_COMMAND']}\n")
        (folder / "start").chmod(0o755)
        monkeypatch.setenv("STANDIN_COMMAND", f"{sys.executable} {folder}/ringrift/keeper {folder}/start")
        self.write(node, "one")
        node.cluster.set("unit", "[Service]\n")
        node.cluster.set("job-a")
        node.up()
        node.cluster.unset("job-a")
        yield node
        with contextlib.suppress(OSError):
            os.kill(int(node.cluster.read("job.pid")), signal.SIGKILL)

    def write(self, node, generation):
        node.cluster.set("node.conf", f"export RINGRIFT_P2P_GENERATION={generation}\n")

    def test_a_job_goes_on_through_urgent_restarts_and_delays_a_planned_one(self, kept):
        job, parent = int(kept.cluster.read("job.pid")), kept.pid
        assert kept(state="restarted", busy="leave")["awaited_jobs"][0]["harm"] == "result_lost"
        # After the first restart, the job has no orchestrator that a second one could take from it.
        for generation, urgent in (("two", True), ("three", False)):
            self.write(kept, generation)
            foreseen = kept(state="started", expected_generation=generation, urgent=urgent, check_mode=True)
            (done,) = foreseen["done"]
            assert done.startswith("restarted the orchestrator, without killing 1 training job")
            answer = kept(state="started", expected_generation=generation, urgent=urgent)
            assert not answer.get("failed"), answer
            assert answer["changed"] and not answer["left"] and answer["guard"]["allowed"]
            assert (answer["jobs"], answer["jobs_ended"]) == ({"training": 1}, 0)
            assert answer["before"]["pid"] != answer["after"]["pid"] != parent
            assert answer["after"]["generation"] == generation and answer["joined_after"] is not None
            assert procfs.start_ticks(job) is not None and kept.pid == parent
        assert not kept(state="started", expected_generation="three")["changed"]

    def test_where_the_unit_is_set_otherwise_the_job_is_waited_for(self, kept):
        before = kept.pid
        self.write(kept, "two")
        # The start of a process is known to a second.
        time.sleep(1.5)
        kept.cluster.set("unit", "[Service]\nLimitNOFILE=9\n")
        answer = kept(state="started", expected_generation="two", busy="leave", urgent=True)
        assert answer["left"] and not answer["changed"] and kept.pid == before

    def test_what_the_software_ends_later_is_waited_for(self, kept, monkeypatch):
        selfplay = job_processes.Job(os.getpid(), procfs.start_ticks(os.getpid()), "selfplay")
        monkeypatch.setattr(local_processes, "running_jobs", lambda _orchestrators: [selfplay])
        answer = kept(state="restarted", busy="leave")
        assert answer["left"] and "1 selfplay job still runs" in answer["left_reason"]

    def test_a_refused_start_is_noticed_below_it(self, kept):
        kept.cluster.set("refuse-a")
        answer = kept(state="restarted", urgent=True)
        assert answer["failed_at"] == "start" and "crash loop" in answer["msg"]
        kept.cluster.unset("refuse-a")
        assert kept(state="restarted")["after"]["pid"]


class TestHealer:
    """Something on the node, or another host, that starts a bare orchestrator as soon as ours is down."""

    def heal(self, node, ends):
        command = node.cluster.command("a")
        started = []

        def is_listening():
            time.sleep(0.01)
            try:
                socket.create_connection(("127.0.0.1", node.cluster.ports["a"]), 1).close()
            except ConnectionError:
                return False
            except TimeoutError:
                # On a busy machine, these connections fill the listen queue.
                pass
            return True

        def watch():
            while not ends.is_set():
                if is_listening():
                    continue
                started.append(subprocess.Popen(command, stdin=subprocess.DEVNULL))
                # Ours comes up once the other one has the port, or was ended before it had it.
                while started[0].poll() is None and not is_listening():
                    pass
                node.cluster.unset("slow-start")
                return

        thread = threading.Thread(target=watch)
        thread.start()
        return thread, started

    def test_what_it_starts_is_ended_and_told(self, node):
        node.build().up()
        node.cluster.set("slow-start")
        ends = threading.Event()
        thread, started = self.heal(node, ends)
        try:
            answer = node(state="restarted")
        finally:
            ends.set()
            thread.join()
        assert not answer.get("failed"), answer
        assert started and [item["pid"] for item in answer["ended_beside"]] == [started[0].pid]
        assert started[0].wait(LIMIT) is not None and answer["after"]["pid"] == node.pid != started[0].pid
        assert "stopped a stray orchestrator" in " ".join(answer["done"])

    def test_members_of_other_nodes_on_the_machine_are_left_alone(self, node):
        node.build().up()
        answer = node(state="restarted")
        assert answer["ended_beside"] == [] and all(node.cluster.processes[name].poll() is None for name in "bc")


def test_a_crash_is_told_without_its_traceback_and_secrets(node):
    node.build().up()
    node.cluster.set("crash-a")
    answer = node(state="restarted")
    assert answer["failed_at"] == "start" and "No module named 'aiohttp'" in answer["msg"]
    assert answer["msg"].startswith(answer["failed_cause"] + " Last log lines: ")
    assert "Traceback" not in answer["msg"] and 'File "' not in answer["msg"]
    assert "correct-horse-battery" not in json.dumps(answer) and answer["log"]


def lease_of(run_id, folder, age=0.0):
    clock = _lease.node_clock()
    clock.update(time=clock["time"] - age, uptime=clock["uptime"] - age)
    path = str(folder / "lease" / "restart.lease")
    os.makedirs(os.path.dirname(path), exist_ok=True)
    _lease.write_lease(path, _lease.new_lease(None, "acquire", _lease.identity(os.getpid(), run_id), clock, 3600))
    return path


def test_the_run_that_holds_the_lease_restarts_and_renews_it(node, tmp_path):
    node.build().up()
    path = lease_of("run-1", tmp_path, age=1800)
    before = _lease.read_lease(path)
    assert node(state="restarted", lease="run-1", lease_path=path)["changed"]
    assert _lease.read_lease(path)["renewed_at"] > before["renewed_at"] + 1000


@pytest.mark.parametrize("held_by", ["run-2", None])
def test_a_run_without_the_lease_touches_no_voter(node, tmp_path, held_by):
    node.build().up()
    before = node.pid
    path = lease_of(held_by, tmp_path) if held_by else str(tmp_path / "none")
    answer = node(state="restarted", lease="run-1", lease_path=path)
    assert answer["failed_at"] == "lease" and not answer["changed"] and node.pid == before
    assert (held_by or "never taken") in answer["msg"]


def test_check_mode_in_which_no_lease_was_taken_is_not_refused(node, tmp_path):
    node.build().up()
    path = str(tmp_path / "none" / "restart.lease")
    answer = node(state="restarted", check_mode=True, lease="run-1", lease_path=path)
    assert not answer.get("failed") and answer["changed"] and answer["guard"]["allowed"]
    assert not os.path.exists(os.path.dirname(path))
    expired = lease_of("run-2", tmp_path, age=3601)
    assert node(state="restarted", check_mode=True, lease="run-1", lease_path=expired)["changed"]
    held = lease_of("run-2", tmp_path)
    assert node(state="restarted", check_mode=True, lease="run-1", lease_path=held)["failed_at"] == "lease"


def test_the_lease_is_kept_from_others_during_the_act(node, tmp_path, monkeypatch):
    node.build().up()
    path = lease_of("run-1", tmp_path)
    refused = set()

    def tried_by_another_run(name):
        act = getattr(Voters, name)

        def tried(*arguments, **more):
            with pytest.raises(BlockingIOError), _lease.exclusive(path, 0):
                pass
            refused.add(name)
            return act(*arguments, **more)

        monkeypatch.setattr(Voters, name, tried)

    # From the guard to the node's return.
    tried_by_another_run("check_guard")
    tried_by_another_run("wait_until_joined")
    assert node(state="restarted", lease="run-1", lease_path=path)["changed"]
    assert refused == {"check_guard", "wait_until_joined"}
    with _lease.exclusive(path, 0):
        pass


def test_all_faults_of_the_parameters_come_at_once(run_module):
    answer = run_module(
        orchestrator_service,
        manager="supervisord",
        node_id="a",
        voters=["a"],
        endpoints={"b": "x"},
        window=1,
        interval=1,
        guard_timeout=0.5,
    )
    assert answer["failed_at"] == "parameters"
    for part in (
        "endpoints.b must be a list",
        "at most half of window",
        "guard_timeout must be at least window",
        "supervisor_command is required",
    ):
        assert part in answer["msg"]
