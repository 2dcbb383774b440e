# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds and stops duplicate orchestrators among real processes, as the gate does: `process_lab.py WORK SCENE...`.

Needs to be root in its own PID and mount namespaces. Prints for each scene what was stopped, and what still runs.
"""

from __future__ import annotations

import importlib
import json
import os
import signal
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[2] / "playbooks" / "collections"))
UTILS = "ansible_collections.ringrift.p2p.plugins.module_utils"
local_processes = importlib.import_module(f"{UTILS}._service.local_processes")
processes = importlib.import_module(f"{UTILS}._starts.processes")


class Scene:
    """Named processes."""

    def __init__(self, work: Path) -> None:
        self.work = work
        self.started: dict[str, subprocess.Popen] = {}
        self.facts: dict[str, dict] = {}

    def start(
        self,
        name: str,
        *words: str,
        script: str = "p2p_orchestrator.py",
        prefix: tuple = (),
        environment: dict | None = None,
    ) -> None:
        path = self.work / script
        path.write_text((HERE / "owner.py").read_text())
        self.started[name] = subprocess.Popen(
            [*prefix, sys.executable, str(path), "600", *words],
            stdout=subprocess.PIPE,
            env={**os.environ, **(environment or {})},
        )
        self.facts[name] = json.loads(self.started[name].stdout.readline())

    def supervised(self) -> None:
        """An orchestrator that supervisord has started."""
        script = self.work / "supervisord"
        script.write_text("import subprocess, sys\nsubprocess.run(sys.argv[1:])\n")
        self.start(
            "service",
            prefix=(sys.executable, str(script)),
            environment={"SUPERVISOR_PROCESS_NAME": "ringrift-p2p", "RINGRIFT_TOKEN": "secret"},
        )

    def command(self, name: str, *words: str) -> None:
        self.started[name] = subprocess.Popen(words, stdout=subprocess.DEVNULL)

    def alive(self) -> list[str]:
        return sorted(name for name, process in self.started.items() if process.poll() is None)

    def end(self) -> None:
        for process in self.started.values():
            process.kill()
            process.wait()
        # Children outlive a parent that is killed; in this PID namespace nobody else runs any.
        for process in processes.scan():
            os.kill(process["pid"], signal.SIGKILL)


def bystanders(scene: Scene) -> None:
    """Commands that merely mention the script."""
    path = scene.work / "p2p_orchestrator.py"
    scene.start("only")
    scene.command("shell", "/bin/sh", "-c", "sleep 600; : python3 p2p_orchestrator.py")
    scene.command("pager", "tail", "-f", str(path))
    scene.command("inline", sys.executable, "-c", "import time; time.sleep(600)", "p2p_orchestrator.py")
    scene.start("training", script="selfplay.py")


def duplicates(scene: Scene) -> None:
    """The service's and two others, one with a child that it forked."""
    scene.start("first")
    scene.supervised()
    scene.start("forking", "fork")


def stubborn(scene: Scene) -> None:
    """One that does not heed SIGTERM."""
    scene.supervised()
    scene.start("stubborn", "stubborn")
    local_processes.STRAY_TIMEOUT = 0.3


def unmanaged(scene: Scene) -> None:
    """Two without any service: the oldest stays."""
    scene.start("first")
    scene.start("second")


def container(scene: Scene) -> None:
    """An orchestrator of another PID namespace on the same host is not this node's."""
    scene.supervised()
    scene.start("contained", prefix=("unshare", "--pid", "--fork"))
    scene.start("other")


def holder(scene: Scene) -> None:
    """Without a service, who has the lock stays, though it is not the oldest."""
    scene.start("first")
    with open(scene.work / "ringrift_p2p_orchestrator.lock", "w") as lock:
        os.dup2(lock.fileno(), 200)
        os.set_inheritable(200, True)
        path = scene.work / "p2p_orchestrator.py"
        scene.started["holder"] = subprocess.Popen(
            [sys.executable, str(path), "600"], stdout=subprocess.PIPE, pass_fds=[200]
        )
        scene.facts["holder"] = json.loads(scene.started["holder"].stdout.readline())
        os.close(200)


def main() -> None:
    results = {}
    for name in sys.argv[2:]:
        work = Path(sys.argv[1]) / name
        work.mkdir()
        scene = Scene(work)
        globals()[name](scene)
        names = {facts["pid"]: key for key, facts in scene.facts.items()}
        stopped = [local_processes.stop_stray(stray) for stray in local_processes.duplicates("ringrift-p2p")]
        results[name] = {
            "ended": sorted(names.get(item["pid"], "child") for item in stopped if item and item["ended"]),
            "left": scene.alive(),
            "again": local_processes.duplicates("ringrift-p2p"),
            "service": [process["environment"] for process in processes.scan() if process["service"]],
        }
        scene.end()
    sys.stdout.write(json.dumps(results))


if __name__ == "__main__":
    main()
