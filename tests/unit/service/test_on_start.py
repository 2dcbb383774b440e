# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The on-start script of a container, with real processes in their own PID namespace."""

from __future__ import annotations

import sys

import pytest
from ansible_collections.ringrift.p2p.tests.support import keeper_nodes
from ansible_collections.ringrift.p2p.tests.unit import controller_code

# PID 1 of a container. Its environment is that of the container.
NODE = (
    keeper_nodes.NODE.partition('script("first")')[0]
    + """
from ansible_collections.ringrift.p2p.plugins.module_utils._service import on_start
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import processes
program = os.path.abspath("ringrift/on-start")
service = on_start.OnStart(program)
def orchestrator():
    return int(starts()[-1][0])
results = {"before": service.state().active}
# As over SSH, without the variables of the container.
del os.environ["SETTING"]
service.start()
until(lambda: os.path.exists("steps") and starts())
state = service.state()
results["state"] = [state.active, state.can_reload, processes.read_process(orchestrator())["service"]]
jobs = [goes_on()]
# The container's own script runs once more, and somebody starts the service, which runs.
subprocess.run([program], check=True)
service.start()
until(lambda: len(on_start.running(program).loops) == 1)
# A second keeper whose loop has exited is a child of PID 1.
signals = []
signal.signal(signal.SIGTERM, lambda number, _frame: signals.append(number))
second = subprocess.run([sys.executable, "-I", "ringrift/keeper", "ringrift/start", "root"])
results["second keeper"] = [second.returncode, list(signals)]
service.reload()
until(lambda: len(starts()) == 2)
jobs.append(goes_on())
results["jobs"] = jobs
os.kill(service.state().pid, signal.SIGKILL)
until(lambda: len(starts()) == 3)
until(lambda: service.state().pid)
kept = service.state().pid
service.stop(30)
until(lambda: procfs.start_ticks(orchestrator()) is None and procfs.start_ticks(kept) is None)
time.sleep(1)
results["settings"] = [setting for _pid, setting in starts()]
results["after"] = service.state().active
print(json.dumps(results))
"""
)


@pytest.fixture(scope="module")
def results(tmp_path_factory):
    folder = tmp_path_factory.mktemp("container")
    own = folder / "ringrift"
    own.mkdir()
    values = {"node": "a", "python": sys.executable, "keeper": "/etc/ringrift/keeper"}
    values.update(undo="/etc/ringrift/undo.pyz", supervisors="/etc/ringrift/supervisors.json")
    values.update(starts_tailscale="")
    settings = {"user": "root", "restart_seconds": 0.2}
    text = controller_code.render("on-start.j2", {**values, "settings": settings})
    start = f"#!/bin/sh\ncd {folder}\nexec {sys.executable} p2p_orchestrator.py\n"
    for name, script in (("on-start", text), ("start", start)):
        script = script.replace("/etc/ringrift", str(own)).replace("/var/log/ringrift", f"{folder}/log")
        (own / name).write_text(script)
        (own / name).chmod(0o755)
    return {**keeper_nodes.run_node(folder, NODE, SETTING="container"), "name": (own / "node-id").read_text()}


def test_a_training_survives_a_restart_in_a_container(results):
    first, second = results["jobs"]
    assert first == second and results["state"] == [True, True, True]


def test_whoever_starts_it_the_orchestrator_gets_the_containers_variables(results):
    assert results["settings"] == ["container"] * 3 and results["name"] == "a\n"


def test_a_second_keeper_exits_without_a_signal_to_its_parent(results):
    assert results["second keeper"] == [75, []]


def test_a_killed_keeper_comes_back_and_a_stopped_one_does_not(results):
    assert not results["before"] and not results["after"]
