# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the state of services from systemd and supervisord, each with one request. This module changes nothing."""

from __future__ import annotations

import contextlib
import getopt
import re
import typing as t

from .._node import command, secrets
from .._node.files import Files
from .._node.records import empty_record
from .._starts.shell_parser import join_path
from .._starts.systemctl import RUNNING_STATES, UnitProperties
from .manager import LINE_BYTES, LOG_LINES, last_lines
from .survival import KeeperState

if t.TYPE_CHECKING:
    from .._starts.supervisord import SupervisordProgram

# supervisord passes these options to getopt, which also accepts -nc FILE, -cFILE and --conf=FILE.
_SUPERVISORD_OPTIONS = (
    "h?c:vnu:m:d:l:y:z:e:j:i:q:a:kts",
    "help configuration= version nodaemon user= umask= directory= logfile= logfile_maxbytes= logfile_backups= "
    "loglevel= pidfile= identifier= childlogdir= "
    "minfds= minprocs= nocleanup strip_ansi profile_options= silent".split(),
)
if t.TYPE_CHECKING:
    State = t.Literal["STARTING", "RUNNING", "BACKOFF", "STOPPING", "EXITED", "FATAL", "masked", "failed/failed"]
else:
    # supervisord and systemd report more states than the collection looks for.
    State = str


class Service(t.TypedDict):
    """The state of the orchestrator's service."""

    # `on_start` is our on-start script in a container.
    manager: t.Literal["systemd", "on_start", "supervisord", "none"]
    name: str
    installed: bool
    enabled: bool
    active: bool
    pid: int | None
    state: State | None
    restarts: int | None
    exit_status: int | None
    unit_path: str | None
    # The command that controls this program of supervisord. Empty if there is none that root may run.
    control: list[str]
    drop_ins: list[str]
    log: list[str]
    # The file that its output goes to. None if that is the journal or unknown.
    log_file: str | None
    watchdog: bool
    notify: bool
    # Its keeper runs all orchestrators, so a crash kills no training.
    under_keeper: bool
    # The keeper holds the jobs during a restart by a run.
    keeps_jobs: bool
    # None if the main process is not a keeper.
    keeper: KeeperState | None
    # The operator's `ExecStartPre=` commands that may stay. None if all may.
    start_pre: list[str] | None
    # The same for `ExecStop=` and `ExecStopPost=`. A key is missing if all of its commands may stay.
    stop_commands: dict[str, list[str]]
    # With its drop-ins as they are, a stop would run one of the other commands.
    has_harmful_stop: bool
    # The operator's file with an edited `ExecStart=`, which the managed drop-in overrides.
    ignored_start: str | None


# What supervisord reports about a program's process.
ProcessInfo = dict[str, t.Any]


def unknown_service(manager: t.Literal["systemd", "on_start", "supervisord", "none"], name: str) -> Service:
    """Return the state of a service of which nothing is known."""
    return {**empty_record(Service), "manager": manager, "name": name}


def from_systemctl(name: str, values: UnitProperties) -> Service:
    """Return the state of a unit from its properties."""
    service = unknown_service("systemd", name)
    service["installed"] = values.get("LoadState") in ("loaded", "masked")
    service["enabled"] = values.get("UnitFileState", "") in ("enabled", "enabled-runtime", "static", "generated")
    service["active"] = values.get("ActiveState") in RUNNING_STATES
    states = filter(None, (values.get("ActiveState"), values.get("SubState")))
    service["state"] = "masked" if values.get("LoadState") == "masked" else t.cast(State, "/".join(states)) or None
    service["pid"] = _number(values.get("MainPID")) or None
    service["restarts"] = _number(values.get("NRestarts"))
    # Before the first start, systemd reports an exit status of 0.
    started = values.get("ExecMainStartTimestampMonotonic", "1") not in ("", "0")
    service["exit_status"] = _number(values.get("ExecMainStatus")) if started and not service["pid"] else None
    service["unit_path"] = values.get("FragmentPath") or None
    service["drop_ins"] = values.get("DropInPaths", "").split()
    service["watchdog"] = values.get("WatchdogUSec", "0") not in ("", "0", "infinity")
    notified = values.get("NotifyAccess", "none") not in ("", "none")
    service["notify"] = notified or values.get("Type", "").startswith("notify")
    return service


def _number(text: str | None) -> int | None:
    return int(text) if text and text.isdigit() else None


def journal(name: str, timeout: float = 3.0, count: int = LOG_LINES) -> list[str]:
    """Return the last lines of the unit's journal, or none if it can't be read."""
    argv = ["journalctl", f"--unit={name}", f"--lines={count}", "--output=cat", "--no-pager", "--quiet"]
    try:
        return last_lines(command.run(argv, timeout).output, count)
    except OSError:
        return []


def unit_log(name: str, log_file: str | None, files: Files, timeout: float = 3.0, count: int = LOG_LINES) -> list[str]:
    """Return the last lines of a unit's journal, which shows how it exited, and of its log file."""
    file_lines = files.tail(log_file, count // 2, max(count * LINE_BYTES, 65536)) if log_file else []
    return (journal(name, timeout, count) + [secrets.mask_text(line) for line in file_lines])[-count:]


def supervisord_processes(
    path: str, username: str | None, password: str | None, timeout: float = 3.0
) -> list[ProcessInfo]:
    """Query the supervisord at the socket `path` for its programs. Raises OSError with the reason."""
    # Imported here because most nodes have systemd instead.
    import base64
    import http.client
    import socket
    import xmlrpc.client

    class Connection(http.client.HTTPConnection):
        def connect(self) -> None:
            self.sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
            self.sock.settimeout(self.timeout)
            self.sock.connect(path)

    class Transport(xmlrpc.client.Transport):
        def make_connection(self, host: object) -> http.client.HTTPConnection:
            return Connection("localhost", timeout=timeout)

    credentials = base64.b64encode(f"{username}:{password or ''}".encode()).decode()
    transport = Transport(headers=[("Authorization", f"Basic {credentials}")] if username else [])
    try:
        with xmlrpc.client.ServerProxy("http://localhost/RPC2", transport=transport) as server:
            response = server.supervisor.getAllProcessInfo()
    except FileNotFoundError as exc:
        advice = "Send supervisord a SIGHUP or restart the container; both restart all its programs"
        raise OSError(f"supervisord is running, but its socket {path} was deleted. {advice}") from exc
    except (xmlrpc.client.Error, http.client.HTTPException, ValueError) as exc:
        raise OSError(5, f"supervisord at {path}: {exc}") from exc
    return [item for item in response if isinstance(item, dict)] if isinstance(response, list) else []


def from_supervisord(
    name: str, program: SupervisordProgram | None, process: ProcessInfo | None, starts_with_host: bool
) -> Service:
    """Return the state of a program from its configuration and its process."""
    service = unknown_service("supervisord", name)
    if program:
        service["installed"] = True
        service["enabled"] = program["autostart"] and starts_with_host
        service["unit_path"] = program["location"]
    if process:
        state = t.cast(State, str(process.get("statename") or ""))
        service["installed"] = True
        service["state"] = state or None
        service["active"] = state in ("RUNNING", "STARTING", "BACKOFF")
        service["pid"] = process.get("pid") or None
        service["exit_status"] = process.get("exitstatus") if state in ("EXITED", "FATAL", "BACKOFF") else None
    return service


def log_file_of_program(program: SupervisordProgram | None, process: ProcessInfo | None) -> str | None:
    """Return the file to which a program of supervisord writes its output."""
    configured = program["stdout_logfile"] if program else None
    path = str((process and process.get("stdout_logfile")) or configured or "")
    return path if path.startswith("/") else None


def supervisorctl(argv: t.Sequence[str], configuration: str) -> list[str]:
    """Return the command that controls a running supervisord. `supervisorctl` is in the same folder."""
    index = next((index for index, word in enumerate(argv) if word.endswith("supervisord")), None)
    if index is None:
        return []
    return [*argv[:index], re.sub("supervisord$", "supervisorctl", argv[index]), "-c", configuration]


def supervisord_configurations(argv: t.Sequence[str], directory: str | None) -> list[str]:
    """Return the configuration files that a supervisord with this command line tries. It uses the first that exists.

    The list is empty for any other program.
    """
    names = [word.rpartition("/")[2] for word in argv[:4]]
    positions = [index for index, name in enumerate(names) if name in ("supervisord", "supervisor.supervisord")]
    if not positions:
        return []
    program, arguments = argv[positions[0]], argv[positions[0] + 1 :]
    with contextlib.suppress(getopt.GetoptError):
        for option, value in getopt.getopt(arguments, *_SUPERVISORD_OPTIONS)[0]:
            if option in ("-c", "--configuration"):
                return [join_path(directory, value)]
    names = ["supervisord.conf", "etc/supervisord.conf", "/etc/supervisord.conf", "/etc/supervisor/supervisord.conf"]
    if "/" in program:
        # For /opt/venv/bin/supervisord, it also searches /opt/venv.
        folder = program[: program.rfind("/", 0, program.rfind("/")) + 1]
        names = [f"{folder}etc/supervisord.conf", f"{folder}supervisord.conf", *names]
    return [join_path(directory, name) for name in names]
