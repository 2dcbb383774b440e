# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Supervisors, keepalives and recorded launches as real processes. `test_in_namespace.py` runs this file."""

from __future__ import annotations

import contextlib
import json
import os
import re
import signal
import subprocess
import time
import venv

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import command, launch, procfs
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._service import local_processes
from ansible_collections.ringrift.p2p.plugins.module_utils._service.original_startup import OriginalStartup
from ansible_collections.ringrift.p2p.plugins.module_utils._service.watchdogs import Watchdogs
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import (
    pausing,
    supervisor_detection,
    watchdog_detection,
)
from ansible_collections.ringrift.p2p.tests.unit import isolation

TIMEOUT = float(os.environ.get("CASE_TIMEOUT", "60"))
START = "venv/bin/python p2p_orchestrator.py"
SLEEPS = "import only_in_venv, time\nprint('started', flush=True)\ntime.sleep(600)\n"
# Like RingRift's supervisor, it passes SIGTERM on.
SUPERVISES = """
import only_in_venv, signal, subprocess, sys, time
signal.signal(signal.SIGTERM, lambda *_: (child.terminate(), sys.exit()))
while True:
    child = subprocess.Popen([sys.executable, sys.argv[1] if sys.argv[1:] else "p2p_orchestrator.py"])
    child.wait()
    time.sleep(0.1)
"""
SCRIPTS = {
    **dict.fromkeys(("p2p_orchestrator.py", "universal_keepalive.py", "train.py"), SLEEPS),
    **dict.fromkeys(("p2p_supervisor.py", "my_loop.py", "master_loop.py", "node_resilience.py"), SUPERVISES),
    "launcher.py": "import subprocess, sys\nsubprocess.run([sys.executable, 'p2p' + '_orch' + 'estrator.py'])\n",
    "run.sh": f"trap 'kill $!; exit' TERM EXIT\nwhile :; do\n  {START} &\n  wait $!\ndone\n",
    "once.sh": f"{START}\necho exited\n",
    "p2p_watchdog.py": "import sys\nsys.stdin.read()\n",
}


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    assert os.environ.get("IN_OWN_PID_NAMESPACE"), "run this file through test_in_namespace.py"
    path = tmp_path_factory.mktemp("node")
    venv.create(path / "venv", symlinks=True)
    next(path.glob("venv/lib/*/site-packages")).joinpath("only_in_venv.py").touch()
    return path


@pytest.fixture(autouse=True)
def _fresh_node(folder, tmp_path, monkeypatch):
    monkeypatch.setattr(launch, "FALLBACK_LOG", str(tmp_path / "log" / "restored.log"))
    for name, text in {**SCRIPTS, "own.log": ""}.items():
        (folder / name).write_text(text)
    before = procfs.pids()
    yield
    # A supervisor may start another child until it is killed itself.
    while remaining := [pid for pid in procfs.pids() if pid not in before and procfs.start_ticks(pid)]:
        for pid in remaining:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


@pytest.fixture
def records(tmp_path):
    return pausing.Rivals(str(tmp_path / "rivals"), run=lambda _argv: 0)


@pytest.fixture
def watchdogs(records, folder):
    class OnlyScripts(Files):
        """Hides this machine's cron tables and units."""

        def real(self, path):
            return path if path.startswith(str(folder)) else "/nonexistent" + path

    return Watchdogs("ringrift-p2p", records, OnlyScripts("/", "/root"))


def running(script):
    """Return the PIDs of the interpreters that run a script."""
    processes = filter(None, map(procfs.process, procfs.pids()))
    return [
        item.pid for item in processes if not item.exited and command.program_name(item.argv, item.executable) == script
    ]


def wait_for(script, other_than=()):
    deadline = time.monotonic() + TIMEOUT
    while not (pids := [pid for pid in running(script) if pid not in other_than]):
        assert time.monotonic() < deadline, f"{script} does not run"
        time.sleep(0.02)
    return pids[0]


def start(folder, line, script="p2p_orchestrator.py"):
    """Start a command line in the background, as an operator would. Return the PID of `script`."""
    environment = {"PATH": os.environ["PATH"], "KEPT": "yes"}
    subprocess.run(["bash", "-c", f"{line} >>own.log 2>&1 </dev/null &"], cwd=folder, env=environment, check=True)
    return wait_for(script)


def wait_for_output(folder):
    """Return the log, once a script has been loaded and has written to it."""
    deadline = time.monotonic() + TIMEOUT
    while not (output := (folder / "own.log").read_text()):
        assert time.monotonic() < deadline
        time.sleep(0.02)
    return output


def state(pid):
    return procfs.stat(pid).state


@pytest.mark.parametrize(
    ("line", "names"),
    [
        (START, []),
        (f"nice timeout 600 {START}", []),
        ("bash once.sh", []),
        ("venv/bin/python launcher.py", []),
        ("venv/bin/python master_loop.py", []),
        ("bash -c 'while :; do venv/bin/python master_loop.py; done'", []),
        ("bash -c 'while :; do venv/bin/python launcher.py; done'", []),
        ("venv/bin/python p2p_supervisor.py", ["p2p_supervisor.py"]),
        ("venv/bin/python my_loop.py", ["my_loop.py"]),
        ("bash run.sh", ["run.sh"]),
        (f"sh -c 'until false; do timeout 600 {START}; done'", ["sh"]),
        ("bash -c 'while :; do bash once.sh; done'", ["bash"]),
        (f"bash -c 'while :; do sh -c \"{START}; true\"; done'", ["bash"]),
        ("bash -c 'while :; do venv/bin/python my_loop.py; done'", ["bash", "my_loop.py"]),
    ],
)
def test_supervisors_are_recognized_by_their_position_and_code(folder, line, names):
    supervisors = supervisor_detection.find_supervisors(start(folder, line), Files())
    assert [command.program_name(process.argv, process.executable) for process in supervisors] == names


@pytest.mark.parametrize(
    "line", ["venv/bin/python p2p_supervisor.py", "bash run.sh", f"sh -c 'while :; do {START}; done'"]
)
def test_a_supervisor_is_replaced_without_a_signal_to_its_orchestrator_and_restored_exactly(folder, watchdogs, line):
    orchestrator = start(folder, line)
    supervisor = procfs.stat(orchestrator).ppid
    before = launch.capture(supervisor)
    survey = watchdogs.survey(orchestrator, True, False)
    assert survey.supervisor_pids == [supervisor] and not survey.others and not survey.obstacles
    assert " ".join(launch.arguments(survey.orchestrator)).endswith(START)
    assert watchdogs.pause(survey, "r1") == [] and state(supervisor) == "T"
    watchdogs.resume()
    assert state(supervisor) != "T" and watchdogs.recorded() == []
    watchdogs.pause(survey, "r1")
    assert [change.action for change in watchdogs.replace_supervisors(survey, True)] == ["replaced"]
    assert procfs.start_ticks(supervisor) is None and running("p2p_orchestrator.py") == [orchestrator]
    assert watchdogs.replace_supervisors(survey, True) == []
    (record,) = watchdogs.recorded()
    assert record["format"] == 2 and not record["paused"] and record["original_startup"]
    os.kill(orchestrator, signal.SIGKILL)
    changes, errors = watchdogs.restore(only_supervisors=True)
    assert [change.action for change in changes] == ["restored"] and not errors and not watchdogs.recorded()
    assert launch.capture(procfs.stat(wait_for("p2p_orchestrator.py", [orchestrator])).ppid) == before


def test_a_paused_keepalive_stays_the_same_process(folder, watchdogs, records):
    keepalive = start(folder, "venv/bin/python universal_keepalive.py", "universal_keepalive.py")
    assert watchdogs.survey(None, False, True).others == ()
    survey = watchdogs.survey(None, True, True)
    assert [change.action for change in watchdogs.pause(survey, "r1")] == ["paused"] and state(keepalive) == "T"
    (record,) = records.recorded()
    assert (record["format"], record["paused"], record["run"]) == (3, True, "r1")
    assert watchdogs.pause(watchdogs.survey(None, True, True), "r1") == []
    assert watchdogs.restore(only_supervisors=True) == ([], [])
    records.restore(record)
    assert running("universal_keepalive.py") == [keepalive] and state(keepalive) != "T"


def test_after_a_reboot_a_paused_keepalive_is_started_and_its_old_pid_gets_no_signal(folder, watchdogs, records):
    keepalive = start(folder, "venv/bin/python universal_keepalive.py", "universal_keepalive.py")
    watchdogs.pause(watchdogs.survey(None, True, True), "r1")
    records.keep_disabled({**records.recorded()[0], "boot_id": "an earlier boot"})
    assert state(keepalive) == "T"
    os.kill(keepalive, signal.SIGKILL)
    while procfs.start_ticks(keepalive):
        time.sleep(0.02)
    records.restore(records.recorded()[0])
    assert procfs.environment(wait_for("universal_keepalive.py"))["KEPT"] == "yes"


@pytest.mark.parametrize("paused_first", [False, True])
def test_a_disabled_keepalive_returns_in_its_virtual_environment(folder, watchdogs, paused_first):
    # Python warns about an environment with a relative path.
    keepalive = start(folder, "PATH=venv/bin:$PATH python -Wignore universal_keepalive.py", "universal_keepalive.py")
    if paused_first:
        watchdogs.pause(watchdogs.survey(None, True, False), "r1")
    assert [change.action for change in watchdogs.disable()] == ["disabled"]
    assert procfs.start_ticks(keepalive) is None and watchdogs.disable() == []
    (folder / "own.log").write_text("")
    watchdogs.restore(only_supervisors=False)
    restored = wait_for("universal_keepalive.py")
    assert wait_for_output(folder) == "started\n" and os.getsid(restored) == restored


@pytest.mark.parametrize(
    ("line", "script", "reason"),
    [
        ("venv/bin/python p2p_supervisor.py", "p2p_orchestrator.py", "it runs an orchestrator"),
        ("venv/bin/python node_resilience.py train.py", "train.py", "it runs a job"),
        (f"{START} | venv/bin/python p2p_watchdog.py | cat", "p2p_watchdog.py", "it runs an orchestrator"),
    ],
)
@pytest.mark.parametrize("wanted", ["paused", "disabled"])
def test_outside_the_gate_nothing_touches_a_watchdog_with_dependents(
    folder, watchdogs, tmp_path, line, script, reason, wanted
):
    # The last command of a pipeline gets the redirections.
    start(folder, f"( {line} )", script)
    wait_for("train.py" if "job" in reason else "p2p_orchestrator.py")
    result = isolation.ask(
        "rival_managers", state=wanted, run="r1", kinds=["process"], records=str(tmp_path / "rivals")
    )
    assert [item["reason"] for item in result["deferred"]] == [reason] and not result["changed"]
    assert watchdogs.disablable() == [] and "T" not in map(state, filter(procfs.stat, procfs.pids()))


def test_a_paused_watchdog_with_a_job_is_not_disabled(folder, watchdogs):
    start(folder, "venv/bin/python node_resilience.py train.py", "train.py")
    assert watchdogs.pause(watchdogs.survey(None, True, False), "r1") and watchdogs.disable() == []


@pytest.mark.parametrize("node_is_down", [False, True])
def test_ringrifts_supervisor_is_the_startup_method_even_between_two_children(folder, watchdogs, node_is_down):
    start(folder, "venv/bin/python p2p_supervisor.py universal_keepalive.py", "universal_keepalive.py")
    survey = watchdogs.survey(None, True, node_is_down)
    assert [item["name"] for item in survey.supervisors] == ["p2p_supervisor.py"] * node_is_down
    assert len(survey.others) == 2 - node_is_down


@pytest.mark.parametrize("missing", ["p2p_supervisor.py", "p2p_orchestrator.py"])
def test_a_startup_that_cannot_be_repeated_is_an_obstacle(folder, watchdogs, missing):
    orchestrator = start(folder, "venv/bin/python p2p_supervisor.py")
    wait_for_output(folder)
    (folder / missing).unlink()
    (obstacle,) = watchdogs.survey(orchestrator, False, False).obstacles
    assert f"{missing} no longer exists" in obstacle


def test_a_watchdog_that_could_not_be_restored_is_not_disabled(folder, watchdogs):
    keepalive = start(folder, "venv/bin/python universal_keepalive.py", "universal_keepalive.py")
    while "started" not in (folder / "own.log").read_text():
        time.sleep(0.02)
    (folder / "universal_keepalive.py").unlink()
    with pytest.raises(pausing.WatchdogError, match="could not be restored"):
        watchdogs.disable()
    assert procfs.start_ticks(keepalive) and watchdogs.recorded() == []


def test_a_watchdog_that_cannot_be_restored_keeps_its_record(folder, watchdogs):
    start(folder, "venv/bin/python universal_keepalive.py", "universal_keepalive.py")
    watchdogs.disable()
    (folder / "universal_keepalive.py").unlink()
    changes, (error,) = watchdogs.restore(only_supervisors=False)
    assert not changes and "no longer exists" in error and len(watchdogs.recorded()) == 1


def test_the_main_process_of_a_container_is_recognized(tmp_path):
    def process(pid, name, parent, ticks):
        (tmp_path / str(pid)).mkdir(exist_ok=True)
        (tmp_path / f"{pid}/comm").write_text(f"{name}\n")
        (tmp_path / f"{pid}/stat").write_text(f"{pid} ({name}) S {parent} " + "0 " * 15 + f"1 0 {ticks}")

    for values in ((1, "bash", 0, 1), (7, "python", 1, 2), (5, "python", 1, 9)):
        process(*values)
    assert [supervisor_detection.is_main_process(pid, str(tmp_path)) for pid in (1, 7, 5)] == [True, False, False]
    process(1, "docker-init", 0, 1)
    assert [supervisor_detection.is_main_process(pid, str(tmp_path)) for pid in (1, 7, 5)] == [True, True, False]


def test_the_original_startup_is_stored_privately_and_repeated(folder, tmp_path):
    first = start(folder, f"umask 027; ulimit -Sn 777; {START}")
    original, before = OriginalStartup(str(tmp_path), "ringrift-p2p"), launch.capture(first)
    assert original.recorded() is None and (before["umask"], before["open_files"][0]) == (0o27, 777)
    original.record(original.capture(first))
    path = tmp_path / "startup.json"
    assert path.stat().st_mode & 0o777 == 0o600 and json.loads(path.read_text())["format"] == 1
    os.kill(first, signal.SIGKILL)
    original.launch(original.recorded())
    assert launch.capture(wait_for("p2p_orchestrator.py", [first])) == before
    (folder / "p2p_orchestrator.py").unlink()
    assert original.recorded() is None
    original.record(None)
    assert not path.exists()


@pytest.mark.parametrize("content", ["{", "[]", "{}", '{"format": 2, "orchestrator": {}}'])
def test_a_damaged_or_later_record_is_not_used(tmp_path, content):
    (tmp_path / "startup.json").write_text(content)
    assert OriginalStartup(str(tmp_path), "ringrift-p2p").recorded() is None


def test_output_that_went_to_a_pipe_goes_to_a_log(folder):
    first = start(folder, f"( {START} | cat )")
    recorded = launch.capture(first)
    os.kill(first, signal.SIGKILL)
    launch.start(launch.without_variable(recorded, "KEPT"))
    restored = wait_for("p2p_orchestrator.py", [first])
    assert launch.capture(restored)["outputs"] == [launch.FALLBACK_LOG, str(folder / "own.log")]
    assert "KEPT" not in procfs.environment(restored) and "PATH" in procfs.environment(restored)


def test_a_daemon_that_has_changed_its_directory_starts_in_the_original_one(folder):
    (folder / "universal_keepalive.py").write_text("import os, time\nos.chdir('/')\ntime.sleep(600)\n")
    first = start(folder, "venv/bin/python universal_keepalive.py", "universal_keepalive.py")
    while procfs.process(first).cwd != "/":
        time.sleep(0.02)
    launch.start(launch.capture(first))
    assert wait_for("universal_keepalive.py", [first])


def test_a_direct_launch_needs_no_helper_program(folder, tmp_path, monkeypatch):
    first = start(folder, START)
    recorded, original = launch.capture(first), OriginalStartup(str(tmp_path), "ringrift-p2p")
    os.kill(first, signal.SIGKILL)
    monkeypatch.setattr("sys.executable", "/bin/false")
    with pytest.raises(OSError):
        original.launch(recorded)
    original.launch_directly(recorded)
    restored = wait_for("p2p_orchestrator.py", [first])
    assert launch.capture(restored) == {**recorded, "outputs": [os.devnull, os.devnull]}
    assert os.getsid(restored) == restored


def test_a_start_script_is_noticed_only_while_it_runs(tmp_path, monkeypatch):
    script = tmp_path / "start"
    script.write_text("#!/bin/sh\necho ready\nread line\n")
    script.chmod(0o755)
    monkeypatch.setattr(local_processes.job_processes, "START_SCRIPT", re.compile(re.escape(str(script))))
    with subprocess.Popen([script], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        process.stdout.readline()
        assert local_processes.is_start_script_running()
    assert not local_processes.is_start_script_running()


@pytest.mark.parametrize(("name", "is_starting"), [("python3", True), ("keeper-main", False)])
def test_a_keeper_counts_as_starting_until_it_has_named_itself(tmp_path, monkeypatch, name, is_starting):
    script = tmp_path / "keeper"
    script.write_text(f"printf {name} >/proc/$$/comm\necho ready\nread line\n")
    monkeypatch.setattr(local_processes, "KEEPER", str(script))
    with subprocess.Popen(["sh", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        process.stdout.readline()
        assert local_processes.is_start_script_running() == is_starting


def test_a_start_that_fails_is_an_error(folder, tmp_path):
    recorded = launch.capture(start(folder, START))
    (tmp_path / "venv/bin").mkdir(parents=True)
    (tmp_path / "p2p_orchestrator.py").touch()
    moved = {**recorded, "cwd": str(tmp_path), "executable": "/gone/python3"}
    with pytest.raises(OSError, match="its interpreter venv/bin/python no longer exists"):
        launch.start(moved)
    (tmp_path / "venv/bin/python").touch(0o755)
    with pytest.raises(OSError, match="Exec format error"):
        launch.start(moved)


def test_a_paused_unit_keeps_its_processes_and_its_timer_returns(folder, tmp_path):
    keepalive = start(folder, "venv/bin/python universal_keepalive.py", "universal_keepalive.py")
    commands = []
    records = pausing.Rivals(
        str(tmp_path / "rivals"), Files(str(tmp_path)), lambda argv: commands.append(argv[1:]) or 0
    )
    unit = {**watchdog_detection.from_process(procfs.process(keepalive)), "kind": "unit", "name": "keep.service"}
    unit["processes"] = [[keepalive, procfs.start_ticks(keepalive)]]
    record = records.disable(unit, "r1")
    assert state(keepalive) == "T" and commands[-1] == ["daemon-reload"]
    records.restore(record)
    assert state(keepalive) != "T" and ["start", "--no-block", "keep.timer"] in commands
    assert not [words for words in commands if "stop" in words]
    records.keep_disabled(records.disable(unit, "r1"))
    assert procfs.start_ticks(keepalive) is None and commands[-1] == ["stop", "keep.service"]


def test_a_unit_whose_state_is_unknown_is_not_changed(tmp_path):
    records = pausing.Rivals(str(tmp_path / "rivals"), Files(str(tmp_path)), lambda _argv: 124)
    with pytest.raises(pausing.WatchdogError, match="did not report its state"):
        records.disable({"kind": "unit", "name": "keep.service", "location": "/x", "line": None})
    assert list(tmp_path.iterdir()) == []
