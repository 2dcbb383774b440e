# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes RingRift's other services, and the work folder of each training loop."""

from __future__ import annotations

import os
import re

from .._node import procfs, secrets, training_services
from .._node.training_services import ServiceRole
from .._ringrift import layout
from .._service import service_status
from .._starts import discovery, systemctl
from .._training import startup
from . import declared_training, work_folders
from .observed_node import ObservedNode
from .schema import TrainingService, WorkFolder

MAX_SERVICES, SEARCHED_LINES, LINE_LENGTH = 100, 40, 300
_ERROR = re.compile(r"ERROR|CRITICAL|\w(Error|Exception):")


def probe(node: ObservedNode) -> list[TrainingService]:
    """Return the services that run, those that only have a unit, and the work folders without either."""
    roles = {name: training_services.role_in(unit.get("ExecStart", "")) for name, unit in node.units.items()}
    units = {name: role for name, role in roles.items() if role}
    own = declared_training.service(node.files)
    services, declared = [own] if own else [], own["declared"] if own else None
    for role, process in training_services.running(node.procfs):
        unit = procfs.unit_of(process.cgroup)
        is_declared = declared is not None and startup.is_own_loop(declared["entry"], process.argv or ())
        if not (is_declared or startup.is_move_trial(process.argv or ())):
            services.append(_service(node, role, unit if unit in units else None, process))
    for process in training_services.waiting_supervisors(node.procfs):
        services.append({**_service(node, "loop", None, process), "pid": None, "started_at": None, "is_active": True})
    for name in sorted(units.keys() - {service["unit"] for service in services}):
        services.append(_service(node, units[name], name, None))
    remembered = [(loop["path"], loop["metrics_path"], loop["unit"]) for loop in node.parameters.get("loops") or ()]
    on_disk = [(path, f"{path}/{layout.METRICS}", None) for path in work_folders.on_disk(node)]
    seen = {os.path.realpath(node.files.real(service["work"]["path"])) for service in services if service["work"]}
    for path, metrics_path, unit in (*remembered, *on_disk):
        real_path = os.path.realpath(node.files.real(path))
        if (
            real_path in seen
            or not node.files.is_directory(path)
            or declared_training.is_former_folder(node.files, path)
        ):
            continue
        seen.add(real_path)
        of_unit = [one for one in services if unit and one["unit"] == unit and not one["work"]]
        if not of_unit:
            of_unit = [_service(node, "loop", None, None)]
            services += of_unit
        of_unit[-1]["work"] = work_folders.read(node.files, path, metrics_path)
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
        "work": _work_folder(node, unit, process) if role == "loop" else None,
        "last_lines": _last_lines(node, unit, process) if role == "loop" else [],
        "declared": None,
    }


def _work_folder(
    node: ObservedNode, unit: systemctl.UnitProperties, process: procfs.Process | None
) -> WorkFolder | None:
    """Return the work folder of a running loop, or the existing one that the settings of a stopped unit name."""
    command = list(process.argv or ()) if process else _command_of(node, unit)
    # A supervisor's arguments end with the loop's command.
    command = command[command.index("--") + 1 :] if "--" in command else command
    directory = process.cwd if process else unit.get("WorkingDirectory", "").lstrip("!")
    values = training_services.options_of(command)
    folder = values.get(layout.WORK_FOLDER_OPTION) or layout.WORK_FOLDER
    metrics = values.get(layout.METRICS_OPTION) or f"{folder}/{layout.METRICS}"
    path, metrics_path = (os.path.normpath(os.path.join(directory or "/", name)) for name in (folder, metrics))
    if process or (command and node.files.is_directory(path)):
        return work_folders.read(node.files, path, metrics_path, command, process.started_at if process else None)
    return None


def _command_of(node: ObservedNode, unit: systemctl.UnitProperties) -> list[str]:
    """Return a unit's command line, with the values of its variables."""
    program = re.search(r"argv\[\]=(.*?) ; ignore_errors=", unit.get("ExecStart", ""))
    environment = discovery.environment_of(node.files, unit)[0]
    words = []
    for word in program[1].split() if program else ():
        value = re.sub(r"\$\{?(\w+)\}?", lambda match: environment.get(match[1], match[0]), word)
        # Only a variable without braces can stand for several words.
        words += value.split() if re.fullmatch(r"\$\w+", word) else [value]
    return words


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
