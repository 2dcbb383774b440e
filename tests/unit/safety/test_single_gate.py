# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Only the gate can stop an orchestrator or a job. These tests read the source and its imports."""

from __future__ import annotations

import ast
import functools
import re
from pathlib import Path

PLUGINS = Path(__file__).resolve().parents[3] / "plugins"
SOURCES = {str(path.relative_to(PLUGINS))[:-3]: ast.parse(path.read_text("utf-8")) for path in PLUGINS.rglob("*.py")}
SERVICE = "module_utils/_service/"
# Calls that send a signal or stop a service, and the files that may contain them.
STOPPING_CALLS = re.compile(
    r"os\.(kill|killpg)|signal\.pidfd_send_signal|(procfs|processes|node)\.(end|send|signal|signal_process)"
    r"|.*\.processes\.signal"
    r"|.*\.stop_watchers|.*manager\.(stop|reload)|keeper\.restart_orchestrator|.*\.(terminate|send_signal)|self\._?systemctl"
)
MAY_STOP = {
    *(
        SERVICE + name
        for name in ("gate_stop", "gate_ways", "local_processes", "keeper", "on_start", "supervisord", "systemd")
    ),
    "module_utils/_starts/pausing",
    "module_utils/_node/procfs",
    SERVICE + "watchdogs",
    # `local_processes` stops duplicates with it.
    "module_utils/_starts/processes",
    # These carry out the operator's own `systemctl stop` and `restart`.
    SERVICE + "predecessors",
    "module_utils/_undo/service_hooks",
    # These only stop watchers, and keepers that run no orchestrator.
    SERVICE + "protect",
    SERVICE + "leftovers",
    # This only stops the sleeping processes that it has started.
    SERVICE + "cordon",
    # These only stop a declared training: the runner its own loop, and a run the runner, with `p2p_busy=restart`.
    "module_utils/_training/supervision",
    "module_utils/_training/startup",
}
# The code that leads to such calls, and who may import it.
IMPORTERS = {
    SERVICE + "gate_ways": {SERVICE + "gate_jobs", SERVICE + "gate_stop"},
    # `busy_request` only reads the jobs.
    SERVICE + "gate_jobs": {SERVICE + "restart", SERVICE + "busy_request"},
    SERVICE + "gate_stop": {SERVICE + "restart"},
    SERVICE + "gate_start": {SERVICE + "restart", SERVICE + "restore"},
    SERVICE + "restart": {SERVICE + "restart_with_fallback"},
    SERVICE + "restore": {SERVICE + "restart", SERVICE + "restart_with_fallback"},
    SERVICE + "restart_with_fallback": {SERVICE + "service_request", "module_utils/_undo/program"},
    SERVICE + "service_request": {"modules/orchestrator_service"},
    SERVICE + "predecessors": {SERVICE + "protect", "module_utils/_undo/service_hooks"},
    "module_utils/_undo/service_hooks": {"module_utils/_undo/entry"},
    SERVICE + "systemd": {SERVICE + "local_node"},
    SERVICE + "supervisord": {SERVICE + "local_node"},
    "module_utils/_starts/pausing": {
        *(SERVICE + name for name in ("watchdogs", "local_node")),
        "module_utils/_undo/program",
        # It skips every watchdog on which an orchestrator or a job depends.
        "modules/rival_managers",
    },
}


@functools.cache
def calls(name):
    return [node for node in ast.walk(SOURCES[name]) if isinstance(node, ast.Call)]


@functools.cache
def imports(name):
    """Return the files of the collection that a file imports."""
    imported = set()
    for node in ast.walk(SOURCES[name]):
        if isinstance(node, ast.ImportFrom):
            package = name.split("/")[: -node.level] if node.level else []
            module = (node.module or "").removeprefix("ansible_collections.ringrift.p2p.plugins.")
            base = "/".join([*package, *filter(None, module.split("."))])
            imported |= {base, *(f"{base}/{alias.name}" for alias in node.names)}
    return imported & SOURCES.keys()


def test_only_the_gate_sends_signals_or_stops_services():
    stopping = {
        name for name in SOURCES if any(STOPPING_CALLS.fullmatch(ast.unparse(call.func)) for call in calls(name))
    }
    assert stopping == MAY_STOP


def test_nothing_else_imports_the_gate():
    assert {target: {name for name in SOURCES if target in imports(name)} for target in IMPORTERS} == IMPORTERS


def test_only_the_step_that_stops_a_training_kills_one():
    killing = {name for name in SOURCES if any(ast.unparse(call.func) == "startup.kill" for call in calls(name))}
    assert killing == {"module_utils/_trainer/steps"}


def test_the_repair_stage_runs_no_module_that_can_stop_an_orchestrator():
    """It runs on all nodes at once, before the guard and the job check."""
    called = " ".join(ast.unparse(call.func) for call in calls("plugin_utils/_run/work/_repair_node"))
    harmless = {"orchestrator_checkout", "node_config"}
    assert {*re.findall(r"_modules\.(\w+)", called)} == {*harmless, "rival_managers", "orchestrator_watch", "command"}


def test_no_task_of_the_collection_stops_anything_by_itself():
    modules = (
        r"ringrift\.p2p\.orchestrator_(service|processes)|ansible\.builtin\.(service|systemd\w*|command|shell|reboot)"
    )
    files = [*PLUGINS.parent.glob("roles/*/tasks/*.yml"), *PLUGINS.parent.glob("playbooks/*.yml")]
    texts = {path: path.read_text("utf-8") for path in files}
    assert len(files) > 50 and not [path for path, text in texts.items() if re.search(rf"({modules}):", text)]
