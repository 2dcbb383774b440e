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
from .._starts.environment_files import parse_environment_file
from . import host, process, startup_probes
from .evidence_limits import MAX_EVIDENCE_BYTES, MAX_MISSING_PARTS
from .observed_node import ObservedNode
from .schema import ProbeName

# These limit the characters of one text, the bytes read from the end of a log, and the numbers of journal lines, log
# files, processes and units.
MAX_TEXT_LENGTH = 512 * 1024
MAX_LOG_BYTES = 192 * 1024
JOURNAL_LINES = 500
MAX_LOG_FILES = 8
MAX_PROCESSES = 500
MAX_UNITS = 4
# These are the timeouts in seconds for the preparation, for all parts together, and for one command or request.
PREPARATION_TIMEOUT = 6.0
PARTS_TIMEOUT = 7.0
REQUEST_TIMEOUT = 4.0
LOG_FOLDER = "/var/log/ringrift"
_OOM = re.compile(r"\boom|out of memory|killed process", re.IGNORECASE)


class EvidenceFile(t.NamedTuple):
    """One file of the evidence."""

    name: str
    # This describes where the text comes from.
    source: str
    text: str


# This maps a part to the reason why it is missing or incomplete.
MissingParts = dict[str, str]


def run(parameters: t.Mapping[str, t.Any], _check_mode: bool) -> dict[str, object]:
    """Return the result of the module `node_evidence`."""
    return {"changed": False, "evidence": collect(parameters)}


def collect(parameters: t.Mapping[str, t.Any], tree: files.Files | None = None) -> dict[str, t.Any]:
    """Collect the evidence of this node. `parameters` are those of the module `node_evidence`. Never raises.

    The result has `time` (epoch seconds), `texts` (each with `name`, `source` and `text`) and `missing` (the reason for
    each missing part).
    """
    node = ObservedNode(parameters, tree)
    node.run_with_timeout("starts", lambda: _prepare(node), None, PREPARATION_TIMEOUT)
    missing: MissingParts = {}

    def collect_part(name: str) -> list[EvidenceFile]:
        return node.run_with_timeout(t.cast(ProbeName, name), lambda: PARTS[name](node, missing), [], PARTS_TIMEOUT)

    with ThreadPoolExecutor(len(PARTS)) as pool:
        texts = [text for part in pool.map(collect_part, PARTS) for text in part]
    # Take a copy, because parts that have timed out may still write to the original.
    missing = dict(missing)
    # By now, the parts have added the secrets of other processes.
    secret_values = secrets.with_encodings(node.secrets - {node.node_id})
    included, remaining = [], MAX_EVIDENCE_BYTES
    for evidence_file in texts:
        text = secrets.scrub(evidence_file.text, secret_values)
        if len(text) > MAX_TEXT_LENGTH:
            missing[evidence_file.name] = f"cut after {MAX_TEXT_LENGTH} of {len(text)} characters"
            text = text[:MAX_TEXT_LENGTH]
        size = len(json.dumps(text))
        if size > remaining:
            missing[evidence_file.name] = f"{size} bytes, which would exceed the total limit of {MAX_EVIDENCE_BYTES}"
            continue
        remaining -= size
        included.append(
            {"name": evidence_file.name, "source": secrets.scrub(evidence_file.source, secret_values), "text": text}
        )
    problems = [*missing.items(), *node.errors.items()][:MAX_MISSING_PARTS]
    masked = {secrets.mask_text(name): secrets.mask_text(reason) for name, reason in problems}
    return {"time": time.time(), "texts": included, "missing": secrets.scrub(masked, secret_values)}


def _prepare(node: ObservedNode) -> None:
    """Read the facts that the parts need, and all secrets that must be masked in them."""
    for path in (*secrets.TOKEN_FILES, secrets.PASSWORD_FILE):
        for number, secret in enumerate((node.files.text(path, 65536) or "").split()):
            node.register_secrets({f"SECRET_{number}": secret})
    for assignment in parse_environment_file(node.files.text(secrets.VARIABLES_FILE, 65536) or ""):
        node.register_secrets({f"SECRET_{assignment.name}": assignment.value})
    readers: dict[ProbeName, t.Callable[[ObservedNode], object]] = {
        "daemons": process.read_daemons,
        "processes": process.read_processes,
        "starts": startup_probes.read_startup,
    }
    for name, read in readers.items():
        # If one reader fails, the others still find secrets.
        node.run_with_timeout(name, functools.partial(read, node), None)
    process.read_token(node)


def _as_json(value: object) -> str:
    return json.dumps(value, indent=1, sort_keys=True, ensure_ascii=False) + "\n"


# --- parts ----------------------------------------------------------------------------------------------------------


def processes(node: ObservedNode, missing: MissingParts) -> list[EvidenceFile]:
    """Collect the orchestrators, the managers and their child processes."""
    # Processes in another PID namespace belong to a container, which is another node.
    own_namespaces = (None, procfs.pid_namespace(node.procfs))
    kinds = {
        scanned["pid"]: scanned["kind"] for scanned in node.processes if scanned["pid_namespace"] in own_namespaces
    }
    states = {pid: procfs.stat(pid, node.procfs) for pid in procfs.pids(node.procfs)}
    parents = {pid: state.ppid for pid, state in states.items() if state}
    selected = [pid for pid in parents if any(ancestor in kinds for ancestor in _with_ancestors(pid, parents))]
    if len(selected) > MAX_PROCESSES:
        missing["processes"] = f"{MAX_PROCESSES} of {len(selected)} are shown"
    entries = []
    for pid in selected[:MAX_PROCESSES]:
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
                "argv": None if snapshot.argv is None else secrets.mask_arguments(snapshot.argv),
                "environment": _printable(secrets.mask_environment(environment)) if pid in kinds else None,
                "open_files": len(procfs.open_files(pid, node.procfs)),
                **{name: _printable(getattr(snapshot, name)) for name in ("executable", "cwd", "cgroup")},
            }
        )
    return [EvidenceFile("processes.json", "/proc", _as_json(entries))]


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
        return secrets.mask_text(value.encode("utf-8", "replace").decode("utf-8"))
    return (
        {_printable(name): _printable(element) for name, element in value.items()} if isinstance(value, dict) else value
    )


def http_response(
    route: t.Literal["status", "health"], node: ObservedNode, missing: MissingParts
) -> list[EvidenceFile]:
    """Collect the response of the node's own orchestrator at a route."""
    from .._cluster import api

    name, request = f"{route}.json", api.status if route == "status" else api.health
    _status, body, error = request(process.own_address(node), REQUEST_TIMEOUT)
    if error:
        missing[name] = error
    return [] if body is None else [EvidenceFile(name, f"GET /{route}", _as_json(secrets.mask_data(body)))]


def locks(node: ObservedNode, _missing: MissingParts) -> list[EvidenceFile]:
    """Collect the lock files that a repair checks, with their content."""
    from .._locks import scanner

    entries = []
    coordination, logs = startup_probes.lock_folders(node)
    with scanner.LockScanner(coordination) as lock_scanner:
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
    return [EvidenceFile("locks.json", "the lock files", _as_json(entries))]


def _lock_content(content: str) -> object:
    try:
        return secrets.mask_data(json.loads(content))
    except (ValueError, RecursionError):
        return secrets.mask_text(content)


def service(node: ObservedNode, missing: MissingParts) -> list[EvidenceFile]:
    """Collect the state of the service from systemd or supervisord."""
    if node.systemd:
        texts = []
        for arguments in (["show"], ["status", "--full", "--lines=0"]):
            argv = ["systemctl", *arguments, "--no-pager", "--", *_units(node)]
            texts.append(f"# {' '.join(argv)}\n{command.run(argv, REQUEST_TIMEOUT / 2).output}")
        return [EvidenceFile("service.txt", "systemctl", secrets.mask_assignments("\n".join(texts)))]
    programs = []
    for configuration in node.supervisords:
        programs += startup_probes.supervisord_processes(node, configuration, REQUEST_TIMEOUT / 2)
    if not programs:
        missing["service.txt"] = "neither systemd nor a supervisord with a socket runs here"
    return [EvidenceFile("service.txt", "supervisord", _as_json(secrets.mask_data(programs)))] if programs else []


def _units(node: ObservedNode) -> list[str]:
    """Return the units that start an orchestrator on this node, with the managed one first."""
    unit_names = [
        mechanism.name for mechanism in node.startup.mechanisms if mechanism.kind == "unit" and mechanism.name
    ]
    return list(dict.fromkeys([f"{node.service}.service", *unit_names]))[:MAX_UNITS]


def kernel(node: ObservedNode, _missing: MissingParts) -> list[EvidenceFile]:
    """Collect OOM kills from the kernel log and the cgroup."""
    lines = host.memory_kills(node)
    for since_boot, message in host.kernel_log(node):
        if _OOM.search(message):
            lines.append(f"{since_boot:.3f} s after boot: {message.splitlines()[0]}")
    return [
        EvidenceFile("kernel.txt", "/dev/kmsg and memory.events", secrets.mask_text("\n".join(lines) or "none") + "\n")
    ]


def journal(node: ObservedNode, missing: MissingParts) -> list[EvidenceFile]:
    """Collect the last journal lines of the units."""
    if not node.systemd:
        return []
    argv = ["journalctl", f"--lines={JOURNAL_LINES}", "--output=short-iso", "--no-pager", "--quiet"]
    argv += [f"--unit={unit}" for unit in _units(node)]
    output = command.run(argv, REQUEST_TIMEOUT).output
    if not output.strip():
        missing["journal.txt"] = "the journal has no entries for these units"
        return []
    # Keep the end, without the first line, which may be cut off.
    complete_lines = output if len(output) <= MAX_TEXT_LENGTH else output[-MAX_TEXT_LENGTH:].partition("\n")[2]
    return [EvidenceFile("journal.txt", "journalctl", secrets.mask_tail(complete_lines))]


def logs(node: ObservedNode, missing: MissingParts) -> list[EvidenceFile]:
    """Collect the last lines of the log files of all start mechanisms, and of those in the usual folders."""
    configured = [mechanism.log_file for mechanism in node.startup.mechanisms]
    candidates = [path for path in configured if path and path.startswith("/")]
    for folder in ([f"{node.path}/logs"] if node.path else []) + [LOG_FOLDER]:
        candidates += [f"{folder}/{name}" for name in node.files.names(folder) if name.endswith(".log")]
    log_files = []
    for path in dict.fromkeys(candidates):
        with _record_errors(path, missing):
            status = files.lstat(node.files.real(path))
            if stat.S_ISREG(status.st_mode):
                log_files.append((status.st_mtime, path))
            else:
                missing[path] = "not a regular file; links are not followed"
    log_files.sort(reverse=True)
    for _modified, path in log_files[MAX_LOG_FILES:]:
        missing[path] = f"only the {MAX_LOG_FILES} newest logs are kept"
    texts = []
    for number, (_modified, path) in enumerate(log_files[:MAX_LOG_FILES], 1):
        folder, name = os.path.split(node.files.real(path))
        with _record_errors(path, missing), files.open_folder(folder) as open_folder:
            content = files.tail_in(open_folder, name, MAX_LOG_BYTES).decode("utf-8", "replace")
            texts.append(EvidenceFile(f"log-{number}.txt", secrets.mask_text(path), secrets.mask_tail(content)))
    return texts


@contextlib.contextmanager
def _record_errors(path: str, missing: MissingParts) -> t.Iterator[None]:
    try:
        yield
    except (OSError, ValueError) as exc:
        missing[path] = getattr(exc, "strerror", None) or str(exc)


# The most volatile parts come first. If the evidence is too large, the last parts are omitted.
PARTS: dict[str, t.Callable[[ObservedNode, MissingParts], list[EvidenceFile]]] = {
    "processes": processes,
    "status": functools.partial(http_response, "status"),
    "health": functools.partial(http_response, "health"),
    "locks": locks,
    "service": service,
    "kernel": kernel,
    "journal": journal,
    "logs": logs,
}
