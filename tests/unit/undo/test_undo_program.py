# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`/etc/ringrift/undo.pyz` restores a node without the collection, and never leaves it down."""

from __future__ import annotations

import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store
from ansible_collections.ringrift.p2p.plugins.module_utils._service import on_start
from ansible_collections.ringrift.p2p.plugins.module_utils._undo import program
from ansible_collections.ringrift.p2p.tests.simulation import simulated_node as simulated
from ansible_collections.ringrift.p2p.tests.simulation.module_calls import (
    KEEPS_FAILING,
    STARTUP_METHODS,
    Fault,
    ModuleCalls,
)
from ansible_collections.ringrift.p2p.tests.unit import controller_code


def repaired(method, disable=False):
    node = simulated.SimulatedNode(**STARTUP_METHODS[method])
    ModuleCalls(node).repair("first", disable)
    node.stops = 0
    return node


def undo_of(node, **parts):
    run = ModuleCalls(node)
    parameters = run.parameters(state="restarted", voters=[], endpoints={}, busy="restart")
    return program.Undo(parameters, run.local_node()._replace(**parts))


def test_without_an_option_it_only_shows_files_watchdogs_and_jobs(capsys):
    node = repaired("supervisor")
    node.add_job()
    assert undo_of(node).preview() == 0
    output = capsys.readouterr().out
    assert all(text in output for text in ("/etc/ringrift/start", "p2p_supervisor.py", "1 training", "--now"))
    assert node.generation == "first" and node.stops == 0


@pytest.mark.parametrize("method", STARTUP_METHODS)
def test_it_restores_files_and_watchdogs_and_then_has_nothing_to_do(method, capsys):
    node = repaired(method, disable=True)
    run = ModuleCalls(node).undo()
    assert run.status == 0 and run.lines[-1] == "The node is as it was before ringrift.p2p"
    assert node.generation is None and node.serving.generation is None
    assert all(watchdog.state == "active" and watchdog.name in str(run.lines) for watchdog in node.watchdogs)
    assert undo_of(node).preview() == 0 and "nothing" in capsys.readouterr().out
    assert ModuleCalls(node).undo().status == 0 and node.stops == 1


def test_it_does_not_stop_a_node_whose_files_cannot_be_restored(tmp_path, capsys):
    path, store = tmp_path / "node.conf", Store(str(tmp_path / "generations"))
    path.write_text("own\n")
    store.present([{"path": str(path), "content": "ours\n"}], (), "first")
    path.unlink()
    path.mkdir()
    node = repaired("own unit")
    assert undo_of(node, store=store).preview() == 2 and undo_of(node, store=store).apply() == 2
    assert node.stops == 0 and "Nothing was changed" in capsys.readouterr().out


@pytest.mark.parametrize("call", ["Manager.state", "Watchdogs.recorded", "Store.recover"])
def test_nothing_was_changed_is_true(call):
    node = repaired("own unit and keepalive")
    run = ModuleCalls(node, Fault(call, 1, KEEPS_FAILING)).undo()
    assert run.status == 2 and "Nothing was changed" in run.lines[-1]
    assert node.stops == 0 and node.generation == "first" and node.watchdogs[0].state == "active"


@pytest.mark.parametrize("fault", [Fault("Manager.stop", 1, KEEPS_FAILING), Fault("Original.launch", 1, KEEPS_FAILING)])
def test_a_node_that_cannot_be_restored_keeps_running_with_the_collections_files(fault):
    node = repaired("keepalive")
    run = ModuleCalls(node, fault).undo()
    assert run.status == 1 and "runs with the files of ringrift.p2p" in run.lines[-1]
    assert node.serving.generation == node.generation == "first" and node.watchdogs[0].state == "active"


def test_it_lists_what_is_left_to_do_by_hand():
    node = repaired("own unit and keepalive", disable=True)
    run = ModuleCalls(node, Fault("Watchdogs.restore", 1, KEEPS_FAILING)).undo()
    assert run.status == 1 and run.lines[-2:] == ["Remaining manual steps:", "injected failure"] and node.serving


def test_the_original_files_stay_if_it_is_unknown_whether_anything_ran_with_them(monkeypatch):
    node, step = repaired("by hand"), simulated.Store._step
    monkeypatch.setattr(simulated.Store, "_step", lambda *given: {**step(*given), "situation": None})
    run = ModuleCalls(node, Fault("Original.launch", 1, KEEPS_FAILING)).undo()
    assert run.status == 1 and run.lines[-1].startswith("start the orchestrator") and node.generation is None


@pytest.mark.parametrize(
    ("service", "manager"),
    [
        ({"manager": "systemd", "control": [], "unit_path": None}, "systemd"),
        ({"manager": "on_start", "control": [], "unit_path": None}, "on_start"),
        ({"manager": "supervisord", "control": ["ctl"], "unit_path": on_start.SUPERVISORD}, "on_start"),
        ({"manager": "supervisord", "control": ["ctl"], "unit_path": "/etc/supervisor/p2p.conf"}, "supervisord"),
    ],
)
@pytest.mark.parametrize(("arguments", "port"), [([], 8770), (["--port", "9000"], 9000)])
def test_it_uses_the_manager_and_the_port_of_the_running_orchestrator(service, manager, arguments, port):
    observation = {"service": {**service, "name": "p2p"}, "hostname": "a", "running": {"argv": arguments}}
    parameters = program.parameters_for(observation)
    expected = {"manager": manager, "port": port, "name": "p2p", "supervisor_command": service["control"]}
    assert {**expected, "state": "restarted", "busy": "restart", "watchdogs": "pause"}.items() <= parameters.items()


def test_it_runs_from_its_archive_alone(tmp_path):
    """On a machine that the collection has not changed."""
    archive = tmp_path / "undo.pyz"
    archive.write_bytes(controller_code.undo_archive())
    done = subprocess.run([sys.executable, "-I", str(archive)], capture_output=True, text=True, check=False)
    assert done.returncode in (0, 2) and "Traceback" not in done.stderr, done.stderr
