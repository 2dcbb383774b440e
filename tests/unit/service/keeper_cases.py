# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Accidents on a node with the real keeper and real processes. `test_in_namespace.py` runs this file as PID 1.

The keeper runs in a fork of the test, with shorter intervals.
"""

from __future__ import annotations

import contextlib
import json
import os
import pathlib
import resource
import shlex
import signal
import socket
import subprocess
import sys
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import procfs
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import journal, protection
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.observed_node import ObservedNode
from ansible_collections.ringrift.p2p.plugins.module_utils._service import manager, systemd
from ansible_collections.ringrift.p2p.roles.orchestrator.files import keeper

# Like RingRift's, it kills orphaned jobs when it starts and its own jobs when it stops. SIGUSR1 hangs it, SIGUSR2
# starts a training that prints to a pipe, and SIGQUIT makes it close that pipe.
ORCHESTRATOR = """
import os, select, signal, socket, subprocess, sys, time
for name in filter(str.isdigit, os.listdir("/proc")):
    try:
        words, parent = open(f"/proc/{name}/cmdline").read(), open(f"/proc/{name}/stat").read().split()[3]
    except OSError:
        continue
    if parent == "1" and "train.py" in words:
        os.kill(int(name), signal.SIGKILL)
jobs = []
def stop(*_signal):
    for job in jobs:
        job.kill()
    open("stopped gracefully", "w")
    sys.exit(0)
signal.signal(signal.SIGTERM, stop)
signal.signal(signal.SIGINT, lambda *_: sys.exit(3))
def blocks_the_loop(*_signal):
    time.sleep(float(open("stall").read()) if os.path.exists("stall") else 1000)
def raises(*_signal):
    raise RuntimeError("no database at postgres://ring:hunter2secret@db")
signal.signal(signal.SIGUSR1, blocks_the_loop)
signal.signal(signal.SIGALRM, raises)
signal.signal(signal.SIGUSR2, lambda *_: jobs.append(subprocess.Popen([sys.executable, "-S", "train.py"], stdout=-1)))
signal.signal(signal.SIGQUIT, lambda *_: jobs[-1].stdout.close())
server = socket.create_server((sys.argv[4] if sys.argv[3:] else "127.0.0.1", int(sys.argv[2])))
print("listening", file=sys.stderr, flush=True)
with open("starts", "a") as stream:
    print(os.getpid(), os.environ.get("STARTED_BY"), file=stream)
while True:
    with server.accept()[0] as connection:
        try:
            if connection.recv(99):
                connection.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\n")
                open("probed", "w").write(str(os.getpid()))
                if os.path.exists("backlog") and select.select([server], [], [], 0)[0]:
                    time.sleep(0.1)
        except OSError:
            pass
"""
# It only prints once the file `print` exists.
TRAINING = """
import os, time
open("job", "w").write(f"{os.getpid()}\\n")
while True:
    if os.path.exists("print"):
        os.write(1, b"step " * 1000)
    time.sleep(0.005)
"""
FAST = {"PAUSE": 0.2, "TICK": 0.05, "PIPE_TICK": 0.05, "PROBE_INTERVAL": 0.1, "PROBE_TIMEOUT": 0.5}
TIMEOUT = float(os.environ.get("CASE_TIMEOUT", "60"))


def until(condition):
    deadline = time.monotonic() + TIMEOUT
    while not (result := condition()):
        assert time.monotonic() < deadline
        time.sleep(0.01)
    return result


def text(name):
    return pathlib.Path(name).read_text() if os.path.exists(name) else ""


def orchestrator(number):
    """Wait for the orchestrator of this start, counted from 1, and return its PID."""
    return int(until(lambda: text("starts").split("\n")[number - 1 : -1])[0].split()[0])


def is_running(pid):
    return procfs.start_ticks(pid) is not None


def start_job(parent):
    os.kill(parent, signal.SIGUSR2)
    return int(until(lambda: text("job").endswith("\n") and text("job")))


def keeps_printing(job):
    """Return whether a job prints more than a pipe holds."""
    size = os.path.getsize("log")
    pathlib.Path("print").touch()
    until(lambda: os.path.getsize("log") > size + 100_000 or not is_running(job))
    return is_running(job)


def exit_status(pid):
    status = until(lambda: (result := os.waitpid(pid, os.WNOHANG))[0] and result)[1]
    return -os.WTERMSIG(status) if os.WIFSIGNALED(status) else os.WEXITSTATUS(status)


class Node:
    def __init__(self, folder):
        with socket.create_server(("127.0.0.1", 0)) as server:
            self.port = server.getsockname()[1]
        self.script = str(folder / "start")
        self.write_script(hang_seconds=0)

    def write_script(self, hang_seconds, options=""):
        start = f"exec {sys.executable} -S p2p_orchestrator.py --port {self.port} {options}"
        guard = f"true --logs-dir {shlex.quote(os.path.abspath('logs'))} --quarantine-dir /nowhere"
        pathlib.Path(self.script).write_text(
            f"#!/bin/sh\nKEEPER_HANG_SECONDS={hang_seconds}\nexport STARTED_BY=keeper\n{guard}\n{start}\n"
        )
        os.chmod(self.script, 0o755)

    def start(self, function=keeper.keep, *arguments, **constants):
        """Run a mode of the keeper in a child process, and return its PID."""
        pid = os.fork()
        if pid:
            return pid
        status = 99
        try:
            for descriptor in (1, 2):
                os.dup2(os.open("log", os.O_WRONLY | os.O_APPEND | os.O_CREAT), descriptor)
            vars(keeper).update({**FAST, "is_overloaded": lambda: False, **constants})
            status = function(self.script, *arguments)
        except SystemExit as stop:
            status = stop.code
        finally:
            os._exit(status)

    def start_by_hand(self, *options):
        process = subprocess.Popen([sys.executable, "-S", "p2p_orchestrator.py", "--port", str(self.port), *options])
        until(lambda: f"{process.pid} " in text("starts"))
        return process.pid


@pytest.fixture
def node(tmp_path, monkeypatch):
    assert os.environ.get("IN_OWN_PID_NAMESPACE"), "run this file through test_in_namespace.py"
    monkeypatch.chdir(tmp_path)
    (tmp_path / "p2p_orchestrator.py").write_text(ORCHESTRATOR)
    (tmp_path / "train.py").write_text(TRAINING)
    yield Node(tmp_path)
    for pid in procfs.pids():
        process = procfs.process(pid)
        if process and process.cwd == str(tmp_path) and pid != os.getpid():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


@pytest.mark.parametrize("pipe_tick", [0.05, 1000], ids=["known job", "job that has just started"])
@pytest.mark.parametrize("accident", ["crash", "reload", "restart of the service", "killed keeper"])
def test_a_training_survives(node, accident, pipe_tick):
    service = node.start(PIPE_TICK=pipe_tick)
    job = start_job(orchestrator(1))
    if accident == "crash":
        os.kill(orchestrator(1), signal.SIGKILL)
    elif accident == "reload":
        os.kill(service, signal.SIGHUP)
    else:
        os.kill(service, signal.SIGKILL if accident == "killed keeper" else signal.SIGTERM)
        assert exit_status(service) == (-9 if accident == "killed keeper" else 0)
        until(lambda: not is_running(orchestrator(1)))
        node.start()
    orchestrator(2)
    adopter = procfs.stat(job).ppid
    assert keeps_printing(job) and procfs.command_name(adopter) == "keeper-copy"
    os.kill(job, signal.SIGKILL)
    until(lambda: not is_running(adopter))


def test_a_new_job_that_prints_all_the_time_survives_a_reload_while_the_adopter_is_slow(node):
    service = node.start(PIPE_TICK=1000)
    job = start_job(orchestrator(1))
    adopter = procfs.stat(orchestrator(1)).ppid
    os.kill(adopter, signal.SIGSTOP)
    os.kill(service, signal.SIGHUP)
    until(lambda: not is_running(orchestrator(1)))
    pathlib.Path("print").touch()
    # Without a reader, the job's first print kills it.
    time.sleep(0.5)
    os.kill(adopter, signal.SIGCONT)
    orchestrator(2)
    assert keeps_printing(job)


def test_the_pipe_of_a_job_has_a_second_reader_only_while_the_orchestrator_reads_it(node):
    node.start()
    job = start_job(orchestrator(1))
    pipe = procfs.descriptor_target(job, 1)
    until(lambda: pipe in procfs.open_files(procfs.stat(orchestrator(1)).ppid))
    os.kill(orchestrator(1), signal.SIGQUIT)
    until(lambda: pipe not in procfs.open_files(procfs.stat(orchestrator(1)).ppid))


@pytest.mark.parametrize("frozen", [False, True])
def test_without_jobs_a_stop_is_graceful(node, frozen):
    service = node.start()
    if frozen:
        os.kill(orchestrator(1), signal.SIGSTOP)
    orchestrator(1)
    assert procfs.command_name(service) == "keeper-main"
    os.kill(service, signal.SIGTERM)
    assert exit_status(service) == 0 and os.path.exists("stopped gracefully")


@pytest.mark.parametrize(("number", "status"), [(signal.SIGINT, 3), (signal.SIGKILL, 137)])
def test_without_jobs_the_keeper_exits_with_its_orchestrator(node, number, status):
    service = node.start()
    os.kill(orchestrator(1), number)
    assert exit_status(service) == status


def test_the_keeper_stays_for_the_jobs_of_an_earlier_orchestrator(node):
    node.start()
    job = start_job(orchestrator(1))
    for number in (1, 2):
        os.kill(orchestrator(number), signal.SIGKILL)
    assert orchestrator(3) and is_running(job)


def test_a_killed_adopter_takes_its_orchestrator_along(node):
    service = node.start()
    os.kill(procfs.stat(orchestrator(1)).ppid, signal.SIGKILL)
    assert exit_status(service) == 137
    until(lambda: not is_running(orchestrator(1)))


def test_a_start_script_that_cannot_run_is_reported(node):
    os.chmod(node.script, 0o644)
    assert exit_status(node.start()) == 127 and "can't be started" in text("log")


@pytest.mark.parametrize(("number", "state"), [(signal.SIGUSR1, "S"), (signal.SIGSTOP, "T")], ids=["hung", "frozen"])
def test_a_hung_orchestrator_is_restarted_with_its_job_alive_and_its_state_saved(node, number, state):
    node.write_script(hang_seconds=1)
    service = node.start()
    job = start_job(orchestrator(1))
    until(lambda: text("probed"))
    time.sleep(0.2)
    os.kill(orchestrator(1), number)
    orchestrator(2)
    incident = json.loads(text(keeper.INCIDENT_FILE))
    assert (incident["format"], incident["state"], incident["log"][0]) == (1, state, "listening")
    assert incident["silent_seconds"] >= 1 and incident["time"] <= time.time() and "wait_channel" in incident
    assert os.stat(keeper.INCIDENT_FILE).st_mode & 0o777 == 0o600
    assert keeps_printing(job) and is_running(service) and f"killing orchestrator {orchestrator(1)}" in text("log")


def test_the_keeper_waits_for_an_orchestrator_that_it_did_not_start(node):
    node.write_script(hang_seconds=600)
    other = node.start_by_hand()
    node.start()
    until(lambda: text("probed") == str(other))
    assert text("log").count(f"orchestrator {other} holds the port") == 1 and "Traceback" not in text("log")
    os.kill(other, signal.SIGKILL)
    assert f"{orchestrator(2)} keeper\n" in text("starts")


def test_a_stop_of_the_keeper_leaves_an_orchestrator_alone_that_it_did_not_start(node):
    other, service = node.start_by_hand(), node.start()
    until(lambda: "holds the port" in text("log"))
    os.kill(service, signal.SIGTERM)
    assert exit_status(service) == 0 and is_running(other)


def test_another_program_on_the_port_does_not_make_the_keeper_wait(node):
    with socket.create_server(("127.0.0.1", node.port)):
        assert exit_status(node.start()) == 1


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGSTOP], ids=["crash", "frozen"])
def test_the_watcher_starts_the_service_once_the_orchestrator_is_gone(node, number):
    node.write_script(hang_seconds=1)
    other = node.start_by_hand()
    watcher = node.start(keeper.watch, "sh", "-c", "echo started >>takeover", PAUSE=100)
    until(lambda: text("probed"))
    time.sleep(0.2)
    assert procfs.command_name(watcher) == "keeper-watch" and not text("takeover")
    os.kill(other, number)
    until(lambda: text("takeover"))
    time.sleep(0.2)
    assert text("takeover") == "started\n" and not is_running(other)
    node.start()
    assert exit_status(watcher) == 0


def test_the_watcher_exits_when_the_files_are_rolled_back(node):
    other, watcher = node.start_by_hand(), node.start(keeper.watch)
    os.unlink(node.script)
    assert exit_status(watcher) == 0 and is_running(other)


def test_in_a_container_there_is_one_keeper_with_the_containers_variables_and_a_bounded_log(node, monkeypatch):
    monkeypatch.setenv("OF_THE_SSH_SESSION", "yes")
    pathlib.Path("log").write_bytes(b"old\n" * 1000 + b"last\n")
    settings = {"__file__": node.script, "LOG_LIMIT": 2000, "LOG_KEPT": 9}
    node.start(keeper.keep, "root", **settings)
    environment = procfs.environment(orchestrator(1))
    assert "OF_THE_SSH_SESSION" not in environment and environment["IN_OWN_PID_NAMESPACE"]
    assert [environment[name] for name in ("HOME", "USER", "LOGNAME")] == ["/root", "root", "root"]
    assert exit_status(node.start(keeper.keep, "root", **settings)) == keeper.ALREADY_RUNNING
    until(lambda: 0 < os.path.getsize("log") < 100)


def test_an_orchestrator_that_hangs_before_it_listens_is_restarted(node):
    pathlib.Path("p2p_orchestrator.py").write_text("import time; time.sleep(1000)")
    node.write_script(hang_seconds=0.5)
    node.start(START_GRACE=0.5)
    until(lambda: "killing orchestrator" in text("log"))


def test_an_orchestrator_that_listens_on_an_unknown_address_is_not_restarted(node):
    pathlib.Path("p2p_orchestrator.py").write_text(ORCHESTRATOR.replace("127.0.0.1", "127.0.0.2"))
    node.write_script(hang_seconds=0.5)
    node.start(START_GRACE=TIMEOUT / 30)
    first = orchestrator(1)
    time.sleep(TIMEOUT / 30 + 1.5)
    assert is_running(first) and not keeper.listens_nowhere(first)


def test_the_watcher_does_not_take_over_while_anything_holds_the_port(node):
    pathlib.Path("renamed.py").write_text(ORCHESTRATOR)
    subprocess.Popen([sys.executable, "-S", "renamed.py", "--port", str(node.port)])
    other = orchestrator(1)
    node.start(keeper.watch, "sh", "-c", "echo started >>takeover")
    time.sleep(0.5)
    assert not text("takeover")
    os.kill(other, signal.SIGKILL)
    until(lambda: text("takeover"))


def test_the_watcher_keeps_its_orchestrator_when_a_run_writes_another_port(node):
    node.write_script(hang_seconds=0.5)
    other = node.start_by_hand()
    node.start(keeper.watch, "sh", "-c", "echo started >>takeover")
    until(lambda: text("probed"))
    node.port = 1
    node.write_script(hang_seconds=0.5)
    time.sleep(1.5)
    assert is_running(other) and not text("takeover")


def test_the_watcher_tries_again_if_its_command_cannot_be_started(node):
    watcher = node.start(keeper.watch, "no-such-program", PAUSE=0.01)
    until(lambda: text("log").count("can't be started") > 1)
    assert is_running(watcher)


def test_the_output_of_a_pipeline_of_jobs_reaches_its_reader(node):
    pipeline = "subprocess.Popen(['cat'], stdin=jobs[-1].stdout, stdout=open('piped', 'w'))"
    pathlib.Path("p2p_orchestrator.py").write_text(ORCHESTRATOR.replace("jobs[-1].stdout.close()", pipeline))
    node.start()
    job = start_job(orchestrator(1))
    os.kill(orchestrator(1), signal.SIGQUIT)
    until(lambda: len(keeper.children(orchestrator(1))) == 2)
    time.sleep(0.2)
    os.kill(orchestrator(1), signal.SIGKILL)
    orchestrator(2)
    pathlib.Path("print").touch()
    until(lambda: os.path.getsize("piped") > 200_000)
    assert is_running(job) and "step" not in text("log")


@pytest.mark.parametrize("mode", ["keeper", "waiting keeper", "watcher"])
def test_a_hang_is_detected_at_the_address_on_the_command_line(node, mode):
    node.write_script(hang_seconds=1, options="--host 127.0.0.2")
    if mode != "keeper":
        node.start_by_hand("--host", "127.0.0.2")
    node.start(keeper.watch if mode == "watcher" else keeper.keep)
    until(lambda: text("probed"))
    time.sleep(0.2)
    os.kill(orchestrator(1), signal.SIGUSR1)
    until(lambda: not is_running(orchestrator(1)))


@pytest.mark.parametrize("accident", [signal.SIGKILL, signal.SIGHUP], ids=["crash", "reload"])
def test_a_training_survives_an_orchestrator_that_has_leaked_more_pipes_than_the_keeper_may_open(node, accident):
    hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    leak = f"import os, resource\nresource.setrlimit(resource.RLIMIT_NOFILE, ({hard_limit},) * 2)\n"
    pathlib.Path("p2p_orchestrator.py").write_text(f"{leak}[os.pipe() for _ in range(1100)]{ORCHESTRATOR}")

    def keep_with_few_files(script):
        resource.setrlimit(resource.RLIMIT_NOFILE, (256, hard_limit))
        return keeper.keep(script)

    service = node.start(keep_with_few_files, FILE_LIMITS=(256, hard_limit))
    job = start_job(orchestrator(1))
    os.kill(service if accident == signal.SIGHUP else orchestrator(1), accident)
    orchestrator(2)
    assert keeps_printing(job) and "adopter has failed" not in text("log")


def test_a_stop_spares_a_job_of_any_name(node):
    pathlib.Path("optimize.py").write_text(TRAINING)
    pathlib.Path("p2p_orchestrator.py").write_text(ORCHESTRATOR.replace('"-S", "train.py"', '"-S", "optimize.py"'))
    service = node.start()
    job = start_job(orchestrator(1))
    os.kill(service, signal.SIGTERM)
    assert exit_status(service) == 0 and keeps_printing(job)


@pytest.mark.parametrize("mode", ["keeper", "waiting keeper", "watcher"])
def test_in_maintenance_nothing_is_killed_or_started(node, mode):
    node.write_script(hang_seconds=0.3)
    if mode != "keeper":
        node.start_by_hand()
    node.start(*((keeper.watch, node.script) if mode == "watcher" else ()))
    until(lambda: text("probed"))
    pathlib.Path("maintenance").touch()
    os.kill(orchestrator(1), signal.SIGSTOP)
    time.sleep(2.5)
    assert is_running(orchestrator(1))
    os.kill(orchestrator(1), signal.SIGKILL)
    time.sleep(1.5)
    assert text("starts").count("\n") == 1
    os.unlink("maintenance")
    orchestrator(2)


def test_the_keeper_waits_for_an_orchestrator_that_does_not_listen_yet(node):
    pathlib.Path("p2p_orchestrator.py").write_text(f"import time; time.sleep(1){ORCHESTRATOR}")
    other = subprocess.Popen([sys.executable, "-S", "p2p_orchestrator.py", "--port", str(node.port)])
    node.start()
    assert orchestrator(1) == other.pid and f"orchestrator {other.pid} holds the port" in text("log")


def observed(probe=journal.journal):
    """Return what a probe of the collection reads from the keeper's files."""
    observed_node = ObservedNode({"node_id": "a"})
    observed_node.path = os.getcwd()
    return probe(observed_node)


def test_the_journal_has_each_crash_with_its_status_and_error_but_no_requested_restart(node):
    service = node.start()
    start_job(orchestrator(1))
    for number, (target, sent) in enumerate([(None, "SIGALRM"), (service, "SIGHUP"), (None, "SIGKILL")], 1):
        os.kill(target or orchestrator(number), getattr(signal, sent))
        orchestrator(number + 1)
    raised, killed = observed()["exits"]
    assert (raised["status"], killed["status"], killed["error"], killed["since"]) == (1, 137, None, raised["time"])
    assert raised["error"].startswith("RuntimeError: no database") and "hunter2secret" not in raised["error"]
    assert os.stat(journal.FILE).st_mode & 0o777 == 0o600


def test_the_journal_outlives_a_keeper_and_replaces_a_damaged_one(node):
    os.makedirs(os.path.dirname(journal.FILE))
    pathlib.Path(journal.FILE).write_text('{"exits": [')
    for number in (1, 2):
        service = node.start()
        os.kill(orchestrator(number), signal.SIGINT)
        assert exit_status(service) == 3
    assert [crash["status"] for crash in observed()["exits"]] == [3, 3]


def test_a_journal_of_a_later_release_is_left_alone(node):
    os.makedirs(os.path.dirname(journal.FILE))
    pathlib.Path(journal.FILE).write_text('{"format": 2}')
    service = node.start()
    os.kill(orchestrator(1), signal.SIGINT)
    assert exit_status(service) == 3 and text(journal.FILE) == '{"format": 2}'


@pytest.mark.parametrize("mode", [keeper.keep, keeper.watch])
def test_the_exit_of_an_orchestrator_that_is_only_watched_has_no_status(node, mode):
    node.write_script(hang_seconds=100)
    other = node.start_by_hand()
    node.start(mode)
    until(lambda: text("probed"))
    os.kill(other, signal.SIGKILL)
    assert [crash["status"] for crash in until(lambda: observed()["exits"])] == [None]


@pytest.mark.parametrize("probe_timeout", [50.0, 0.3], ids=["within the timeout", "after several timeouts"])
def test_a_stall_is_recorded_once_with_its_length(node, probe_timeout):
    node.write_script(hang_seconds=100)
    pathlib.Path("stall").write_text("2")
    # The probes that have waited get their responses one after another.
    pathlib.Path("backlog").touch()
    node.start(STALL_SECONDS=1.0, PROBE_TIMEOUT=probe_timeout)
    until(lambda: text("probed"))
    time.sleep(0.5)
    os.kill(orchestrator(1), signal.SIGUSR1)
    until(lambda: observed()["stalls"])
    time.sleep(1)
    (stall,) = observed()["stalls"]
    assert 1.0 <= stall["seconds"] < 10 and stall["overloaded"] is False and not observed()["exits"]


def test_a_reload_by_systemd_continues_a_suspended_keeper_without_a_process_name(node):
    pathlib.Path("ringrift").mkdir(exist_ok=True)
    pids = []
    for script in ("ringrift/keeper", "ringrift/other"):
        pathlib.Path(script).write_text("import os, signal; os.kill(os.getpid(), signal.SIGSTOP); signal.pause()")
        pids.append(subprocess.Popen([sys.executable, "-S", os.path.abspath(script)]).pid)
    until(lambda: all(procfs.stat(pid).state == "T" for pid in pids))
    systemd.Systemd("ringrift-p2p", lambda _command, timeout: manager.run(["true"], timeout)).reload()
    until(lambda: procfs.stat(pids[0]).state != "T")
    assert procfs.stat(pids[1]).state == "T"


def test_a_hang_is_saved_with_the_blocking_function_and_leaves_no_core_file(node):
    resource.setrlimit(resource.RLIMIT_CORE, (resource.getrlimit(resource.RLIMIT_CORE)[1],) * 2)
    node.write_script(hang_seconds=1)
    node.start()
    job = start_job(orchestrator(1))
    until(lambda: text("probed"))
    time.sleep(0.2)
    os.kill(orchestrator(1), signal.SIGUSR1)
    orchestrator(2)
    assert observed(protection.protection)["last_hang"]["traceback"][0].endswith("in blocks_the_loop")
    assert len(observed()["hangs"]) == 1 and not observed()["exits"]
    assert not list(pathlib.Path().glob("core*")) and keeps_printing(job)
