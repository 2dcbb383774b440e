# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes RingRift's other services, and the work folder of each training loop."""

from __future__ import annotations

import contextlib
import json
import os
import re
import typing as t

from .._node import procfs, secrets, training_services
from .._node.training_services import ServiceRole
from .._ringrift import layout
from .._service import service_status
from .._starts import discovery, systemctl
from .observed_node import ObservedNode
from .schema import TrainingService, WorkFolder

MAX_SERVICES, SEARCHED_LINES, LINE_LENGTH = 20, 40, 300
_ERROR = re.compile(r"ERROR|CRITICAL|\w(Error|Exception):")


def probe(node: ObservedNode) -> list[TrainingService]:
    """Return the services that run, those that only have a unit, and the loops that earlier checks have seen."""
    roles = {name: training_services.role_in(unit.get("ExecStart", "")) for name, unit in node.units.items()}
    units = {name: role for name, role in roles.items() if role}
    services = []
    for role, process in training_services.running(node.procfs):
        unit = procfs.unit_of(process.cgroup)
        services.append(_service(node, role, unit if unit in units else None, process))
    for process in training_services.waiting_supervisors(node.procfs):
        services.append({**_service(node, "loop", None, process), "pid": None, "started_at": None, "is_active": True})
    for name in sorted(units.keys() - {service["unit"] for service in services}):
        services.append(_service(node, units[name], name, None))
    for known in node.parameters.get("loops") or ():
        if any(service["work"] and service["work"]["path"] == known["path"] for service in services):
            continue
        of_unit = [one for one in services if one["unit"] and one["unit"] == known["unit"] and not one["work"]]
        if node.files.is_directory(known["path"]):
            services += [] if of_unit else [_service(node, "loop", None, None)]
            (of_unit or services)[-1]["work"] = _work_folder(node, known["path"], known["metrics_path"])
    return services[:MAX_SERVICES]


def _service(
    node: ObservedNode, role: ServiceRole, name: str | None, process: procfs.Process | None
) -> TrainingService:
    unit = node.units.get(name or "", {})
    if process:
        code = training_services.code_folder(process.argv, process.cwd, process.executable)
    else:
        script = re.search(r"(/\S*)/scripts/\w+\.py", unit.get("ExecStart", ""))
        code = script[1] if script else unit.get("WorkingDirectory", "")
    return {
        "role": role,
        "pid": process.pid if process else None,
        "started_at": process.started_at if process else None,
        "uses_checkout": len({os.path.realpath(node.files.real(path or "/")) for path in (code, node.folder)}) == 1,
        "unit": name,
        "is_enabled": unit.get("UnitFileState") == "enabled",
        "is_active": unit.get("ActiveState") in systemctl.RUNNING_STATES,
        "result": unit.get("Result"),
        "restarts": int(unit.get("NRestarts") or 0),
        "work": _work_folder(node, *_paths_of(process)) if process and role == "loop" else None,
        "last_lines": _last_lines(node, unit, process) if role == "loop" else [],
    }


def _paths_of(process: procfs.Process) -> tuple[str, str]:
    """Return the work folder of a running loop, and its file of metrics."""
    words = [part for word in process.argv or () for part in (word.split("=", 1) if word[:2] == "--" else [word])]
    values = dict(zip(words, words[1:]))
    folder = values.get(layout.WORK_FOLDER_OPTION) or layout.WORK_FOLDER
    metrics = values.get(layout.METRICS_OPTION) or f"{folder}/{layout.METRICS}"
    directory = process.cwd or "/"
    return os.path.normpath(os.path.join(directory, folder)), os.path.normpath(os.path.join(directory, metrics))


def _work_folder(node: ObservedNode, path: str, metrics_path: str) -> WorkFolder:
    games = (
        node.files.modified(f"{path}/{name}") for name in filter(layout.GAME_FILE.fullmatch, node.files.names(path))
    )
    progress: dict[str, t.Any] = {}
    # The loop does not write this file atomically.
    with contextlib.suppress(TypeError, ValueError):
        progress = dict(json.loads(node.files.text(f"{path}/{layout.PROGRESS}") or ""))
    iteration, stage = progress.get("iteration"), progress.get("stage")
    return {
        "path": path,
        "metrics_path": metrics_path,
        "best_at": node.files.modified(f"{path}/{layout.BEST_NETWORK}"),
        "metrics_at": node.files.modified(metrics_path),
        "game_at": max(filter(None, games), default=None),
        "iteration": iteration if isinstance(iteration, int) else None,
        "stage": stage[:LINE_LENGTH] if isinstance(stage, str) else None,
        "is_saved": False,
        "copied_at": None,
        "copy_error": None,
    }


def _last_lines(node: ObservedNode, unit: systemctl.UnitProperties, process: procfs.Process | None) -> list[str]:
    """Return the latest error in the loop's log, if it has a recent one, and the last lines."""
    paths = [unit.get("FragmentPath", ""), *unit.get("DropInPaths", "").split()]
    log_file = discovery.log_file_of_unit("\n".join(node.files.text(path) or "" for path in paths if path))
    if process and not log_file:
        target = procfs.descriptor_target(process.pid, 2, node.procfs) or ""
        log_file = target if node.files.is_file(target) else None
    if log_file:
        lines = node.files.tail(log_file, SEARCHED_LINES)
    else:
        lines = service_status.unit_log(unit["Id"], None, node.files, count=SEARCHED_LINES) if unit else []
    # After a failure, the loop still ends with its usual summary.
    shown = [*list(filter(_ERROR.search, lines))[-1:], *lines[-3:]]
    return [secrets.mask_text(line)[:LINE_LENGTH] for line in dict.fromkeys(shown)]
