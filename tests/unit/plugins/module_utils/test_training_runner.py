# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The runner of a declared training, with real processes and the stand-in for the loop."""

import hashlib
import json
import os
import pwd
import re
import subprocess
import sys
import threading
import time
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import procfs
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import layout
from ansible_collections.ringrift.p2p.plugins.module_utils._service import job_processes
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import command_actions, on_start_edit
from ansible_collections.ringrift.p2p.plugins.module_utils._trainer import code as trainer_code
from ansible_collections.ringrift.p2p.plugins.module_utils._trainer import incoming
from ansible_collections.ringrift.p2p.plugins.module_utils._training import (
    program,
    records,
    repair,
    runner,
    startup,
    supervision,
    trial,
    variables,
)

LOOP = Path(__file__).resolve().parents[3] / "fixtures/fieldlike/ai_service" / layout.TRAINING_LOOP
SAMPLE = Path(__file__).resolve().parents[3] / "fixtures/training.json"


class Node:
    def __init__(self, folder):
        self.base, self.work = folder, folder / "lane"
        (self.work / "models").mkdir(parents=True)
        (self.work / "models/best.pth").write_text("first")
        sample = json.loads(SAMPLE.read_text())["entry"]
        self.entry = {**sample, "name": "lane", "base": str(folder), "user": pwd.getpwuid(os.getuid()).pw_name}
        self.declare(iterations=2, version=self.version("a"))

    def version(self, commit, *options, source=None, **changes):
        code = self.base / records.CODE / commit
        for folder in ("scripts", "venv/bin"):
            (code / folder).mkdir(parents=True, exist_ok=True)
        (code / layout.TRAINING_LOOP).write_text(source or LOOP.read_text())
        if not (code / "venv/bin/python").exists():
            (code / "venv/bin/python").symlink_to(sys.executable)
        return {**self.entry["version"], "commit": commit, "code": str(code), "options": list(options), **changes}

    def with_fault(self, commit, statement, stage="selfplay_done", in_trial=False, **changes):
        """Return a version whose loop runs a statement at a stage of its iterations, or of its trial."""
        usual = "    def stage(self, number, stage):\n"
        condition = f"stage == {stage!r} and self.options.skip_probes == {in_trial}"
        faulty = f"{usual}        import os\n        if {condition}: {statement}\n"
        return self.version(commit, source=LOOP.read_text().replace(usual, faulty), **changes)

    def log(self):
        return Path(records.log_file(self.entry)).read_text()

    def state(self):
        return records.state_of(self.entry, Files().text(f"{self.base}/{records.STATE}"))

    def declare(self, **changes):
        self.entry.update(changes)
        repair.replace(Path(records.ENTRY), json.dumps(self.entry).encode())

    def run(self, image=None):
        with open(self.base / records.LOCK, "ab") as lock:
            runner.Runner(self.entry, lock.fileno(), image).run()
        return self.state()

    def run_program(self):
        with open(self.base / "program", "ab") as stream:
            program.work_until_done(self.entry, {}, stream.fileno())
        return self.state()

    def iterations(self):
        return [json.loads(line)["iteration"] for line in (self.work / layout.METRICS).read_text().splitlines()]

    def during_iteration(self, act):
        self.once(lambda: (self.work / layout.PROGRESS).exists(), act, self.run)

    def once(self, condition, act, run):
        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        deadline = time.monotonic() + 60
        while not condition():
            assert time.monotonic() < deadline
            time.sleep(0.02)
        act()
        thread.join()


@pytest.fixture
def node(tmp_path, monkeypatch):
    monkeypatch.setattr(records, "FOLDER", str(tmp_path))
    for name in ("ENTRY", "STOP", "WRITE_ERROR"):
        monkeypatch.setattr(records, name, str(tmp_path / name))
    monkeypatch.setattr(runner, "POLL_SECONDS", 0.02)
    monkeypatch.setattr(runner, "RETRY_SECONDS", 0.0)
    return Node(tmp_path)


def test_it_runs_the_declared_iterations_and_leaves_no_trial(node):
    assert node.run()["version"] == node.entry["version"]
    assert node.iterations() == [1, 2] and not (node.base / records.TRIAL).exists()


@pytest.mark.parametrize(("options", "error"), [((), "export failed"), (("--bord-type=x",), "unrecognized arguments")])
def test_a_version_that_fails_never_plays_in_the_work_folder(node, options, error):
    source = LOOP.read_text().replace("EXPORT_WORKS = True", "EXPORT_WORKS = False")
    node.declare(version=node.version("b", *options, source=source))
    state = node.run()
    assert error in state["rejection"] and state["version"] is None and not (node.work / layout.PROGRESS).exists()


def test_three_iterations_without_a_row_stop_it_until_the_next_attempt(node):
    source = LOOP.read_text().replace("EXPORT_WORKS = True", f"EXPORT_WORKS = '{records.TRIAL}' in str(sys.argv)")
    node.declare(version=node.version("b", source=source))
    assert "3 iterations in a row have failed" in node.run()["error"]
    log = node.log()
    assert node.run()["error"] and node.log() == log
    node.declare(version=node.version("b", attempt="later"))
    assert not node.run()["error"] and node.iterations() == [1, 2]
    assert len(list(node.work.glob(f"*{layout.SKIP_SUFFIX}.*"))) == 1


def test_a_refusal_of_its_files_stops_it_at_once(node):
    node.run()
    (node.work / "iter_002.npz").write_text("damaged")
    node.declare(iterations=3)
    state = node.run()
    assert "refuses its files" in state["error"] and state["failures"] == 1


def test_it_finishes_an_interrupted_promotion(node):
    node.run()
    (node.work / "models/best.pth").write_text("first+1")
    node.declare(iterations=3)
    assert not node.run()["error"] and (node.work / "models/best.pth").read_text() == "first+1+2+3"


@pytest.mark.parametrize("how", ["entry", "by hand"])
def test_a_stop_lets_the_iteration_end(node, how):
    node.declare(iterations=9, version=node.version("a", "--games-per-iter=15"))
    node.during_iteration(lambda: node.declare(is_stopping=True) if how == "entry" else Path(records.STOP).touch())
    assert node.iterations() == [1]


def test_a_kill_ends_the_loop_and_no_other_process(node):
    node.declare(version=node.version("a", "--games-per-iter=600"))
    other = runner.loop_command(node.entry["version"], str(node.work), str(node.base / "other"))

    def kill():
        assert len(startup.processes(node.entry)) == 1
        node.declare(is_stopping=True)
        startup.kill(node.entry)

    with subprocess.Popen(other) as process:
        try:
            node.during_iteration(kill)
            assert node.iterations() == [] and process.poll() is None
        finally:
            process.kill()


# --- the trial ---


@pytest.mark.parametrize("stage", ["selfplay_done", "evaluation_started"])
def test_the_trial_passes_every_stage(node, stage):
    node.declare(version=node.with_fault("b", "raise RuntimeError('it breaks')", stage, in_trial=True))
    assert "the trial has failed: RuntimeError: it breaks" in node.run()["error"]
    assert not (node.work / layout.PROGRESS).exists()


def with_positions(node, positions, *options):
    source = LOOP.read_text().replace("MIN_POSITIONS = 45,", f"MIN_POSITIONS = {positions},")
    return node.version("b", *options, source=source.replace("MAX_FAILURES = 0.1,", "MAX_FAILURES = 0,"))


@pytest.mark.parametrize(("positions", "repetitions"), [(26, 0), (24, 1), (2, 2)])
def test_the_trial_plays_until_the_trainer_has_enough_positions(node, positions, repetitions):
    node.declare(version=with_positions(node, positions, "--games-per-iter=100"), iterations=1)
    assert not node.run()["error"]
    assert node.iterations() == [1]
    assert node.log().count("Too few samples") == repetitions


def test_a_trial_whose_games_never_suffice_fails_with_the_trainer_s_error(node):
    node.declare(version=with_positions(node, 1))
    assert "Too few samples: 64" in node.run()["error"]


def test_a_trainer_that_fails_on_enough_positions_gets_no_further_games(node):
    source = LOOP.read_text().replace("MIN_POSITIONS = 45, 100", "MIN_POSITIONS = 60, 9999")
    node.declare(version=node.version("b", source=source))
    assert "Too few samples: 240" in node.run()["error"]


def test_the_trial_has_a_time_limit(node, monkeypatch):
    monkeypatch.setattr(trial, "TRIAL_SECONDS", 1.0)
    node.declare(version=node.with_fault("b", "time.sleep(600)", in_trial=True))
    assert "has not reached its evaluation within" in node.run()["error"]


def test_the_trial_leaves_nothing_and_sends_no_heartbeat(node):
    heartbeat = node.base / "bin" / layout.HEARTBEAT_PROGRAM
    heartbeat.parent.mkdir()
    heartbeat.write_text(f"#!/bin/sh\ntouch {node.base}/sent\n")
    heartbeat.chmod(0o755)
    litter = "subprocess.run(['aws'], check=True); os.mkdir('checkpoints'); __import__('tempfile').mkdtemp('-litter')"
    litter += "; open(__file__ + '-litter', 'w')"
    node.declare(version=node.with_fault("b", litter, in_trial=True), iterations=1)
    assert not node.run({"PATH": f"{heartbeat.parent}:/usr/bin:/bin", "TMPDIR": str(node.base)})["error"]
    assert not [path for pattern in ("sent", "checkpoints", "*-litter") for path in node.base.rglob(pattern)]


def test_the_trial_before_a_move_starts_no_iteration_and_falls_back(node):
    state = {**records.new_state(node.entry["placement"]), "trusted": node.entry["version"]}
    entry = {**node.entry, "version": node.version("a", "--bord-type=x")}
    Path(records.ENTRY).unlink()
    proved = runner.MoveTrial(entry, state, str(node.work), {}, {}).prove()
    assert (proved["version"], proved["rejected"]) == (node.entry["version"], entry["version"])
    assert node.iterations() == []
    assert not (node.base / records.STATE).exists()


def move_trial(node):
    return runner.MoveTrial(node.entry, records.new_state(node.entry["placement"]), str(node.work), {}, {})


def stuck_once(node):
    """Declare a version whose first trial never ends, and return the path that exists once it is stuck."""
    mark = node.base / "stuck"
    statement = (
        f"os.path.exists('{mark}') or (os.symlink(str(os.getpid()), '{mark}.pid'), os.mkdir('{mark}'), time.sleep(600))"
    )
    node.declare(version=node.with_fault("b", statement, in_trial=True), iterations=1)
    return mark


def is_stuck(node):
    process = procfs.process(int(os.readlink(node.base / "stuck.pid")))
    return process is not None and not process.exited


def prepare(node):
    incoming.prepare(node.entry, {"files": {layout.BEST_NETWORK: "0"}, "metrics_size": 0, "placement": None})


@pytest.mark.parametrize(
    "later", [lambda node: move_trial(node).prove()["version"], lambda node: node.run()["version"]]
)
def test_the_trial_of_a_move_gives_way_to_a_later_trial(node, later):
    mark, results = stuck_once(node), []

    def first():
        with pytest.raises(OSError, match="a later trial on the machine") as error:
            move_trial(node).prove()
        results.append(error)

    node.once(mark.exists, lambda: results.append(later(node)), first)
    assert len(results) == 2
    assert node.entry["version"] in results
    assert not is_stuck(node)


@pytest.mark.parametrize("later", [prepare, lambda node: move_trial(node).prove()])
def test_a_trial_that_has_outlived_its_run_is_killed_before_the_folders_change(node, later):
    mark = stuck_once(node)
    folder = str(node.base / records.MOVE_TRIAL)
    command = runner.loop_command(node.entry["version"], str(node.work), folder, *layout.TRIAL_OPTIONS)
    with subprocess.Popen(command, start_new_session=True) as orphan:
        try:
            node.once(mark.exists, lambda: later(node), lambda: None)
            assert not is_stuck(node)
        finally:
            orphan.kill()


def test_the_trial_of_a_move_waits_for_that_of_the_runner(node):
    gate = node.base / "gate"
    waits = f"[time.sleep(0.02) for _ in iter(lambda: os.path.exists('{gate}'), True)]"
    node.declare(version=node.with_fault("b", waits, in_trial=True), iterations=1)
    move = threading.Thread(target=move_trial(node).prove, daemon=True)

    def start_move():
        move.start()
        node.once(lambda: not (node.base / records.TRIAL_LOCK).stat().st_size, gate.touch, lambda: None)
        move.join()

    node.once((node.base / records.TRIAL / layout.PROGRESS).exists, start_move, node.run)
    assert (
        re.findall("runner: (starting the trial|the trial has passed)", node.log())
        == ["starting the trial", "the trial has passed"] * 2
    )


# --- a torn row ---

TORN_ROWS = [b'{"iteration": 3, "promo', b"\0" * 300, b'\0\0\0d": true}\n']


def tear(node, torn):
    """Finish two iterations, and add a torn row. Return the metrics before it."""
    node.run()
    whole = (node.work / layout.METRICS).read_bytes()
    (node.work / layout.METRICS).write_bytes(whole + torn)
    return whole


@pytest.mark.parametrize("torn", TORN_ROWS)
def test_a_torn_last_row_is_kept_aside_and_its_iteration_repeated(node, torn):
    tear(node, torn)
    node.declare(iterations=3)
    assert not node.run()["error"]
    assert node.iterations() == [1, 2, 3]
    (copy,) = node.work.glob(f"{layout.METRICS}.torn-*")
    assert copy.read_bytes() == torn
    assert str(copy) in node.log()


@pytest.mark.parametrize(
    "content", [b"", b"\n", b'{"iteration": 1}', b'{"iteration": 1}\n\n', b'{"it\n{"iteration": 2}\n']
)
def test_metrics_without_a_torn_last_row_stay_as_they_are(node, content):
    (node.work / layout.METRICS).write_bytes(content)
    assert repair.cut_torn_row(node.work) is None
    assert (node.work / layout.METRICS).read_bytes() == content


def test_zeros_in_place_of_many_rows_do_not_restart_the_training(node):
    (node.work / layout.METRICS).write_bytes(b"\0" * 50_000)
    (node.work / layout.PROGRESS).write_text('{"iteration": 9, "stage": "selfplay_started"}')
    assert node.run()["error"]
    assert (node.work / layout.METRICS).stat().st_size == 50_000


def test_a_torn_row_stays_until_its_copy_is_written(node, monkeypatch):
    (node.work / layout.METRICS).write_bytes(TORN_ROWS[0])
    monkeypatch.setattr(repair, "replace", lambda _path, content: Path("/dev/full").write_bytes(content))
    with pytest.raises(OSError, match="No space left"):
        repair.cut_torn_row(node.work)
    assert (node.work / layout.METRICS).read_bytes() == TORN_ROWS[0]


def test_the_best_network_follows_the_last_whole_row(node):
    node.run()
    first = json.loads((node.work / layout.METRICS).read_text().splitlines()[0])
    best = first["training"]["evaluation_identity"]["candidate"]
    rejected = {"iteration": 2, "promoted": False, "training": {"evaluation_identity": {"best": best}}}
    (node.work / layout.METRICS).write_text(f"{json.dumps(first)}\n{json.dumps(rejected)}\n")
    repair.restore_best_network(node.work)
    assert (node.work / layout.BEST_NETWORK).read_text() == "first+1"


def test_the_trial_of_a_move_repairs_a_work_folder_that_it_keeps(node):
    tear(node, TORN_ROWS[0])
    assert trainer_code.as_user(node.entry["user"], move_trial(node).prove)["version"] == node.entry["version"]


@pytest.mark.parametrize("torn", TORN_ROWS)
def test_a_torn_row_is_no_newer_work_than_a_saved_set(node, torn):
    whole = tear(node, torn)
    files = {layout.METRICS: hashlib.sha256(whole).hexdigest(), layout.BEST_NETWORK: "another"}
    assert not incoming.prepare(node.entry, {"files": files, "metrics_size": len(whole), "placement": None})


# --- failed iterations ---


def test_a_version_that_fails_three_iterations_gives_way_to_the_trusted_one(node):
    trusted = node.run()["trusted"]
    source = LOOP.read_text().replace("EXPORT_WORKS = True", "EXPORT_WORKS = '--skip-probes' in sys.argv")
    node.declare(version=node.version("b", source=source), iterations=3)
    state = node.run()
    assert (state["version"], state["rejected"]) == (trusted, node.entry["version"])
    assert "3 iterations in a row have failed" in state["rejection"]
    assert node.iterations() == [1, 2, 3]


def test_a_hanging_iteration_is_ended_and_repeated(node, monkeypatch):
    monkeypatch.setattr(supervision, "STALL_SECONDS", 3.0)
    hang_once = f"os.path.exists('{node.base}/hung') or (open('{node.base}/hung', 'x'), os.kill(os.getpid(), 19))"
    node.declare(version=node.with_fault("b", hang_once), iterations=1)
    assert node.run()["failures"] == 0
    assert "the iteration has failed: the loop wrote nothing" in node.log()
    assert node.iterations() == [1]


def test_a_hanging_loop_that_has_outlived_its_runner_is_killed(node, monkeypatch):
    monkeypatch.setattr(supervision, "STALL_SECONDS", 0.2)
    monkeypatch.setattr(runner.Runner, "run", lambda *_arguments: None)
    command = runner.loop_command(node.version("b", source="import time; time.sleep(600)"), str(node.work))
    with open(node.base / records.LOCK, "ab") as lock:
        assert supervision.try_lock(lock.fileno())
        orphan = subprocess.Popen(command, start_new_session=True, pass_fds=[lock.fileno()])
    with orphan:
        try:
            thread = threading.Thread(target=node.run_program, daemon=True)
            thread.start()
            assert orphan.wait(60) == -9
            thread.join()
        finally:
            orphan.kill()


def test_neither_a_suspension_nor_a_loop_that_writes_counts_as_a_hang(tmp_path, monkeypatch):
    now = [0.0]
    for clock in ("time", "monotonic"):
        monkeypatch.setattr(time, clock, lambda: now[0])
    watch = supervision.HangWatch(tmp_path)

    def hangs_within(seconds, step=200):
        for _poll in range(seconds // step):
            now[0] += step
            watch.poll()
        return watch.has_hung

    assert not hangs_within(14000)
    assert not hangs_within(86400, step=86400)
    (tmp_path / "iter_001_selfplay_0f.jsonl").write_text("{}")
    assert not hangs_within(14000)
    assert hangs_within(800)


@pytest.mark.parametrize(
    ("fault", "counts_kills", "kind", "text"),
    [
        ("os.kill(os.getpid(), 11)", False, "signal", "killed by SIGSEGV"),
        ("os.kill(os.getpid(), 9)", True, "memory", "an OOM kill"),
        ("raise KeyError('policy')", False, "error", "KeyError: 'policy'"),
    ],
)
def test_each_failure_is_named(node, monkeypatch, fault, counts_kills, kind, text):
    monkeypatch.setattr(supervision, "oom_kills", time.monotonic_ns if counts_kills else lambda: 0)
    node.declare(version=node.with_fault("b", fault, "selfplay_started"))
    state = node.run()
    assert (state["failure_kind"], state["failures"]) == (kind, 3)
    assert text in state["error"]
    assert len(re.findall(r"(?m)^\d{4}-\S+Z runner: (starting an iteration|the iteration has failed)", node.log())) == 6


def test_a_runner_that_has_given_up_tries_again_at_its_next_start(node):
    node.declare(version=node.with_fault("b", f"os.stat('{node.base}/repaired')", "selfplay_started"), iterations=1)
    assert node.run_program()["error"]
    (node.base / "repaired").touch()
    assert not node.run_program()["error"]
    assert node.iterations() == [1]


@pytest.mark.parametrize("name", [f"{records.STATE}.new", "lane.log"])
def test_a_runner_that_cannot_write_publishes_the_error_until_it_can(node, monkeypatch, name):
    monkeypatch.setattr(runner, "RETRY_SECONDS", 0.2)
    (node.base / name).symlink_to("/dev/full")
    node.declare(iterations=1)
    node.once(
        lambda: "No space left" in (Files().text(records.WRITE_ERROR) or ""),
        (node.base / name).unlink,
        node.run_program,
    )
    assert node.iterations() == [1]
    assert not os.path.exists(records.WRITE_ERROR)


def test_a_runner_that_cannot_read_its_state_at_first_tries_again(node, monkeypatch):
    monkeypatch.setattr(runner, "RETRY_SECONDS", 0.1)
    errors, create = [OSError("Input/output error")], runner.Runner

    def fail_once(*arguments):
        if errors:
            raise errors.pop()
        return create(*arguments)

    monkeypatch.setattr(runner, "Runner", fail_once)
    node.declare(iterations=1)
    thread = threading.Thread(target=node.run_program, daemon=True)
    thread.start()
    thread.join(60)
    assert node.iterations() == [1]


def test_a_runner_whose_program_is_replaced_leaves_after_its_iteration(node):
    node.declare(iterations=9, version=node.version("a", "--games-per-iter=15"))
    node.once((node.work / layout.PROGRESS).exists, (node.base / "program").unlink, node.run_program)
    assert node.iterations() == [1]


# --- the GPU and the variables ---


def gpu_version(node, commit, broken_while):
    """Return a version for a GPU, whose test of CUDA fails while a file exists."""
    version = node.version(commit, gpus=[["580.65", "9.0"]])
    python = Path(version["code"], "venv/bin/python")
    python.unlink()
    test = f"[ ! -e {broken_while} ] && exit; echo 'RuntimeError: Error 802: system not yet initialized'; exit 1"
    python.write_text(f'#!/bin/sh\nif [ "$1" = -c ]; then {test}; fi\nexec {sys.executable} "$@"\n')
    python.chmod(0o755)
    return version


@pytest.mark.parametrize("finished", [0, 1])
def test_it_waits_for_cuda_without_counting_a_failure(node, finished):
    fault = node.base / "no-cuda"
    node.declare(version=gpu_version(node, "b", fault), iterations=finished)
    node.run()
    fault.touch()
    node.declare(iterations=finished + 1)

    def repair():
        assert node.state()["failures"] == 0
        assert "starting" not in node.log().rpartition("finished iteration")[2]
        fault.unlink()

    node.once(lambda: "Error 802" in node.state()["gpu_error"], repair, node.run)
    assert len(node.iterations()) == finished + 1
    assert not node.state()["gpu_error"]


def test_a_new_environment_without_cuda_is_rejected_if_the_current_one_has_it(node):
    node.declare(version=gpu_version(node, "b", node.base / "never"), iterations=1)
    node.run()
    node.declare(version=gpu_version(node, "c", node.base), iterations=2)
    state = node.run()
    assert "CUDA does not work" in state["rejection"]
    assert node.iterations() == [1, 2]


def test_the_loop_gets_one_set_of_variables_whose_values_no_error_shows(node, monkeypatch):
    monkeypatch.setenv("OF_THE_LOGIN", "1")
    own = {"WANDB_PROJECT": "unspoken-words", "SHARED": "operator"}
    Path(variables.path_of(variables.digest(own))).write_text(json.dumps(own))
    names = ("OF_THE_LOGIN", "OF_THE_IMAGE", "WANDB_PROJECT")
    fault = f"raise ValueError([os.environ['SHARED'][:2], *map(os.environ.get, {names})])"
    node.declare(version=node.with_fault("b", fault, in_trial=True, variables=variables.digest(own)))
    error = node.run({"OF_THE_IMAGE": "2", "SHARED": "image"})["error"]
    assert "ValueError: ['op', None, '2', '********']" in error


# --- how it starts ---


def test_nothing_takes_the_runner_for_a_job():
    argv = ["/usr/bin/python3", "-I", records.RUNNER]
    assert job_processes.kind_of(argv) is None and not layout.KILLED_WORDS.search(" ".join([*argv, runner.CORDON]))
    assert "train_" in runner.CORDON and not command_actions.find_actions(startup.HOOK)


@pytest.mark.parametrize("script", ["", "#!/bin/bash", "sleep infinity", "#!/bin/sh\necho one\nexec sleep infinity\n"])
def test_the_hook_comes_before_the_script_s_commands_and_beside_the_orchestrator_s(script):
    managed = on_start_edit.edit(script, "/etc/ringrift/on-start").text
    for text in (script, managed):
        edited = startup.with_hook(text)
        assert startup.with_hook(edited) == edited and startup.HOOK in edited.splitlines(keepends=True)
        assert "sleep" not in edited.partition(startup.HOOK)[0] and text.strip() in edited.replace(startup.HOOK, "")
    assert on_start_edit.edit(startup.with_hook(managed), "/etc/ringrift/on-start").text == startup.with_hook(managed)


@pytest.fixture
def unit_entry(node: Node, monkeypatch: pytest.MonkeyPatch) -> records.Entry:
    """Return the entry for a machine with systemd, whose files are in the test's folder."""
    for name in ("UNIT_FILE", "BOOT_LINK", "SCRIPT", "SUPERVISOR"):
        monkeypatch.setattr(startup, name, str(node.base / name))
    for name in ("NEEDRESTART_FOLDER", "NEEDRESTART_EXCEPTION"):
        monkeypatch.setattr(startup, name, getattr(startup, name).replace("/etc", str(node.base), 1))
    monkeypatch.setattr(startup, "_run", lambda *_argv: None)
    return {**node.entry, "hooks": []}


def test_needrestart_spares_the_runner_until_the_training_is_removed(node: Node, unit_entry: records.Entry) -> None:
    (node.base / "needrestart").mkdir()
    startup.enable(unit_entry)
    (exception,) = (node.base / "needrestart/conf.d").glob("*.conf")
    (pattern,) = re.findall(r"^\$nrconf\{override_rc\}\{qr\((.+)\)\} = 0;$", exception.read_text(), re.MULTILINE)
    assert re.search(pattern, startup.UNIT)
    startup.disable(unit_entry)
    assert not exception.exists()


def test_a_machine_without_needrestart_gets_no_exception(node: Node, unit_entry: records.Entry) -> None:
    startup.enable(unit_entry)
    assert not (node.base / "needrestart").exists()
    startup.disable(unit_entry)
    assert not Path(startup.UNIT_FILE).exists()


def test_the_sample_of_the_stored_format_opens_and_a_later_one_is_refused():
    sample = json.loads(SAMPLE.read_text())
    entry = records.entry_of(json.dumps(sample["entry"]))
    state = records.state_of(entry, json.dumps(sample["state"]))
    assert (entry.keys(), state.keys()) == (records.Entry.__required_keys__, records.State.__required_keys__)
    assert state["version"] == entry["version"]
    with pytest.raises(ValueError, match="later release"):
        records.entry_of(json.dumps({**entry, "format": records.FORMAT + 1}))
