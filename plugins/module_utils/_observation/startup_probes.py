# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes what starts and stops the orchestrator: start mechanisms, the service, watchdogs, the coordinator variable."""

from __future__ import annotations

import contextlib
import itertools
import shlex
import typing as t

from .._generation.managed_files import COMMAND_FILE, DROP_IN
from .._node import command, procfs, secrets
from .._release import installed as releases
from .._release.layout import BASE_PYTHON, ENVIRONMENT
from .._ringrift.launch import COORDINATOR_VARIABLE
from .._ringrift.layout import USUAL_LOGS
from .._service import keeper, on_start, survival
from .._service import service_status as services
from .._starts import discovery, invocation, processes, systemctl, unit_commands
from .._starts.command_actions import parse_start_command
from .._starts.mechanisms import CoordinatorEntry, Mechanism, coordinator_settings, primary_mechanism
from .._starts.systemd import parse_unit, unit_settings
from . import orchestrator_log, port_owner, process, software
from .observed_node import ObservedNode

if t.TYPE_CHECKING:
    from .._starts.supervisord import ConfiguredProgram
    from .schema import CoordinatorSetting, DisabledWatchdog, LockReport, ReportedWatchdog, Service, StartMechanism

# After this many restarts, the log is read even if the orchestrator responds.
CRASH_LOOP_RESTARTS = 3
SYSTEMD_TIMEOUT = systemctl.SHOW_TIMEOUT + 1


def ignore_deployed_process(node: ObservedNode) -> None:
    """Disregard an orchestrator that does not listen, on a node that a run has installed but not set up yet.

    The leader's auto-deployer starts one as soon as it finds the code. It lacks the token, and is no model for the
    node's command. The node's first start replaces it.
    """
    path = node.main and releases.locate(node.files, node.parameters.get("path"), [_running_folder(node)])
    is_installed = path and node.files.exists(f"{path}/{ENVIRONMENT}/{BASE_PYTHON}")
    if is_installed and not (node.files.exists(COMMAND_FILE) or port_owner.listeners(node)):
        node.processes = [scanned for scanned in node.processes if scanned["kind"] != command.ORCHESTRATOR]
        node.main, node.arguments, node.environment = None, [], {}


def read_startup(node: ObservedNode) -> None:
    """Discover everything that starts an orchestrator, and derive the orchestrator's path from it."""
    units: dict[str, systemctl.UnitProperties] = {}
    if node.systemd:
        names = discovery.unit_names(node.files, node.service)
        units = node.run_with_timeout("service", lambda: systemctl.systemd_units(names), {}, SYSTEMD_TIMEOUT)
    running_folder = _running_folder(node)
    configured_path = node.parameters.get("path")
    startup = discovery.discover(
        node.files, node.service, node.cron_runs, units if node.systemd else None, node.supervisords
    )
    primary = primary_mechanism(startup.mechanisms, node.service)
    folder = None
    if primary and primary.start:
        ringrift_path = invocation.parse_options(primary.start.arguments)["ringrift_path"]
        folder = releases.folder_of(primary.start.script, primary.start.directory, ringrift_path)
    node.path = releases.locate(node.files, configured_path, [running_folder, folder])
    discovery.add_environment_files(node.files, startup, node.path)
    if primary and primary.kind == "supervisord" and primary.active:
        # The image's own supervisord program is the service, whatever its name is.
        node.service = primary.name or node.service
        for scanned in node.processes:
            scanned["service"] = scanned["service"] or scanned["program"] == node.service
    if node.path:
        # The next start of the managed service takes precedence over a process that something else has started.
        is_managed_service = primary and primary.name in (node.service, f"{node.service}.service")
        node.folder = releases.active_folder(
            node.files, node.path, [folder if is_managed_service else None, running_folder, folder]
        )
    node.startup, node.units = startup, units
    if primary and primary.start:
        # The managed variables are read last, so they override those of the original startup configuration.
        has_drop_in = f"/{DROP_IN}" in units.get(primary.name or "", {}).get("DropInPaths", "")
        added = software.managed_variables(node) if has_drop_in else {}
        node.start = primary.start._replace(environment={**primary.environment, **added})
        node.next_start = {
            "kind": primary.kind,
            "location": primary.location,
            "name": primary.name,
            # Units without `User=` and supervisord programs run as root. Cron jobs always have a user.
            "user": primary.user or "root",
            "directory": primary.start.directory,
            "ringrift_path": ringrift_path,
        }
    elif systemctl.runs_or_starts(unit := units.get(f"{node.service}.service", {})):
        # The unit starts a supervisor, so the orchestrator's command is unknown while none is running. Its user is the
        # unit's.
        node.next_start["user"] = unit.get("User") or "root"
    if startup.errors:
        node.errors["start_mechanisms"] = "; ".join(startup.errors)
    for mechanism in startup.mechanisms:
        node.register_secrets(mechanism.environment, mechanism.start.arguments if mechanism.start else [])


def _running_folder(node: ObservedNode) -> str | None:
    if not node.main:
        return None
    directory = node.main.get("cwd")
    start = parse_start_command(node.main.get("argv") or [])
    return releases.folder_of(start.script, directory, process.options(node)["ringrift_path"]) if start else directory


# --- probes ---------------------------------------------------------------------------------------------------------


def mechanisms(node: ObservedNode) -> list[StartMechanism]:
    """Report everything that starts an orchestrator or sets its environment, and the running process."""
    entries = [_report_mechanism(mechanism, _unit_settings(node, mechanism)) for mechanism in node.startup.mechanisms]
    if node.main:
        location, command = f"pid {node.main['pid']}", shlex.join(node.arguments)
        start = parse_start_command(node.arguments)
        start = start and start._replace(directory=node.main.get("cwd"))
        environment, user = process.reported_environment(node.environment), process.running(node)["user"]
        entries.append(
            _report_mechanism(Mechanism("process", location, None, None, command, environment, True, user, start), [])
        )
    return entries


def _report_mechanism(mechanism: Mechanism, unit_settings: list[list[str]]) -> StartMechanism:
    start = mechanism.start
    return {
        "kind": mechanism.kind,
        "location": mechanism.location,
        "name": mechanism.name,
        "line": mechanism.line,
        "active": mechanism.active,
        "interpreter": start.interpreter if start else None,
        "directory": start.directory if start else None,
        "user": mechanism.user,
        "group": mechanism.group,
        "unit_settings": unit_settings,
        "alone": mechanism.alone,
        "command": secrets.mask_data(mechanism.command),
        "environment": secrets.mask_secret_variables(mechanism.environment),
        "arguments": secrets.mask_arguments(start.arguments) if start else None,
    }


def _unit_settings(node: ObservedNode, mechanism: Mechanism) -> list[list[str]]:
    """Return the settings of a unit and its drop-ins. The managed unit inherits them if it replaces that unit."""
    unit = node.units.get(mechanism.name or "", {}) if mechanism.kind == "unit" else {}
    directives = []
    for path in _unit_files(unit):
        directives += parse_unit(node.files.text(path) or "", path)
    return unit_settings(directives)


def _unit_files(unit: systemctl.UnitProperties) -> list[str]:
    """Return the files of a unit and its drop-ins, in the order in which systemd reads them."""
    return [path for path in (unit.get("FragmentPath", ""), *unit.get("DropInPaths", "").split()) if path]


def detected_watchdogs(node: ObservedNode) -> list[ReportedWatchdog]:
    """Report all other programs that restart or kill orchestrators. The training pipeline is never `active`."""
    from .._starts import watchdog_detection

    detected = watchdog_detection.detect(node.files, node.service, node.procfs)
    supervisors = watchdog_detection.supervisors(detected, node.main["pid"], node.procfs) if node.main else []
    watchdogs = [(watchdog, False) for watchdog in detected]
    watchdogs += [
        (watchdog, True)
        for watchdog in watchdog_detection.paused_watchdogs(node.files.real(watchdog_detection.RECORDS_FOLDER))
    ]
    return [
        {
            "kind": watchdog["kind"],
            "name": secrets.mask_data(watchdog["name"]),
            "location": secrets.mask_data(watchdog["location"]),
            "line": watchdog["line"],
            "active": watchdog["active"],
            "held": is_paused,
            "supervises": watchdog in supervisors,
            "replaced": watchdog["replaced"],
        }
        for watchdog, is_paused in watchdogs
    ]


def disabled_watchdogs(node: ObservedNode) -> list[DisabledWatchdog]:
    """Report the watchdogs that runs have disabled."""
    from .._starts import watchdog_detection

    return [
        {
            "description": secrets.mask_data(watchdog_detection.describe(record)),
            "run": watchdog_detection.disabling_run(record),
            "original_startup": bool(record.get("original_startup")),
        }
        for record in watchdog_detection.disabled_records(node.files.real(watchdog_detection.RECORDS_FOLDER))
    ]


def coordinator_environment(node: ObservedNode) -> list[CoordinatorSetting]:
    """Report each line that sets the coordinator variable, and whether it applies at the next start."""
    entries = list(node.startup.coordinator)
    if node.main and COORDINATOR_VARIABLE in node.environment:
        location = f"environment of pid {node.main['pid']}"
        entries.append(CoordinatorEntry(location, None, node.environment[COORDINATOR_VARIABLE], "process", True))
    return coordinator_settings(entries)


def service(node: ObservedNode) -> Service:
    """Report the state of the service, with its last log lines if it does not respond or keeps restarting."""
    unresponsive = node.observation["health"] is None
    if node.systemd:
        return _systemd_service(node, unresponsive)
    program = next((candidate for candidate in node.startup.programs if candidate["name"] == node.service), None)
    running = _supervisord_process(node, program)
    if program or running:
        state = services.from_supervisord(node.service, program, running, _starts_with_host(node))
        log_file = services.log_file_of_program(program, running)
        configuration = str(program["configuration"]) if program and program["controlled"] else ""
        daemon = procfs.process(node.supervisords.get(configuration, 0), node.procfs)
        # Root runs this command, so it must not come from a supervisord that a user controls.
        if daemon and daemon.uid == 0:
            state["control"] = services.supervisorctl(daemon.argv or [], configuration)
        if program:
            _add_keeper(node, state, keeper.of_program(state["pid"], program["configuration"], node.files.root or "/"))
    elif node.files.is_file(on_start.PROGRAM):
        state, log_file = _on_start_service(node), on_start.LOG
    else:
        state = services.unknown_service("supervisord" if node.supervisords else "none", node.service)
        log_file = _first_log_with_content(node)
    state["log_file"] = log_file
    if unresponsive:
        state["log"] = _last_log_lines(node, log_file)
        # This is the reason if supervisord could not even start the program.
        spawn_error = (running or {}).get("spawnerr")
        state["log"] += [f"supervisord: {secrets.mask_text(spawn_error)}"] if spawn_error else []
    return state


def _on_start_service(node: ObservedNode) -> Service:
    """Return the state of the service that the managed on-start script keeps running in a container."""
    loops, keeper_process = on_start.running(proc_root=node.procfs)
    state = services.unknown_service("on_start", node.service)
    state["installed"], state["enabled"] = True, _starts_with_host(node)
    state["unit_path"], state["active"] = on_start.PROGRAM, bool(loops or keeper_process)
    if keeper_process:
        state["pid"] = keeper_process.pid
        _add_keeper(node, state, keeper.of_service(keeper_process.pid, [on_start.PROGRAM], node.files.root or "/"))
    return state


def _add_keeper(node: ObservedNode, state: Service, keeper_state: survival.KeeperState | None) -> None:
    """Add the service's keeper, and whether it would keep jobs alive during a restart with the current files."""
    if keeper_state is None:
        return
    namespace = procfs.pid_namespace(node.procfs)
    roots = [family[0] for family in processes.families(node.processes)]
    own_roots = [root for root in roots if root["pid_namespace"] in (None, namespace)]
    keepers = [keeper.keeper_pid_of(root["ppid"], node.procfs) for root in own_roots]
    state["keeper"] = keeper_state
    state["under_keeper"] = survival.runs_all(state["pid"], keepers)
    state["keeps_jobs"] = state["under_keeper"] and survival.can_stay(keeper_state, {})


def _systemd_service(node: ObservedNode, unresponsive: bool) -> Service:
    unit = f"{node.service}.service"
    properties = node.units.get(unit)
    if not properties:
        return services.unknown_service("systemd", node.service)
    state = services.from_systemctl(node.service, properties)
    operator_texts = [
        node.files.text(path) or "" for path in _unit_files(properties) if not path.endswith(f"/{DROP_IN}")
    ]
    state["start_pre"] = unit_commands.harmless_commands(operator_texts, node.service, read=node.files.text)
    state["stop_commands"] = unit_commands.filtered_stop_commands(operator_texts, node.service, node.files.text)
    all_texts = [node.files.text(path) or "" for path in _unit_files(properties)]
    state["has_harmful_stop"] = bool(unit_commands.filtered_stop_commands(all_texts, node.service, node.files.text))
    state["ignored_start"] = _ignored_start(node, _unit_files(properties))
    _add_keeper(node, state, keeper.of_unit(properties, node.files.root or "/"))
    has_notified = properties.get("Type", "").startswith("notify") and state["pid"] is not None and state["active"]
    if state["watchdog"] and state["notify"] and node.folder and not has_notified:
        # The unit expects notifications, but the software may not send them.
        python, path = software.interpreter(node), process.environment(node).get("PYTHONPATH")
        with contextlib.suppress(OSError):
            state["notify"] = releases.can_notify(node.files, node.folder, python, path, software.import_paths(node))
    configured = (mechanism.log_file for mechanism in node.startup.mechanisms if mechanism.name == unit)
    path = state["log_file"] = next(iter(orchestrator_log.open_files(node)), None) or next(configured, None)
    if state["installed"] and (unresponsive or (state["restarts"] or 0) >= CRASH_LOOP_RESTARTS):
        state["log"] = services.unit_log(unit, path, node.files)
    return state


def _ignored_start(node: ObservedNode, paths: t.Sequence[str]) -> str | None:
    """Return the file whose `ExecStart=` was changed after the command had been saved, and now differs from it."""
    own_paths = list(itertools.takewhile(lambda path: not path.endswith(f"/{DROP_IN}"), paths))
    directives = [directive for path in own_paths for directive in parse_unit(node.files.text(path) or "", path)]
    starts = [directive for directive in directives if directive.key == "ExecStart"]
    saved = node.files.text(COMMAND_FILE)
    if len(own_paths) == len(paths) or not starts or not saved:
        return None
    start = starts.pop()
    edited_at, saved_at = (node.files.describe(path)["modified"] or 0.0 for path in (start.location, COMMAND_FILE))
    if edited_at <= saved_at:
        return None
    # Imported here, because few units are edited.
    from .._generation.original_command import variables_of_unit
    from . import edited_start

    variables = variables_of_unit(node.units.get(f"{node.service}.service", {}))
    start_script, replaced = node.files.text("/etc/ringrift/start") or "", [earlier.value for earlier in starts]
    return start.location if edited_start.differs(start.value, saved, start_script, variables, replaced) else None


def _supervisord_process(node: ObservedNode, program: ConfiguredProgram | None) -> services.ProcessInfo | None:
    configurations = [path for path in node.supervisords if program is None or program["configuration"] == path]
    for configuration in configurations:
        for process_info in supervisord_processes(node, configuration):
            if process_info.get("name") == node.service:
                return process_info
    return None


def supervisord_processes(node: ObservedNode, configuration: str, timeout: float = 3.0) -> list[services.ProcessInfo]:
    """Query the supervisord with this configuration about its programs. The result is empty if it has no socket."""
    socket = node.startup.sockets.get(configuration)
    if not socket:
        return []
    path = node.files.real(socket["file"])
    return services.supervisord_processes(path, socket["username"], socket["password"], timeout)


def _starts_with_host(node: ObservedNode) -> bool:
    texts = (
        node.files.text(path, 65536) or "" for path in discovery.ON_START_FILES if path != discovery.MANAGED_ON_START
    )
    starts = ("supervisord" in text or "ringrift/on-start" in text for text in texts)
    return 1 in node.supervisords.values() or any(starts)


def _last_log_lines(node: ObservedNode, path: str | None) -> list[str]:
    return [secrets.mask_text(line) for line in node.files.tail(path, services.LOG_LINES)] if path else []


def _first_log_with_content(node: ObservedNode) -> str | None:
    """Return the first known log file that is not empty."""
    outputs = [mechanism.log_file for mechanism in node.startup.mechanisms if mechanism.log_file]
    outputs += [f"{node.path}/{name}" for name in USUAL_LOGS if node.path]
    return next((path for path in outputs if node.files.tail(path, services.LOG_LINES)), None)


def locks(node: ObservedNode) -> list[LockReport]:
    """Report the lock files, and whether they are stale."""
    from .._locks import scanner

    return scanner.evaluate_all(*lock_folders(node), node.parameters.get("lock_paths") or None, node.port)


def lock_folders(node: ObservedNode) -> tuple[str | None, str | None]:
    """Return the orchestrator's coordination folder and log folder, or `(None, None)` if its path is unknown."""
    path = node.path or node.files.expand(str(node.parameters.get("path") or ""))
    if not path:
        return None, None
    return node.files.real(f"{path}/data/coordination"), node.files.real(f"{path}/logs")
