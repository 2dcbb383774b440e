# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes of what starts and stops the orchestrator: mechanisms, the service, rivals, the coordinator switch."""

from __future__ import annotations

import contextlib
import shlex
import typing as t

from .._generation.written import DROP_IN
from .._node import command, procfs, secrets
from .._release import installed as releases
from .._service import keeper, on_start
from .._service import reported as services
from .._starts import before_start, invocation, reader
from .._starts.actions import start_of
from .._starts.found import COORDINATOR, CoordinatorEntry, Mechanism, coordinator_settings, in_charge
from .._starts.systemd import parse_unit, unit_settings
from . import process, software
from .node import Node

if t.TYPE_CHECKING:
    from .shapes import CoordinatorSetting, Lock, Rival, Service, StartMechanism

# Where RingRift's orchestrators log by default.
_USUAL_LOGS = ("logs/p2p_orchestrator.log", "logs/p2p.log")
# After this many restarts, the log is read even if the node answers.
LOOP_RESTARTS = 3
SYSTEMD_LIMIT = services.SHOW_TIMEOUT + 1


def read_starts(node: Node) -> None:
    """Finds everything that starts an orchestrator, and from that the path of the orchestrator."""
    units: dict[str, dict[str, str]] = {}
    if node.systemd:
        names = reader.unit_names(node.files, node.service)
        units = node.bounded("service", lambda: services.systemd_units(names), {}, SYSTEMD_LIMIT)
    hint = _running_folder(node)
    wanted = node.parameters.get("path")
    found = reader.read(node.files, node.service, node.cron_runs, units if node.systemd else None, node.supervisords)
    chosen = in_charge(found.mechanisms, node.service)
    folder = None
    if chosen and chosen.start:
        given = invocation.options(chosen.start.arguments)["ringrift_path"]
        folder = releases.folder_of(chosen.start.script, chosen.start.directory, given)
    node.path = releases.locate(node.files, wanted, [hint, folder])
    reader.read_environment(node.files, found, node.path)
    if chosen and chosen.kind == "supervisord" and chosen.active:
        # The image's own program is the service, whatever it is called.
        node.service = chosen.name or node.service
        for item in node.processes:
            item["service"] = item["service"] or item["program"] == node.service
    if node.path:
        # The next start of our service counts more than a process that something else started.
        ours = chosen and chosen.name in (node.service, f"{node.service}.service")
        node.folder = releases.folder_in_force(node.files, node.path, [folder if ours else None, hint, folder])
    node.found, node.units = found, units
    if chosen and chosen.start:
        # The variables that we add to the node's own start are read last.
        has_drop_in = f"/{DROP_IN}" in units.get(chosen.name or "", {}).get("DropInPaths", "")
        added = software.own_settings(node) if has_drop_in else {}
        node.start = chosen.start._replace(environment={**chosen.environment, **added})
        node.next_start = {
            "kind": chosen.kind,
            "location": chosen.location,
            "name": chosen.name,
            # Units without `User=` and supervisord programs run as root. Lines of cron always have a user.
            "user": chosen.user or "root",
            "directory": chosen.start.directory,
            "ringrift_path": given,
        }
    elif services.runs_or_starts(unit := units.get(f"{node.service}.service", {})):
        # The unit starts a supervisor, whose orchestrator is unknown while none runs. Its user stays the same.
        node.next_start["user"] = unit.get("User") or "root"
    if found.errors:
        node.errors["start_mechanisms"] = "; ".join(found.errors)
    for mechanism in found.mechanisms:
        node.hide(mechanism.environment, mechanism.start.arguments if mechanism.start else [])


def _running_folder(node: Node) -> str | None:
    if not node.main:
        return None
    directory = node.main.get("cwd")
    start = start_of(node.main.get("argv") or [])
    return releases.folder_of(start.script, directory, process.options(node)["ringrift_path"]) if start else directory


# --- probes ---------------------------------------------------------------------------------------------------------


def mechanisms(node: Node) -> list[StartMechanism]:
    """Everything that starts an orchestrator or sets its environment, and the running process."""
    shown = [_shown(item, _unit_settings(node, item)) for item in node.found.mechanisms]
    if node.main:
        place, command = f"pid {node.main['pid']}", shlex.join(node.arguments)
        start = start_of(node.arguments)
        start = start and start._replace(directory=node.main.get("cwd"))
        environment, user = process.shown_environment(node.environment), process.running(node)["user"]
        shown.append(_shown(Mechanism("process", place, None, None, command, environment, True, user, start), []))
    return shown


def _shown(item: Mechanism, unit_settings: list[list[str]]) -> StartMechanism:
    start = item.start
    return {
        "kind": item.kind,
        "location": item.location,
        "name": item.name,
        "line": item.line,
        "active": item.active,
        "interpreter": start.interpreter if start else None,
        "directory": start.directory if start else None,
        "user": item.user,
        "group": item.group,
        "unit_settings": unit_settings,
        "alone": item.alone,
        "command": secrets.data(item.command),
        "environment": secrets.without_secrets(item.environment),
        "arguments": secrets.arguments(start.arguments) if start else None,
    }


def _unit_settings(node: Node, mechanism: Mechanism) -> list[list[str]]:
    """The settings of a unit with all its drop-ins, which our unit takes over if it replaces one with another name."""
    unit = node.units.get(mechanism.name or "", {}) if mechanism.kind == "unit" else {}
    return unit_settings(item for path in _unit_files(unit) for item in parse_unit(node.files.text(path) or "", path))


def _unit_files(unit: t.Mapping[str, str]) -> list[str]:
    """The files of a unit and its drop-ins, in the order in which systemd reads them."""
    return [path for path in (unit.get("FragmentPath", ""), *unit.get("DropInPaths", "").split()) if path]


def rivals(node: Node) -> list[Rival]:
    """Everything else that restarts or kills orchestrators. Managers of the training pipeline are never `active`."""
    from .._starts import rivals as rival_managers

    found = [(item, False) for item in rival_managers.detect(node.files, node.service, node.procfs)]
    found += [(item, True) for item in rival_managers.paused(node.files.real(rival_managers.RECORDS))]
    return [
        {
            "kind": item["kind"],
            "name": secrets.data(item["name"]),
            "location": secrets.data(item["location"]),
            "line": item["line"],
            "active": item["active"],
            "held": held,
            "replaced": item["replaced"],
        }
        for item, held in found
    ]


def coordinator_environment(node: Node) -> list[CoordinatorSetting]:
    """Each place that sets the coordinator switch, and whether it counts at the next start."""
    entries = list(node.found.coordinator)
    if node.main and COORDINATOR in node.environment:
        place = f"environment of pid {node.main['pid']}"
        entries.append(CoordinatorEntry(place, None, node.environment[COORDINATOR], "process", True))
    return coordinator_settings(entries)


def service(node: Node) -> Service:
    """The state of the service, with its last log lines if the node is silent or keeps restarting."""
    silent = node.observation["health"] is None
    if node.systemd:
        return _unit(node, silent)
    program = next((item for item in node.found.programs if item["name"] == node.service), None)
    running = _supervisord_process(node, program)
    if program or running:
        found = services.from_supervisord(node.service, program, running, _starts_with_host(node))
        log_file = services.log_file_of_program(program, running)
        configuration = str(program["configuration"]) if program and program["controlled"] else ""
        daemon = procfs.process(node.supervisords.get(configuration, 0), node.procfs)
        # Root runs this command, so it must not come from a user's supervisord.
        if daemon and daemon.uid == 0:
            found["control"] = services.supervisorctl(daemon.argv or [], configuration)
        kept = procfs.process(found["pid"] or 0, node.procfs)
        if program and kept and command.is_keeper(kept):
            found["keeps_jobs"] = keeper.is_newer(kept, [program["location"]], node.files.root or "/")
    elif node.files.is_file(on_start.PROGRAM):
        found, log_file = _kept_running(node), on_start.LOG
    else:
        found = services.no_service("supervisord" if node.supervisords else "none", node.service)
        log_file = _log_elsewhere(node)
    if silent:
        found["log_file"], found["log"] = log_file, _lines(node, log_file)
        # Why supervisord could not even start it.
        fault = (running or {}).get("spawnerr")
        found["log"] += [f"supervisord: {secrets.text(fault)}"] if fault else []
    return found


def _kept_running(node: Node) -> Service:
    """The state of what our on-start script keeps running in a container."""
    loops, kept = on_start.running(procfs_at=node.procfs)
    found = services.no_service("on_start", node.service)
    found["installed"], found["enabled"] = True, _starts_with_host(node)
    found["unit_path"], found["active"] = on_start.PROGRAM, bool(loops or kept)
    if kept:
        found["pid"], found["keeps_jobs"] = kept.pid, keeper.is_newer(kept, [on_start.PROGRAM], node.files.root or "/")
    return found


def _unit(node: Node, silent: bool) -> Service:
    unit = f"{node.service}.service"
    values = node.units.get(unit)
    if not values:
        return services.no_service("systemd", node.service)
    found = services.from_systemctl(node.service, values)
    operators = [node.files.text(path) or "" for path in _unit_files(values) if not path.endswith(f"/{DROP_IN}")]
    found["start_pre"] = before_start.harmless(operators, node.service)
    found["keeps_jobs"] = keeper.can_reload(values, node.files.root or "/") is True
    proved = values.get("Type", "").startswith("notify") and found["pid"] is not None and found["active"]
    if found["watchdog"] and found["notify"] and node.folder and not proved:
        # The unit expects notifications, but the software may not send them.
        python, path = software.interpreter(node), process.environment(node).get("PYTHONPATH")
        with contextlib.suppress(OSError):
            found["notify"] = releases.can_notify(node.files, node.folder, python, path)
    if found["installed"] and (silent or (found["restarts"] or 0) >= LOOP_RESTARTS):
        path = next((item.log_file for item in node.found.mechanisms if item.name == unit), None)
        found["log_file"], found["log"] = path, services.unit_log(unit, path, node.files)
    return found


def _supervisord_process(node: Node, program: t.Mapping[str, t.Any] | None) -> dict[str, t.Any] | None:
    asked = [path for path in node.supervisords if program is None or program["configuration"] == path]
    processes = (item for configuration in asked for item in supervisord_processes(node, configuration))
    return next((item for item in processes if item.get("name") == node.service), None)


def supervisord_processes(node: Node, configuration: str, timeout: float = 3.0) -> list[services.ProcessInfo]:
    """What the supervisord with this configuration reports about its programs. Empty if it has no socket."""
    socket = node.found.sockets.get(configuration)
    if not socket:
        return []
    path = node.files.real(socket["file"])
    return services.supervisord_processes(path, socket["username"], socket["password"], timeout)


def _starts_with_host(node: Node) -> bool:
    texts = (node.files.text(path, 65536) or "" for path in reader.ON_START_FILES if path != reader.OUR_ON_START)
    starts = ("supervisord" in text or "ringrift/on-start" in text for text in texts)
    return 1 in node.supervisords.values() or any(starts)


def _lines(node: Node, path: str | None) -> list[str]:
    return [secrets.text(line) for line in node.files.tail(path, services.LOG_LINES)] if path else []


def _log_elsewhere(node: Node) -> str | None:
    """The first log file that has content."""
    outputs = [item.log_file for item in node.found.mechanisms if item.log_file]
    outputs += [f"{node.path}/{name}" for name in _USUAL_LOGS if node.path]
    return next((path for path in outputs if node.files.tail(path, services.LOG_LINES)), None)


def locks(node: Node) -> list[Lock]:
    """The lock files, and whether they are stale."""
    from .._locks import observation

    return observation.judge_all(*lock_folders(node), node.parameters.get("lock_paths") or None, node.port)


def lock_folders(node: Node) -> tuple[str | None, str | None]:
    """The orchestrator's folders with locks: its own, and that of the logs. None if nobody knows where it is."""
    path = node.path or node.files.expand(str(node.parameters.get("path") or ""))
    if not path:
        return None, None
    return node.files.real(f"{path}/data/coordination"), node.files.real(f"{path}/logs")
