# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The runner of a declared training, with real processes and the stand-in for the loop."""

import json
import os
import pwd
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
from ansible_collections.ringrift.p2p.plugins.module_utils._training import records, runner, startup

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

    def version(self, commit, *options, source=None, attempt=""):
        code = self.base / records.CODE / commit
        for folder in ("scripts", "venv/bin"):
            (code / folder).mkdir(parents=True, exist_ok=True)
        (code / layout.TRAINING_LOOP).write_text(source or LOOP.read_text())
        if not (code / "venv/bin/python").exists():
            (code / "venv/bin/python").symlink_to(sys.executable)
        return {"commit": commit, "code": str(code), "options": list(options), "attempt": attempt}

    def declare(self, **changes):
        self.entry.update(changes)
        runner._replace(Path(records.ENTRY), json.dumps(self.entry).encode())

    def run(self):
        with open(self.base / records.LOCK, "ab") as lock:
            runner.Runner(self.entry, lock.fileno()).run()
        return records.state_of(self.entry, Files().text(f"{self.base}/{records.STATE}"))

    def iterations(self):
        return [json.loads(line)["iteration"] for line in (self.work / layout.METRICS).read_text().splitlines()]

    def during_iteration(self, act):
        thread = threading.Thread(target=self.run)
        thread.start()
        deadline = time.monotonic() + 60
        while not (self.work / layout.PROGRESS).exists():
            assert time.monotonic() < deadline
            time.sleep(0.02)
        act()
        thread.join()


@pytest.fixture
def node(tmp_path, monkeypatch):
    for name in ("ENTRY", "STOP"):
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
    log = Path(records.log_file(node.entry)).read_text()
    assert node.run()["error"] and Path(records.log_file(node.entry)).read_text() == log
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


def test_the_sample_of_the_stored_format_opens_and_a_later_one_is_refused():
    sample = json.loads(SAMPLE.read_text())
    entry = records.load(json.dumps(sample["entry"]))
    state = records.state_of(entry, json.dumps(sample["state"]))
    assert (entry.keys(), state.keys()) == (records.Entry.__required_keys__, records.State.__required_keys__)
    assert state["version"] == entry["version"]
    with pytest.raises(ValueError, match="later release"):
        records.load(json.dumps({**entry, "format": records.FORMAT + 1}))
