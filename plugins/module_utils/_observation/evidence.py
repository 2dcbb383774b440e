# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collects the evidence that repairing a node would destroy: logs, responses, processes, locks and service state.

Secrets are masked, files are read with the permissions of their owners, and nothing is changed. Each part has a time
limit.
"""

from __future__ import annotations

import contextlib
import functools
import json
import os
import re
import stat
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor

from .._node import command, files, procfs, secrets
from .._starts.environment import parse_environment_file
from . import host, network, process, starting
from .evidence_limits import LIMIT, MISSING
from .node import Node

# These limit the characters of one text, the bytes read from the end of a log, and the numbers of journal lines, log
# files, processes and units.
TEXT_LIMIT = 512 * 1024
LOG_LIMIT = 192 * 1024
JOURNAL_LINES = 500
LOG_FILES = 8
PROCESSES = 500
UNITS = 4
# These are the timeouts in seconds for the preparation, for all parts together, and for one command or request.
NEEDS_LIMIT = 6.0
PARTS_LIMIT = 7.0
ANSWER_LIMIT = 4.0
LOG_FOLDER = "/var/log/ringrift"
_OOM = re.compile(r"\boom|out of memory|killed process", re.IGNORECASE)


class Text(t.NamedTuple):
    """One file of the evidence."""

    name: str
    # This describes where the text comes from.
    source: str
    text: str


# This maps a part to the reason why it is missing or incomplete.
Missing = t.Dict[str, str]


def collect(parameters: t.Mapping[str, t.Any], tree: files.Files | None = None) -> dict[str, t.Any]:
    """Collect the evidence of this node. `parameters` are those of the module `node_evidence`. Never raises.

    The result has `time` (epoch seconds), `texts` (each with `name`, `source` and `text`) and `missing` (the reason for
    each missing part).
    """
    node = Node(parameters, tree)
    node.run_with_timeout("starts", lambda: _prepare(node), None, NEEDS_LIMIT)
    missing: Missing = {}

    def collect_part(name: str) -> list[Text]:
        return node.run_with_timeout(name, lambda: PARTS[name](node, missing), [], PARTS_LIMIT)

    with ThreadPoolExecutor(len(PARTS)) as pool:
        texts = [text for part in pool.map(collect_part, PARTS) for text in part]
    # Take a copy, because parts that have timed out may still write to the original.
    missing = dict(missing)
    # By now, the parts have added the secrets of other processes.
    secret_values = secrets.spellings(node.secrets - {node.node_id})
    included, remaining = [], LIMIT
    for evidence_file in texts:
        text = secrets.scrub(evidence_file.text, secret_values)
        if len(text) > TEXT_LIMIT:
            missing[evidence_file.name] = f"cut after {TEXT_LIMIT} of {len(text)} characters"
            text = text[:TEXT_LIMIT]
        size = len(json.dumps(text))
        if size > remaining:
            missing[evidence_file.name] = f"{size} bytes, which would exceed the total limit of {LIMIT}"
            continue
        remaining -= size
        included.append(
            {"name": evidence_file.name, "source": secrets.scrub(evidence_file.source, secret_values), "text": text}
        )
    problems = list({**missing, **node.errors}.items())[:MISSING]
    masked = {secrets.text(name): secrets.text(reason) for name, reason in problems}
    return {"time": time.time(), "texts": included, "missing": secrets.scrub(masked, secret_values)}


def _prepare(node: Node) -> None:
    """Read the facts that the parts need, and all secrets that must be masked in them."""
    for path in (secrets.TOKEN_FILE, secrets.PASSWORD_FILE):
        for number, secret in enumerate((node.files.text(path, 65536) or "").split()):
            node.register_secrets({f"SECRET_{number}": secret})
    for assignment in parse_environment_file(node.files.text(secrets.VARIABLES_FILE, 65536) or ""):
        node.register_secrets({f"SECRET_{assignment.name}": assignment.value})
    readers = {"daemons": process.read_daemons, "processes": process.read_processes, "starts": starting.read_starts}
    for name, read in readers.items():
        # If one reader fails, the others still find secrets.
        node.run_with_timeout(name, functools.partial(read, node), None)
    process.token_of(node)


def _as_json(value: object) -> str:
    return json.dumps(value, indent=1, sort_keys=True, ensure_ascii=False) + "\n"


# --- parts ----------------------------------------------------------------------------------------------------------


def processes(node: Node, missing: Missing) -> list[Text]:
    """Collect the orchestrators, the managers and their child processes."""
    # Processes in another PID namespace belong to a container, which is another node.
    own_namespaces = (None, procfs.pid_namespace(node.procfs))
    kinds = {
        scanned["pid"]: scanned["kind"] for scanned in node.processes if scanned["pid_namespace"] in own_namespaces
    }
    states = {pid: procfs.stat(pid, node.procfs) for pid in procfs.pids(node.procfs)}
    parents = {pid: state.ppid for pid, state in states.items() if state}
    selected = [pid for pid in parents if any(ancestor in kinds for ancestor in _with_ancestors(pid, parents))]
    if len(selected) > PROCESSES:
        missing["processes"] = f"{PROCESSES} of {len(selected)} are shown"
    entries = []
    for pid in selected[:PROCESSES]:
        snapshot = procfs.process(pid, node.procfs)
        if snapshot is None:
            continue
        environment = procfs.environment(pid, node.procfs)
        node.register_secrets(environment, snapshot.argv or [])
        entries.append(
            {
                **{name: getattr(snapshot, name) for name in ("pid", "ppid", "state", "threads", "started_at")},
                "kind": kinds.get(pid),
                "user": files.user_name(snapshot.uid),
                "argv": None if snapshot.argv is None else secrets.arguments(snapshot.argv),
                "environment": _printable(secrets.environment(environment)) if pid in kinds else None,
                "open_files": len(procfs.open_files(pid, node.procfs)),
                **{name: _printable(getattr(snapshot, name)) for name in ("executable", "cwd", "cgroup")},
            }
        )
    return [Text("processes.json", "/proc", _as_json(entries))]


def _with_ancestors(pid: int, parents: t.Mapping[int, int]) -> list[int]:
    """Return a PID followed by those of its ancestors."""
    chain: list[int] = []
    while pid in parents and pid not in chain:
        chain.append(pid)
        pid = parents[pid]
    return chain


def _printable(value: t.Any) -> t.Any:
    """Mask the secrets in a value, and make it valid Unicode without surrogates."""
    if isinstance(value, str):
        return secrets.text(value.encode("utf-8", "replace").decode("utf-8"))
    return (
        {_printable(name): _printable(element) for name, element in value.items()} if isinstance(value, dict) else value
    )


def answer(path: str, node: Node, missing: Missing) -> list[Text]:
    """Collect the response of the node's own orchestrator at `path`."""
    from .._cluster import http

    name = f"{path.strip('/')}.json"
    _status, body, error = http.get_json(network.own_address(node), path, ANSWER_LIMIT)
    if error:
        missing[name] = error
    return [] if body is None else [Text(name, f"GET {path}", _as_json(secrets.data(body)))]


def locks(node: Node, _missing: Missing) -> list[Text]:
    """Collect the lock files that a repair checks, with their content."""
    from .._locks import observation

    entries = []
    coordination, logs = starting.lock_folders(node)
    with observation.Observer(coordination) as lock_scanner:
        for lock_file in lock_scanner.files(logs, node.parameters.get("lock_paths")):
            facts = {
                "path": lock_file.path,
                "form": lock_file.format,
                "flock": lock_file.flock,
                "error": lock_file.error,
            }
            state = {name: _printable(value) for name, value in facts.items()}
            state.update(
                size=lock_file.status.st_size,
                mtime=lock_file.status.st_mtime,
                user=files.user_name(lock_file.status.st_uid),
            )
            entries.append({**state, "content": _lock_content(lock_file.data.decode("utf-8", "replace"))})
    return [Text("locks.json", "the lock files", _as_json(entries))]


def _lock_content(content: str) -> object:
    try:
        return secrets.data(json.loads(content))
    except (ValueError, RecursionError):
        return secrets.text(content)


def service(node: Node, missing: Missing) -> list[Text]:
    """Collect the state of the service from systemd or supervisord."""
    if node.systemd:
        texts = []
        for arguments in (["show"], ["status", "--full", "--lines=0"]):
            argv = ["systemctl", *arguments, "--no-pager", "--", *_units(node)]
            texts.append(f"# {' '.join(argv)}\n{command.run(argv, ANSWER_LIMIT / 2).output}")
        return [Text("service.txt", "systemctl", secrets.assignments("\n".join(texts)))]
    programs = []
    for configuration in node.supervisords:
        programs += starting.supervisord_processes(node, configuration, ANSWER_LIMIT / 2)
    if not programs:
        missing["service.txt"] = "neither systemd nor a supervisord with a socket runs here"
    return [Text("service.txt", "supervisord", _as_json(secrets.data(programs)))] if programs else []


def _units(node: Node) -> list[str]:
    """Return the units that start an orchestrator on this node, with the managed one first."""
    unit_names = [
        mechanism.name for mechanism in node.startup.mechanisms if mechanism.kind == "unit" and mechanism.name
    ]
    return list(dict.fromkeys([f"{node.service}.service", *unit_names]))[:UNITS]


def kernel(node: Node, _missing: Missing) -> list[Text]:
    """Collect OOM kills from the kernel log and the cgroup."""
    lines = host.memory_kills(node)
    for since_boot, message in host.kernel_log(node):
        if _OOM.search(message):
            lines.append(f"{since_boot:.3f} s after boot: {message.splitlines()[0]}")
    return [Text("kernel.txt", "/dev/kmsg and memory.events", secrets.text("\n".join(lines) or "none") + "\n")]


def journal(node: Node, missing: Missing) -> list[Text]:
    """Collect the last journal lines of the units."""
    if not node.systemd:
        return []
    argv = ["journalctl", f"--lines={JOURNAL_LINES}", "--output=short-iso", "--no-pager", "--quiet"]
    argv += [f"--unit={unit}" for unit in _units(node)]
    output = command.run(argv, ANSWER_LIMIT).output
    if not output.strip():
        missing["journal.txt"] = "the journal has no entries for these units"
        return []
    # Keep the end, without the first line, which may be cut off.
    complete_lines = output if len(output) <= TEXT_LIMIT else output[-TEXT_LIMIT:].partition("\n")[2]
    return [Text("journal.txt", "journalctl", secrets.end_of_text(complete_lines))]


def logs(node: Node, missing: Missing) -> list[Text]:
    """Collect the last lines of the log files of all start mechanisms, and of those in the usual folders."""
    configured = [mechanism.log_file for mechanism in node.startup.mechanisms]
    candidates = [path for path in configured if path and path.startswith("/")]
    for folder in ([f"{node.path}/logs"] if node.path else []) + [LOG_FOLDER]:
        candidates += [f"{folder}/{name}" for name in node.files.names(folder) if name.endswith(".log")]
    log_files = []
    for path in dict.fromkeys(candidates):
        with _record_errors(path, missing):
            status = files.status(node.files.real(path))
            if stat.S_ISREG(status.st_mode):
                log_files.append((status.st_mtime, path))
            else:
                missing[path] = "not a regular file; links are not followed"
    log_files.sort(reverse=True)
    for _modified, path in log_files[LOG_FILES:]:
        missing[path] = f"only the {LOG_FILES} newest logs are kept"
    texts = []
    for number, (_modified, path) in enumerate(log_files[:LOG_FILES], 1):
        folder, name = os.path.split(node.files.real(path))
        with _record_errors(path, missing), files.opened_folder(folder) as open_folder:
            content = files.tail_in(open_folder, name, LOG_LIMIT).decode("utf-8", "replace")
            texts.append(Text(f"log-{number}.txt", secrets.text(path), secrets.end_of_text(content)))
    return texts


@contextlib.contextmanager
def _record_errors(path: str, missing: Missing) -> t.Iterator[None]:
    try:
        yield
    except (OSError, ValueError) as exc:
        missing[path] = getattr(exc, "strerror", None) or str(exc)


# The most volatile parts come first. If the evidence is too large, the last parts are omitted.
PARTS: dict[str, t.Callable[[Node, Missing], list[Text]]] = {
    "processes": processes,
    "status": functools.partial(answer, "/status"),
    "health": functools.partial(answer, "/health"),
    "locks": locks,
    "service": service,
    "kernel": kernel,
    "journal": journal,
    "logs": logs,
}
