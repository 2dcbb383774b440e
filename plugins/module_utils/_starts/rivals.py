# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds other programs that start, restart or kill the orchestrator. Changes nothing.

Rivals are cron jobs, commands in scripts that run by themselves, units and processes. Not rivals are the node's own
on-start script, which `on_start` edits, and units that ours replaces. Managers of the training pipeline are reported,
but never touched.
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
from .._node.files import Files, read
from . import on_start
from .actions import MANAGER, OUR_HEADER, OURS, PIPELINE, START, Action, basename, find_actions, main_action
from .cron import parse_crontab
from .reader import ON_START_FILES, UNIT_FOLDERS, cron_accepts, cron_tables, matching, script_reader
from .script import Command
from .systemd import commands

MARKER = on_start.MARKER
UNITS = re.compile(
    r"(ringrift-(p2p-orchestrator|resilience|supervisor|keepalive|keepalive-vast)|master-loop-watchdog|unified-node-health)"
    r"\.(service|timer)\Z"
)
# Operators put their units here, so units of any name are read.
_OPERATORS_FOLDERS = UNIT_FOLDERS[:2]
_MENTION = re.compile(r"p2p|ringrift|(master|ai)[_-]loop|node_resilience|keepalive|watchdog|8770", re.IGNORECASE)
_PROFILES = ("/root/.bashrc", "/root/.profile", "/root/.bash_profile", "/home/*/.bashrc", "/home/*/.profile")
_CRON_SCRIPTS = ("/etc/cron.hourly/*", "/etc/cron.daily/*", "/etc/cron.weekly/*", "/etc/cron.monthly/*")
_USERS_UNITS = ("/root/.config/systemd/user/*.service", "/home/*/.config/systemd/user/*.service")
_LIMIT = 1024 * 1024
# Seconds that a shell's fork needs at most to become the command that it runs.
_FORK_SECONDS = 0.05

# Where `pausing` keeps its records.
RECORDS = "/var/lib/ringrift-p2p/rivals"
# Records without a number have format 1 or 2. Only a record with suspended processes gets format 3: an earlier release
# would remove it and leave the processes suspended.
FORMAT, FORMAT_WITHOUT_SUSPENSION = 3, 2
# The keys of a rival that modules report.
SHOWN = ("kind", "name", "location", "line")


class _Details(t.TypedDict, total=False):
    """What `pausing` needs to disable a rival, depending on its kind."""

    # The lines now, and commented out.
    before: str
    after: str
    # Why it can't be disabled here.
    refusal: str | None
    pid: int
    argv: list[str] | None
    start_ticks: int
    unit: str | None
    # The processes of a unit, without orchestrators and jobs, as [PID, start ticks].
    processes: list[list[int]]


class Rival(_Details):
    # cron, file, unit, process or pipeline
    kind: str
    name: str
    location: str
    line: int | None
    # Whether it acts against our service. Always false for managers of the training pipeline.
    active: bool
    # Our unit takes the place of this one.
    replaced: bool


class Record(t.TypedDict, total=False):
    """What `pausing` needs to restore a rival, depending on its kind. Stored as JSON."""

    # The name of the file. It is not stored.
    key: str
    kind: str
    name: str
    location: str
    line: int | None
    time: float
    # Whether it is only paused, and for which run.
    paused: bool
    run: str | None
    # Lines of files, in Base64.
    before: str
    after: str
    # Units: whether it ran, and what was in the place of the mask.
    running: bool
    link: str | None
    content_base64: str
    mode: int
    # Processes, and the owner of a unit's file.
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
    # The processes that got SIGSTOP, as [PID, start ticks], and the boot in which these numbers are valid.
    suspended: list[list[int]]
    boot_id: str | None
    # Whether the timer of a service was active.
    timer: bool
    # Whether it ran the orchestrator before the first repair. Then it only returns together with the original files.
    original_startup: bool


def detect(files: Files, service: str = command.SERVICE, procfs_at: str = "/proc") -> list[Rival]:
    """All rivals, with what `pausing` needs to disable them."""
    processes, running = _processes(service, procfs_at), procfs.units(procfs_at)
    units = _units(files, service, running) + _users_units(files, service, running)
    reported = {unit["name"] for unit in units if unit["active"] or unit["kind"] == PIPELINE}
    # A unit's processes are disabled with the unit.
    others = [process for process in processes if process["unit"] not in reported]
    return _jobs(files, service) + _scripts(files, service) + units + others


def _rival(kind: str, name: str, location: str, line: int | None = None, active: bool = True) -> Rival:
    return {"kind": kind, "name": name, "location": location, "line": line, "active": active, "replaced": False}


def read_text(files: Files, path: str) -> str | None:
    """A file's text, which can be encoded to the same bytes again. None if the file is missing or too large."""
    content = files.bytes(path, _LIMIT + 1)
    return None if content is None or len(content) > _LIMIT else content.decode("utf-8", "surrogateescape")


def _actions(
    files: Files, text: str, service: str, variables: t.Mapping[str, str] | None = None, home: str | None = None
) -> list[tuple[Action, Command]]:
    """What a script or command line does to orchestrators, except through scripts of ours."""
    environment = {**({"HOME": home} if home else {}), **(variables or {})}
    found = find_actions(text, service, environment, home, script_reader(files))
    return [(action, item) for action, item in found if action.kind != OURS]


# --- lines of files --------------------------------------------------------------------------------------------------


def _jobs(files: Files, service: str) -> list[Rival]:
    found: list[Rival] = []
    for path, with_user in cron_tables(files):
        text = read_text(files, path)
        if not text or OUR_HEADER in text[:400]:
            continue
        for job in parse_crontab(text, with_user):
            home = files.home_of(job["user"] or basename(path))
            found_here = _actions(files, job["command"], service, job["environment"], home)
            action = main_action(action for action, _command in found_here)
            if action and action.kind == PIPELINE:
                found.append(_rival(PIPELINE, action.name, path, job["line"], False))
            elif action:
                line = text.split("\n")[job["line"] - 1]
                rival = _rival("cron", action.name, path, job["line"])
                found.append({**rival, "before": line, "after": MARKER + line})
    return found


def _scripts(files: Files, service: str) -> list[Rival]:
    found = []
    start_scripts = dict.fromkeys(files.expand(path) for path in (*ON_START_FILES, "/root/.onstart.sh"))
    from_cron = matching(files, _CRON_SCRIPTS)
    others = [path for path in from_cron if cron_accepts(basename(path)) and files.is_executable(path)]
    for path in dict.fromkeys([*start_scripts, *others, *matching(files, _PROFILES)]):
        text = read_text(files, path)
        if not text or OUR_HEADER in text[:400]:
            continue
        edited: list[tuple[Action, Command]] = []
        for action, item in _actions(files, text, service, {}, files.home):
            if action.kind == PIPELINE:
                found.append(_rival(PIPELINE, action.name, path, item.line, False))
            elif action.kind == MANAGER or path not in start_scripts:
                # An on-start script may start an orchestrator, and end the one before.
                edited.append((action, item))
        found += _commands(edited, path, text)
    return found


def _commands(actions: t.Sequence[tuple[Action, Command]], path: str, text: str) -> list[Rival]:
    """The rivals among the commands of a script. Commands on the same line are one rival."""
    found: list[Rival] = []
    edits: list[on_start.Edit] = []
    end = -1
    for action, item in actions:
        edit = on_start.replacement(item, text, ":")
        if edit[0] >= end:
            edits = []
            line_start = text.rfind("\n", 0, edit[0]) + 1
            found.append({**_rival("file", action.name, path, item.line), "refusal": None})
        edits.append(edit)
        line_end = text.find("\n", max(edit[1] for edit in edits))
        end = len(text) if line_end < 0 else line_end
        after = on_start.apply_edits(text[:end], edits)[line_start:]
        reason = on_start.refusal_reason(Action(MANAGER, action.name), item, text)
        refusal = found[-1]["refusal"] or (reason and f"{reason}; remove it by hand")
        found[-1].update({"before": text[line_start:end], "after": after, "refusal": refusal})
    return found


# --- units -----------------------------------------------------------------------------------------------------------


def _units(files: Files, service: str, running: t.Container[str | None]) -> list[Rival]:
    found: list[Rival] = []
    seen = {f"{service}.service", f"{service}.timer"}
    for folder in UNIT_FOLDERS:
        for name in files.names(folder):
            if not name.endswith((".service", ".timer")) or name in seen:
                continue
            # Distributions ship hundreds of units. Only read those that are named like an orchestrator's.
            if folder not in _OPERATORS_FOLDERS and not (_MENTION.search(name) or UNITS.match(name)):
                continue
            path = f"{folder}/{name}"
            text = files.text(path)
            # A masked unit hides those of its name in later folders.
            if text is None and files.link(path) != "/dev/null":
                continue
            seen.add(name)
            action = _unit_action(files, name, text, service) if text else None
            if action is None:
                continue
            # A service may be started by its timer.
            timer = f"{name.rpartition('.')[0]}.timer"
            active = name in running or _enabled(files, name) or _enabled(files, timer)
            if action.kind == PIPELINE:
                found += [_rival(PIPELINE, name, path, None, False)] if active else []
            else:
                found.append({**_rival("unit", name, path, None, active), "replaced": action.kind == START})
    return found


def _users_units(files: Files, service: str, running: t.Container[str | None]) -> list[Rival]:
    """The units of users' own systemds, which run while their user is logged in, or always if that is switched on."""
    found: list[Rival] = []
    for path in matching(files, _USERS_UNITS):
        folder, _slash, name = path.rpartition("/")
        text = files.text(path)
        action = _unit_action(files, name, text, service) if text else None
        active = name in running or bool(files.glob(f"{folder}/*.wants/{name}"))
        if action and action.kind == PIPELINE:
            found += [_rival(PIPELINE, name, path, None, False)] if active else []
        elif action:
            refusal = f"as its user, run `systemctl --user disable --now {name}`"
            found.append({**_rival("unit", name, path, None, active), "refusal": refusal})
    return found


def _enabled(files: Files, name: str) -> bool:
    """Whether a unit was enabled with `systemctl enable`."""
    patterns = (f"{folder}/*.{suffix}/{name}" for folder in _OPERATORS_FOLDERS for suffix in ("wants", "requires"))
    return any(map(files.glob, patterns))


def _unit_action(files: Files, name: str, text: str, service: str) -> Action | None:
    """What a unit does to orchestrators, by its name or else by its commands."""
    stem = name.rpartition(".")[0]
    if re.fullmatch(command.PIPELINE_SCRIPTS, stem):
        return Action(PIPELINE, name)
    drop_ins = [path for folder in UNIT_FOLDERS for path in files.glob(f"{folder}/{name}.d/*.conf")]
    actions: list[Action] = []
    for key, line in commands([text, *(files.text(path) or "" for path in drop_ins)]):
        for action, _command in _actions(files, line.lstrip("-:+!|@"), service):
            # Only the unit's main command can be replaced by ours.
            is_start = action.kind == START and key != "ExecStart"
            actions.append(Action(MANAGER, action.name) if is_start else action)
    if UNITS.match(name):
        # Known managers, and units that start an orchestrator, which ours replaces.
        return Action(START if any(action.kind == START for action in actions) else MANAGER, name)
    return main_action(actions)


# --- processes -------------------------------------------------------------------------------------------------------


def _processes(service: str, procfs_at: str) -> list[Rival]:
    ancestors, namespace = set(procfs.ancestry(procfs_at)), procfs.pid_namespace(procfs_at)
    found: list[Rival] = []
    parents = set()
    for pid in procfs.pids(procfs_at):
        argv = procfs.arguments(pid, procfs_at)
        # Read only the command line first, because it rules out nearly all processes.
        if not argv or pid in ancestors or pid == 1 or not _MENTION.search(" ".join(argv)):
            continue
        process = procfs.process(pid, procfs_at)
        if process is None or process.thread_of or process.ended or process.pid_namespace != namespace:
            continue
        unit = procfs.unit_of(process.cgroup)
        name = manager_name(process)
        # A suspended process can't act.
        if name is None or unit == f"{service}.service" or process.state == "T":
            continue
        if re.fullmatch(command.PIPELINE_SCRIPTS, name):
            found.append({**_rival(PIPELINE, name, script_location(process), None, False), "unit": unit})
        elif unit is None or not re.fullmatch(command.PIPELINE_SCRIPTS, unit.rpartition(".")[0]):
            found.append(of_process(process))
            parents.add(process.ppid)
    if parents.isdisjoint(rival.get("pid") for rival in found):
        return found
    # When a shell runs a command, its fork looks like a second shell for a moment.
    time.sleep(_FORK_SECONDS)
    return [
        rival
        for rival in found
        if "pid" not in rival
        or (procfs.start_ticks(rival["pid"], procfs_at), procfs.arguments(rival["pid"], procfs_at))
        == (rival["start_ticks"], rival["argv"])
    ]


def of_process(process: procfs.Process) -> Rival:
    """Describe a running process as a watchdog."""
    name = manager_name(process) or command.program_name(process.argv, process.executable)
    return {
        **_rival("process", name, script_location(process)),
        "pid": process.pid,
        "argv": process.argv,
        "start_ticks": process.start_ticks,
        "unit": procfs.unit_of(process.cgroup),
    }


def describe(rival: Rival | Record) -> str:
    """Return a watchdog and the place that defines it, for a message."""
    line = f":{rival['line']}" if rival.get("line") else ""
    return f"{rival['kind']} {rival['name']} ({rival['location']}{line})"


def manager_name(process: procfs.Process) -> str | None:
    """The script of a manager, or what a keepalive loop in a shell keeps alive. None for other processes."""
    if command.kind(process) == command.MANAGER:
        script = command.script_of(process.argv, process.executable)[1]
        return basename(script or (process.argv or [""])[0])
    kept_alive = keepalive_loop(process.argv or [])
    return f"loop around {kept_alive}" if kept_alive else None


def keepalive_loop(argv: t.Sequence[str]) -> str | None:
    """What a keepalive loop in the text of `sh -c` keeps alive. None if there is no such loop."""
    interpreter, script = command.script_of(argv)
    is_loop = len(argv) > 2 and "sleep" in argv[-1] and re.search(r"\b(while|until|for)\b", argv[-1])
    if interpreter != "shell" or script is not None or not is_loop:
        return None
    action = main_action(action for action, _item in find_actions(argv[-1]))
    return action.name if action and action.kind != PIPELINE else None


def script_location(process: procfs.Process) -> str:
    """The path of a process's script, or its PID if it has none."""
    script = command.script_of(process.argv, process.executable)[1]
    return f"pid {process.pid}" if script is None else os.path.join(process.cwd or "/", script)


# --- records ---------------------------------------------------------------------------------------------------------


def paused(records: str = RECORDS) -> list[Rival]:
    """The rivals that are paused for a run. Skips records that can't be read."""
    found: list[Rival] = []
    for path in record_paths(records):
        with contextlib.suppress(OSError, ValueError, TypeError, KeyError):
            record = read_record(path)
            if record["paused"]:
                found.append(_rival(record["kind"], record["name"], record["location"], record["line"], False))
    return found


def read_record(path: str) -> Record:
    """A record of `pausing`. Those of the first release have other names for some keys. Raises OSError, ValueError."""
    record: dict[str, t.Any] = json.loads(read(path))
    if not isinstance(record, dict):
        raise ValueError("it holds no record")
    formats.number(record, FORMAT)
    if "held" in record:
        record.setdefault("paused", record["held"])
    if "text_base64" in record:
        line = base64.b64decode(record["text_base64"])
        record["before"] = record["text_base64"]
        record["after"] = base64.b64encode(MARKER.encode("ascii") + line).decode("ascii")
    if "arguments_base64" in record:
        record.update(cmdline_base64=record["arguments_base64"], environ_base64=record["environment_base64"])
    return t.cast(Record, record)


def record_paths(records: str) -> list[str]:
    """The files with records."""
    return [f"{records}/{name}" for name in Files().names(records) if name.endswith(".json")]


# --- selection -------------------------------------------------------------------------------------------------------


def to_pause(found: t.Iterable[Rival], leave: t.Collection[str] = ()) -> list[Rival]:
    """The rivals to pause while a run works on the node. Those that ours replaces aren't among them.

    `leave` are files that the caller is about to replace itself.
    """
    return [
        rival
        for rival in found
        if rival["active"]
        and not rival["replaced"]
        and rival["location"] not in leave
        and not (rival["kind"] == "unit" and f"/etc/systemd/system/{rival['name']}" in leave)
    ]
