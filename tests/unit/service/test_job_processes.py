# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Jobs are found as processes. The tests use real ones in their own PID namespace."""

from __future__ import annotations

import json
import os
import pathlib
import shutil
import subprocess
import sys

import ansible_collections
import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._service import job_processes, operation
from ansible_collections.ringrift.p2p.tests.unit.isolation import isolated


@pytest.mark.parametrize(
    ("words", "kind"),
    [
        ("python3 -u train.py", "training"),
        ("/opt/venv/bin/python3.11 -m app.training.train --data data/selfplay/a.npz", "training"),
        ("python3 scripts/run_gpu_selfplay.py --output /data/train", "selfplay"),
        ("python3 scripts/run_self_play_soak.py", "selfplay"),
        ("python3 -m app.ai.gpu_parallel_games", "selfplay"),
        ("python3 scripts/run_gauntlet.py", "gauntlet"),
        ("python3 scripts/export_replay_dataset.py", "export"),
        ("python3 /usr/local/bin/torchrun Train.py", "training"),
        ("python3 -c import-time ringrift-training_jobs", "training"),
        ("python3 scripts/run_gumbel_mcts.py", "selfplay"),
        ("vim train.py", None),
        ("bash -c python3&train.py", None),
        ("ssh host python3 train.py", None),
        ("python3 -m http.server", None),
        ("/home/trainer/venv/bin/python3 /home/trainer/ringrift/scripts/p2p_orchestrator.py", None),
        ("python3 scripts/master_loop.py --train", None),
        ("/home/trainer/venv/bin/python3 -I /etc/ringrift/supervisord -c /etc/ringrift/supervisord.conf", None),
    ],
)
def test_jobs_are_recognized_by_their_command_line(words, kind):
    assert job_processes.kind_of(words.split()) == kind


@pytest.mark.parametrize(
    ("kinds", "words"),
    [
        ([], ""),
        (["training"], "1 training job"),
        (["selfplay", "training", "selfplay", "selfplay"], "1 training job and 3 selfplay jobs"),
    ],
)
def test_jobs_are_counted_by_kind(kinds, words):
    jobs = [job_processes.Job(pid, 1, kind) for pid, kind in enumerate(kinds, 7)]
    assert operation.describe_jobs(job_processes.count_jobs(jobs)) == words


@pytest.mark.parametrize(
    ("words", "may_train"),
    [
        ("python3 scripts/run_gpu_selfplay.py --output /data/train", False),
        ("python3 -c pass ringrift-selfplay_jobs", False),
        ("python3 scripts/iterative_selfplay_train.py", True),
        ("python3 scripts/fit.py --data data/selfplay", True),
        ("python3 -c train('data/selfplay')", True),
    ],
)
def test_only_its_name_shows_that_a_program_does_not_train(words, may_train):
    assert job_processes.may_train(words.split()) is may_train


# Starts the program that its arguments name, and keeps running.
PROGRAM = """
import subprocess, sys, time
if sys.argv[1:]:
    subprocess.Popen([sys.executable, *sys.argv[1:]])
time.sleep(600)
"""
# PID 1 of a node.
NODE = """
import json, subprocess, sys, time
from ansible_collections.ringrift.p2p.plugins.module_utils._service import job_processes
def words(pid):
    return open(f"/proc/{pid}/cmdline", "rb").read()
def child_of(process):
    while True:
        found = open(f"/proc/{process.pid}/task/{process.pid}/children").read().split()
        # Until the child runs its own program, it looks like its parent.
        if found and words(found[0]) not in (b"", words(process.pid)):
            return int(found[0])
        time.sleep(0.02)
orchestrator = subprocess.Popen([sys.executable, "p2p_orchestrator.py", "selfplay.py"])
orphan = subprocess.Popen([sys.executable, "train.py", "train.py"])
shell = subprocess.Popen(["sh", "-c", f"{sys.executable} train.py; true"])
session = subprocess.Popen([sys.executable, "session.py"])
names = {
    child_of(orchestrator): "started by the orchestrator", orphan.pid: "orphan", child_of(shell): "in an orphaned shell"
}
child_of(orphan), child_of(session)
found = job_processes.running([orchestrator.pid])
before = job_processes.count_running(found)
orphan.kill()
orphan.wait()
print(json.dumps([sorted((names.get(job.pid), job.kind) for job in found), before, job_processes.count_running(found)]))
"""


def run_as_init(program, tmp_path):
    collections = os.pathsep.join(str(pathlib.Path(path).parent) for path in ansible_collections.__path__)
    done = subprocess.run(
        [*isolated(), sys.executable, "-c", program],
        cwd=tmp_path,
        env={**os.environ, "PYTHONPATH": collections},
        capture_output=True,
        text=True,
        check=True,
    )
    return json.loads(done.stdout)


def test_jobs_of_the_orchestrator_and_orphaned_jobs_are_found(tmp_path):
    """Workers of a job don't count, nor does what somebody runs in a session."""
    for name in ("p2p_orchestrator.py", "selfplay.py", "train.py"):
        (tmp_path / name).write_text(PROGRAM)
    (tmp_path / "session.py").write_text(PROGRAM.replace("sys.argv[1:]", "['train.py']"))
    found, before, after = run_as_init(NODE, tmp_path)
    assert found == [
        ["in an orphaned shell", "training"],
        ["orphan", "training"],
        ["started by the orchestrator", "selfplay"],
    ]
    assert (before, after) == (3, 2)


# PID 1 of a node on which a user has started jobs, and whose orchestrator uploads a model.
SESSIONS = """
import json, subprocess, sys, time
from ansible_collections.ringrift.p2p.plugins.module_utils._service import job_processes
def session(title, script):
    # The multiplexer's server is a child of PID 1. Its command line is that of the first session.
    subprocess.Popen(["tmux", "session.sh", *title.split()], executable="./server",
                     env={"JOB": f"{sys.executable} {script}"})
session("new-session -d", "train.py")
session("new-session -d", "watch_training.py")
session("new-session -d python3 run_gauntlet.py", "run_gauntlet.py")
orchestrator = subprocess.Popen(
    [sys.executable, "p2p_orchestrator.py", "aws", "s3", "cp", "models/candidate_hex8_2p.pth", "s3://bucket/models/"]
)
deadline = time.time() + 60
while time.time() < deadline:
    jobs = job_processes.running([orchestrator.pid])
    of_users = job_processes.of_users(jobs)
    if len(jobs) >= 2 and of_users:
        break
    time.sleep(0.2)
print(json.dumps(sorted([work["kind"], work["holder"]] for work in [*(job.as_work() for job in jobs), *of_users])))
"""


def test_a_job_in_a_session_is_the_users_unless_a_start_would_kill_the_session(tmp_path):
    """A script that only watches is no work. The upload of a model is a job from its first second."""
    for name in ("p2p_orchestrator.py", "aws", "watch_training.py", "run_gauntlet.py"):
        (tmp_path / name).write_text(PROGRAM if name.startswith("p2p") else "import time; time.sleep(600)")
    (tmp_path / "train.py").write_text("while True: pass")
    (tmp_path / "session.sh").write_text("$JOB; true")
    # Under this name, the shell is not recognized as one.
    shutil.copy("/bin/sh", tmp_path / "server")
    assert run_as_init(SESSIONS, tmp_path) == [["gauntlet", "init"], ["handover", "orchestrator"], ["training", "user"]]
