# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects watchdogs: other programs that start, restart or kill the orchestrator. Nothing is changed.

A watchdog can be a cron job, a command in a script that runs automatically, a unit or a process. Settings, findings and
stored records call it a *rival*. The node's own on-start script is not a watchdog, because `on_start_edit` edits it,
and neither is a unit that the managed unit replaces. Managers of the training pipeline are reported, but never touched.
"""

from __future__ import annotations

import base64
import contextlib
import json
import os
import re
import time
import typing as t

from .._node import command, formats, procfs
from .._node.changes import Change, ChangeKind
from .._node.files import Files, read
from .._node.run_names import run_name_at
from . import on_start_edit
from .command_actions import MANAGED_HEADER, Action, ActionKind, basename, find_actions, main_action
from .cron import parse_crontab
from .discovery import ON_START_FILES, UNIT_FOLDERS, cron_accepts, cron_tables, glob_all, script_reader
from .mechanisms import WatchdogKind
from .shell_parser import ShellCommand
from .systemd import exec_commands

DISABLED_MARKER = on_start_edit.DISABLED_MARKER
# Managers of the training pipeline are reported with this kind.
PIPELINE: t.Final = "pipeline"
KNOWN_UNITS = re.compile(
    r"(ringrift-(p2p-orchestrator|resilience|supervisor|keepalive|keepalive-vast)|master-loop-watchdog|unified-node-health)"
    r"\.(service|timer)\Z"
)
# Operators put their own units in these folders, so every unit there is read, whatever its name.
_OPERATOR_UNIT_FOLDERS = UNIT_FOLDERS[:2]
_RELEVANT_NAME = re.compile(r"p2p|ringrift|(master|ai)[_-]loop|node_resilience|keepalive|watchdog|8770", re.IGNORECASE)
_PROFILES = ("/root/.bashrc", "/root/.profile", "/root/.bash_profile", "/home/*/.bashrc", "/home/*/.profile")
_CRON_SCRIPTS = ("/etc/cron.hourly/*", "/etc/cron.daily/*", "/etc/cron.weekly/*", "/etc/cron.monthly/*")
_USER_UNITS = ("/root/.config/systemd/user/*.service", "/home/*/.config/systemd/user/*.service")
_MAX_FILE_SIZE = 1024 * 1024
# A forked shell needs at most this many seconds to exec its command.
_FORK_SECONDS = 0.05

# `pausing` keeps its records in this folder.
RECORDS_FOLDER = "/var/lib/ringrift-p2p/rivals"
# A record without a version has format 1 or 2. Only a record with suspended processes gets format 3, because an earlier
# release would remove it and leave the processes suspended.
FORMAT, FORMAT_WITHOUT_SUSPENSION = 3, 2
# Modules report these keys of a watchdog.
REPORTED_KEYS = ("kind", "name", "location", "line")


class _WatchdogDetails(t.TypedDict, total=False):
    """The details that `pausing` needs to disable a watchdog. Which keys are present depends on its kind."""

    # These are the lines as they are now, and as they would be when commented out.
    before: str
    after: str
    # This is the reason if the collection can't disable it.
    refusal: str | None
    pid: int
    argv: list[str] | None
    start_ticks: int
    unit: str | None
    # These are the processes of a unit, without orchestrators and jobs, as [PID, start ticks].
    processes: list[list[int]]


class Watchdog(_WatchdogDetails):
    """A detected watchdog, or a manager of the training pipeline."""

    kind: WatchdogKind
    name: str
    location: str
    line: int | None
    # This is true if it can interfere with the managed service. It is always false for the training pipeline.
    active: bool
    # This is true for a unit that the managed unit replaces.
    replaced: bool


class WatchdogRecord(t.TypedDict, total=False):
    """The JSON record from which `pausing` restores a watchdog. Which keys are present depends on its kind."""

    # This is the name of the record's file, and is not stored in it.
    key: str
    kind: WatchdogKind
    name: str
    location: str
    line: int | None
    time: float
    # These state whether the watchdog is only paused, and for which run.
    paused: bool
    run: str | None
    # This is the run that has disabled it permanently. Earlier releases did not record that.
    disabled_by: str
    # For lines in a file, these are the original and the disabled text, in base64.
    before: str
    after: str
    # For a unit, these state whether it was running, and what was at the path of its mask.
    running: bool
    link: str | None
    content_base64: str
    mode: int
    # These describe how a process was started. For a unit, `uid` and `gid` are the owner of its file.
    uid: int
    gid: int
    groups: list[int]
    cmdline_base64: str
    environ_base64: str
    executable: str | None
    cwd: str | None
    outputs: list[str | None]
    umask: int
    open_files: list[int] | None
    # These are the processes that got SIGSTOP, as [PID, start ticks], and the boot in which those numbers are valid.
    suspended: list[list[int]]
    boot_id: str | None
    # This is true if the timer of a service was active.
    timer: bool
    # This is true if it ran the orchestrator before the first repair. It is then only restored together with the
    # original files.
    original_startup: bool


def detect(files: Files, service: str = command.SERVICE_NAME, proc_root: str = "/proc") -> list[Watchdog]:
    """Return all watchdogs, with the details that `pausing` needs to disable them."""
    processes, running = _processes(service, proc_root), procfs.running_units(proc_root)
    units = _units(files, service, running) + _user_units(files, service, running)
    reported = {unit["name"] for unit in units if unit["active"] or unit["kind"] == PIPELINE}
    # A unit's processes are disabled together with the unit.
    others = [process for process in processes if process["unit"] not in reported]
    return _jobs(files, service) + _scripts(files, service) + units + others


def supervisors(watchdogs: t.Sequence[Watchdog], orchestrator: int, proc_root: str = "/proc") -> list[Watchdog]:
    """Return the watchdogs that run an orchestrator below them or in their unit, and the lines that start them."""
    process = procfs.process(orchestrator, proc_root)
    unit, ancestors = procfs.unit_of(process.cgroup) if process else None, set()
    while process and process.ppid not in ancestors:
        ancestors.add(process.ppid)
        process = procfs.process(process.ppid or 0, proc_root)
    running = [
        watchdog
        for watchdog in watchdogs
        if watchdog.get("pid", -1) in ancestors or (watchdog["kind"], watchdog["name"]) == ("unit", unit)
    ]
    names = {watchdog["name"] for watchdog in running}
    return running + [line for line in watchdogs if line["kind"] in ("cron", "file") and line["name"] in names]


def _new_watchdog(
    kind: WatchdogKind, name: str, location: str, line: int | None = None, active: bool = True
) -> Watchdog:
    return {"kind": kind, "name": name, "location": location, "line": line, "active": active, "replaced": False}


def read_text(files: Files, path: str) -> str | None:
    """Read a file as text that encodes back to the same bytes. Return None if it is missing or too large."""
    content = files.bytes(path, _MAX_FILE_SIZE + 1)
    return None if content is None or len(content) > _MAX_FILE_SIZE else content.decode("utf-8", "surrogateescape")


def _actions(
    files: Files, text: str, service: str, variables: t.Mapping[str, str] | None = None, home: str | None = None
) -> list[tuple[Action, ShellCommand]]:
    """Return what a script or command line does to orchestrators, except through the collection's own scripts."""
    environment = {**({"HOME": home} if home else {}), **(variables or {})}
    actions = find_actions(text, service, environment, home, script_reader(files))
    return [(action, shell_command) for action, shell_command in actions if action.kind != ActionKind.MANAGED_START]


# --- lines in files --------------------------------------------------------------------------------------------------


def _jobs(files: Files, service: str) -> list[Watchdog]:
    watchdogs: list[Watchdog] = []
    for path, with_user in cron_tables(files):
        text = read_text(files, path)
        if not text or MANAGED_HEADER in text[:400]:
            continue
        for job in parse_crontab(text, with_user):
            home = files.home_of(job["user"] or basename(path))
            job_actions = _actions(files, job["command"], service, job["environment"], home)
            action = main_action(action for action, _command in job_actions)
            if action and action.kind == ActionKind.PIPELINE:
                watchdogs.append(_new_watchdog(PIPELINE, action.name, path, job["line"], False))
            elif action:
                line = text.split("\n")[job["line"] - 1]
                watchdog = _new_watchdog("cron", action.name, path, job["line"])
                watchdogs.append({**watchdog, "before": line, "after": DISABLED_MARKER + line})
    return watchdogs


def _scripts(files: Files, service: str) -> list[Watchdog]:
    watchdogs = []
    start_scripts = dict.fromkeys(files.expand(path) for path in (*ON_START_FILES, "/root/.onstart.sh"))
    from_cron = glob_all(files, _CRON_SCRIPTS)
    cron_scripts = [path for path in from_cron if cron_accepts(basename(path)) and files.is_executable(path)]
    for path in dict.fromkeys([*start_scripts, *cron_scripts, *glob_all(files, _PROFILES)]):
        text = read_text(files, path)
        if not text or MANAGED_HEADER in text[:400]:
            continue
        to_disable: list[tuple[Action, ShellCommand]] = []
        for action, shell_command in _actions(files, text, service, {}, files.home):
            if action.kind == ActionKind.PIPELINE:
                watchdogs.append(_new_watchdog(PIPELINE, action.name, path, shell_command.line, False))
            elif action.kind == ActionKind.MANAGER or path not in start_scripts:
                # An on-start script is allowed to start an orchestrator, and to kill the previous one.
                to_disable.append((action, shell_command))
        watchdogs += _watchdogs_from_commands(to_disable, path, text)
    return watchdogs


def _watchdogs_from_commands(actions: t.Sequence[tuple[Action, ShellCommand]], path: str, text: str) -> list[Watchdog]:
    """Convert commands of a script to watchdogs. Commands on the same line become a single watchdog."""
    watchdogs: list[Watchdog] = []
    edits: list[on_start_edit.Edit] = []
    end = -1
    for action, shell_command in actions:
        edit = on_start_edit.replacement(shell_command, text, ":")
        if edit[0] >= end:
            edits = []
            line_start = text.rfind("\n", 0, edit[0]) + 1
            watchdogs.append({**_new_watchdog("file", action.name, path, shell_command.line), "refusal": None})
        edits.append(edit)
        line_end = text.find("\n", max(edit[1] for edit in edits))
        end = len(text) if line_end < 0 else line_end
        after = on_start_edit.apply_edits(text[:end], edits)[line_start:]
        reason = on_start_edit.refusal_reason(Action(ActionKind.MANAGER, action.name), shell_command, text)
        refusal = watchdogs[-1]["refusal"] or (reason and f"{reason}; remove it by hand")
        watchdogs[-1].update({"before": text[line_start:end], "after": after, "refusal": refusal})
    return watchdogs


# --- units -----------------------------------------------------------------------------------------------------------


def _units(files: Files, service: str, running: t.Container[str | None]) -> list[Watchdog]:
    watchdogs: list[Watchdog] = []
    seen = {f"{service}.service", f"{service}.timer"}
    for folder in UNIT_FOLDERS:
        for name in files.names(folder):
            if not name.endswith((".service", ".timer")) or name in seen:
                continue
            # Distributions ship hundreds of units, so only those whose name suggests an orchestrator are read.
            if folder not in _OPERATOR_UNIT_FOLDERS and not (_RELEVANT_NAME.search(name) or KNOWN_UNITS.match(name)):
                continue
            path = f"{folder}/{name}"
            text = files.text(path)
            # A masked unit hides units with the same name in later folders.
            if text is None and files.link(path) != "/dev/null":
                continue
            seen.add(name)
            action = _unit_action(files, name, text, service) if text else None
            if action is None:
                continue
            # A service may be started by its timer.
            timer = f"{name.rpartition('.')[0]}.timer"
            active = name in running or _is_enabled(files, name) or _is_enabled(files, timer)
            if action.kind == ActionKind.PIPELINE:
                watchdogs += [_new_watchdog(PIPELINE, name, path, None, False)] if active else []
            else:
                watchdogs.append(
                    {**_new_watchdog("unit", name, path, None, active), "replaced": action.kind == ActionKind.START}
                )
    return watchdogs


def _user_units(files: Files, service: str, running: t.Container[str | None]) -> list[Watchdog]:
    """Return the watchdogs among user units, which run while their user is logged in, or always with lingering."""
    watchdogs: list[Watchdog] = []
    for path in glob_all(files, _USER_UNITS):
        folder, _slash, name = path.rpartition("/")
        text = files.text(path)
        action = _unit_action(files, name, text, service) if text else None
        active = name in running or bool(files.glob(f"{folder}/*.wants/{name}"))
        if action and action.kind == ActionKind.PIPELINE:
            watchdogs += [_new_watchdog(PIPELINE, name, path, None, False)] if active else []
        elif action:
            refusal = f"as its user, run `systemctl --user disable --now {name}`"
            watchdogs.append({**_new_watchdog("unit", name, path, None, active), "refusal": refusal})
    return watchdogs


def _is_enabled(files: Files, name: str) -> bool:
    """Return whether a unit was enabled with `systemctl enable`."""
    patterns = (f"{folder}/*.{suffix}/{name}" for folder in _OPERATOR_UNIT_FOLDERS for suffix in ("wants", "requires"))
    return any(map(files.glob, patterns))


def _unit_action(files: Files, name: str, text: str, service: str) -> Action | None:
    """Return what a unit does to orchestrators, based on its name or else on its commands."""
    stem = name.rpartition(".")[0]
    if re.fullmatch(command.PIPELINE_SCRIPTS, stem):
        return Action(ActionKind.PIPELINE, name)
    drop_ins = [path for folder in UNIT_FOLDERS for path in files.glob(f"{folder}/{name}.d/*.conf")]
    actions: list[Action] = []
    for key, line in exec_commands([text, *(files.text(path) or "" for path in drop_ins)]):
        for action, _command in _actions(files, line.lstrip("-:+!|@"), service):
            # The managed unit can only replace a unit's main command.
            is_start = action.kind == ActionKind.START and key != "ExecStart"
            actions.append(Action(ActionKind.MANAGER, action.name) if is_start else action)
    if KNOWN_UNITS.match(name):
        # A known unit is a manager, unless it starts an orchestrator itself. In that case the managed unit replaces it.
        return Action(
            ActionKind.START if any(action.kind == ActionKind.START for action in actions) else ActionKind.MANAGER, name
        )
    return main_action(actions)


# --- processes -------------------------------------------------------------------------------------------------------


def _processes(service: str, proc_root: str) -> list[Watchdog]:
    ancestors, namespace = set(procfs.ancestry(proc_root)), procfs.pid_namespace(proc_root)
    watchdogs: list[Watchdog] = []
    parents = set()
    for pid in procfs.pids(proc_root):
        argv = procfs.arguments(pid, proc_root)
        # The command line is read first, because it rules out nearly all processes.
        if not argv or pid in ancestors or pid == 1 or not _RELEVANT_NAME.search(" ".join(argv)):
            continue
        process = procfs.process(pid, proc_root)
        if process is None or process.thread_of or process.exited or process.pid_namespace != namespace:
            continue
        unit = procfs.unit_of(process.cgroup)
        name = manager_name(process)
        # A suspended process can't interfere.
        if name is None or unit == f"{service}.service" or process.state == "T":
            continue
        if re.fullmatch(command.PIPELINE_SCRIPTS, name):
            watchdogs.append({**_new_watchdog(PIPELINE, name, script_location(process), None, False), "unit": unit})
        elif unit is None or not re.fullmatch(command.PIPELINE_SCRIPTS, unit.rpartition(".")[0]):
            watchdogs.append(from_process(process))
            parents.add(process.ppid)
    if parents.isdisjoint(watchdog.get("pid") for watchdog in watchdogs):
        return watchdogs
    # When a shell runs a command, its fork looks like a second shell for a moment. So check again after a delay.
    time.sleep(_FORK_SECONDS)
    return [watchdog for watchdog in watchdogs if "pid" not in watchdog or _is_unchanged(watchdog, proc_root)]


def _is_unchanged(watchdog: Watchdog, proc_root: str) -> bool:
    """Return whether a watchdog's process still exists and still has the same command line."""
    start_ticks, argv = procfs.start_ticks(watchdog["pid"], proc_root), procfs.arguments(watchdog["pid"], proc_root)
    return start_ticks == watchdog["start_ticks"] and argv == watchdog["argv"]


def from_process(process: procfs.Process) -> Watchdog:
    """Describe a running process as a watchdog."""
    name = manager_name(process) or command.program_name(process.argv, process.executable)
    return {
        **_new_watchdog("process", name, script_location(process)),
        "pid": process.pid,
        "argv": process.argv,
        "start_ticks": process.start_ticks,
        "unit": procfs.unit_of(process.cgroup),
    }


def describe(watchdog: Watchdog | WatchdogRecord) -> str:
    """Describe a watchdog and where it is defined, for a message."""
    line = f":{watchdog['line']}" if watchdog.get("line") else ""
    return f"{watchdog['kind']} {watchdog['name']} ({watchdog['location']}{line})"


def describe_change(action: str, watchdog: Watchdog | WatchdogRecord) -> Change:
    """Return the entry of `done` for an action on a watchdog, such as `paused`."""
    kinds: dict[str, ChangeKind] = {
        "paused": "watchdog_paused",
        "resumed": "watchdog_resumed",
        "disabled": "watchdog_disabled",
        "replaced": "supervisor_replaced",
    }
    return Change(f"{action} {describe(watchdog)}", kinds.get(action, "other"), describe(watchdog))


def manager_name(process: procfs.Process) -> str | None:
    """Return the script name of a manager, or a description of a shell's keepalive loop. None for other processes."""
    if command.kind_of_process(process) == command.MANAGER:
        script = command.script_of(process.argv, process.executable)[1]
        return basename(script or (process.argv or [""])[0])
    kept_alive = keepalive_loop(process.argv or [])
    return f"loop around {kept_alive}" if kept_alive else None


def keepalive_loop(argv: t.Sequence[str]) -> str | None:
    """Return the program that a loop in `sh -c` keeps alive, or None if there is no such loop."""
    interpreter, script = command.script_of(argv)
    is_loop = len(argv) > 2 and "sleep" in argv[-1] and re.search(r"\b(while|until|for)\b", argv[-1])
    if interpreter != "shell" or script is not None or not is_loop:
        return None
    action = main_action(action for action, _command in find_actions(argv[-1]))
    return action.name if action and action.kind != ActionKind.PIPELINE else None


def script_location(process: procfs.Process) -> str:
    """Return the path of a process's script, or its PID if it runs no script."""
    script = command.script_of(process.argv, process.executable)[1]
    return f"pid {process.pid}" if script is None else os.path.join(process.cwd or "/", script)


# --- records ---------------------------------------------------------------------------------------------------------


def paused_watchdogs(records: str = RECORDS_FOLDER) -> list[Watchdog]:
    """Return the watchdogs that are paused for a run. Records that can't be read are skipped."""
    watchdogs: list[Watchdog] = []
    for path in record_paths(records):
        with contextlib.suppress(OSError, ValueError, TypeError, KeyError):
            record = read_record(path)
            if record["paused"]:
                watchdogs.append(
                    _new_watchdog(record["kind"], record["name"], record["location"], record["line"], False)
                )
    return watchdogs


def disabled_records(records: str = RECORDS_FOLDER) -> list[WatchdogRecord]:
    """Return the records of the watchdogs that are disabled permanently. Records that can't be read are skipped."""
    disabled = []
    for path in record_paths(records):
        with contextlib.suppress(OSError, ValueError, TypeError, KeyError):
            record = read_record(path)
            if not record.get("paused") and {"kind", "name", "location"} <= record.keys():
                disabled.append(record)
    return disabled


def disabling_run(record: WatchdogRecord) -> str:
    """Return the run that has disabled a watchdog. If it is not recorded, the time stands for it."""
    return record.get("disabled_by") or run_name_at(record.get("time", 0.0))


def read_record(path: str) -> WatchdogRecord:
    """Read a record, and convert the keys that the first release named differently. Raises OSError and ValueError."""
    record: dict[str, t.Any] = json.loads(read(path))
    if not isinstance(record, dict):
        raise ValueError("the file does not contain a JSON object")
    formats.check_version(record, FORMAT)
    if "held" in record:
        record.setdefault("paused", record["held"])
    if "text_base64" in record:
        line = base64.b64decode(record["text_base64"])
        record["before"] = record["text_base64"]
        record["after"] = base64.b64encode(DISABLED_MARKER.encode("ascii") + line).decode("ascii")
    if "arguments_base64" in record:
        record.update(cmdline_base64=record["arguments_base64"], environ_base64=record["environment_base64"])
    return t.cast(WatchdogRecord, record)


def record_paths(records: str) -> list[str]:
    """List the paths of all records."""
    return [f"{records}/{name}" for name in Files().names(records) if name.endswith(".json")]


# --- selection -------------------------------------------------------------------------------------------------------


def select_to_pause(watchdogs: t.Iterable[Watchdog], excluded_paths: t.Collection[str] = ()) -> list[Watchdog]:
    """Select the watchdogs to pause while a run works on the node.

    Units that the managed unit replaces are excluded, and so are the files in `excluded_paths`, which the caller is
    about to replace itself.
    """
    return [
        watchdog
        for watchdog in watchdogs
        if watchdog["active"]
        and not watchdog["replaced"]
        and watchdog["location"] not in excluded_paths
        and not (watchdog["kind"] == "unit" and f"/etc/systemd/system/{watchdog['name']}" in excluded_paths)
    ]
