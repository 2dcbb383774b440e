# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The runner of a declared training, with real processes and the stand-in for the loop."""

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
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import layout
from ansible_collections.ringrift.p2p.plugins.module_utils._service import job_processes
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import command_actions, on_start_edit
from ansible_collections.ringrift.p2p.plugins.module_utils._training import (
    program,
    records,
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
        runner._replace(Path(records.ENTRY), json.dumps(self.entry).encode())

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
    for name in ("UNIT_FILE", "BOOT_LINK", "SCRIPT"):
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
