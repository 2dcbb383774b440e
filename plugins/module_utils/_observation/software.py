# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes the orchestrator's code: its revision, its packages, its seeds and its hosts file."""

from __future__ import annotations

import os
import re
import socket
import sys
import time
import typing as t

from .._generation import managed_files as generations
from .._generation.current_generation import read_current_generation, read_last_change, read_staged_generation
from .._generation.managed_files import TRAINING_ROLES
from .._node import hosts_digest, secrets
from .._node.files import FileState
from .._node.records import empty_record
from .._node.users import user_name
from .._release import installed as releases
from .._release.layout import ReleaseError
from .._ringrift import node_roles
from .._ringrift.launch import (
    CONSENSUS_VARIABLE,
    MEMBERSHIP_VARIABLE,
    RAFT_VARIABLE,
    ROLES_VARIABLE,
    SEED_VARIABLES,
    SWIM_VARIABLE,
    UPDATE_VARIABLE,
)
from .._ringrift.layout import ACCESS_POLICY, HOSTS_FILE, MODE_FILES, ROLES_FILE
from .._starts import invocation, managed_options, venv_activation
from .._starts.command_actions import MANAGED_HEADER
from .._starts.environment_files import as_environment, is_true, parse_environment_file
from .._starts.shell_parser import join_path
from .._starts.systemd import parse_unit
from . import empty_machine, process
from .observed_node import ObservedNode
from .schema import (
    HostsFile,
    Imports,
    LastChange,
    Modes,
    PythonInterpreter,
    RemoteRevision,
    Seeds,
    SelfUpdate,
    Software,
    WrittenFiles,
)

if t.TYPE_CHECKING:
    from .._release.seeds import SeedList

STABLE_PYTHON_PATH = "/usr/bin/python3"
# These managed files start the lock guard, and the pattern finds the Python interpreter that they use.
_LOCK_GUARD_CALLERS = ("/etc/systemd/system/ringrift-p2p-lock-guard.service", "/etc/ringrift/start")
_LOCK_GUARD_PYTHON = re.compile(r"(\S+) -I /etc/ringrift/lock_guard\.pyz")
_VARIABLE_DEFAULT = r"""(?:get|getenv)\(\s*["']%s["']\s*,\s*["']([^"']*)["']"""
# On a busy machine, the imports of RingRift's orchestrator take at most this many seconds.
MAX_IMPORT_SECONDS = 60.0
# Older exits say nothing about the current start.
MAX_EXIT_AGE = 300.0
# This matches the last line of a traceback.
_EXCEPTION = re.compile(r"(\w+(?:Error|Exception|Exit|Interrupt)): (.*)")
# This finds the module that is missing, or the one that lacks a name, as in a circular import.
_FAILED_IMPORT = re.compile(r"No module named '([^']+)'|cannot import name .* from (?:[a-z ]+ module )?'([^']+)'")
# These settings of the managed unit depend on options of the role.
UNIT_SETTINGS = ("NoNewPrivileges", "WatchdogSec")


def effective_seeds(
    command_line: t.Sequence[str],
    environment: t.Mapping[str, str],
    literals: t.Sequence[SeedList],
    read_names: t.Collection[str],
) -> list[str]:
    """Return the seeds that the orchestrator uses, in order: from the command line, the environment and its source.

    An environment variable only counts if the orchestrator's code reads it (`read_names`).
    """
    addresses = list(command_line)
    for name in SEED_VARIABLES:
        if name in read_names:
            addresses += invocation.split_addresses(environment.get(name, ""))
    addresses += [entry for literal in literals if literal["in_effect"] for entry in literal["entries"]]
    return list(dict.fromkeys(invocation.normalize_address(address) for address in addresses))


def orchestrator(node: ObservedNode) -> Software:
    """Report which orchestrator is installed."""
    kind = None if empty_machine.is_unfinished(node) else releases.orchestrator_kind(node.files, node.folder)
    configured_path = node.parameters.get("path")
    result: Software = {
        **empty_record(Software),
        "path": node.path or (node.files.expand(str(configured_path)) if configured_path else None),
        "folder": node.folder,
        "present": kind is not None,
        "kind": kind,
        "release": releases.linked_release(node.files, node.path) if node.path else None,
        "self_updating": [
            {"location": update["location"], "line": update["line"], "command": secrets.mask_text(update["command"])}
            for update in [*node.startup.self_updates, *_auto_update_settings(node)]
        ],
        "interpreter": interpreter(node),
        "base_python": empty_machine.base_python(node) if kind else None,
        "folder_id": empty_machine.folder_id(node),
        "imports": {**empty_record(Imports), "pythonpath": process.environment(node).get("PYTHONPATH")},
    }
    if not (kind or node.main):
        result["empty_machine"] = empty_machine.probe(node)
    if kind == "field" and node.path and node.folder:
        result["has_access_policy"] = has_access_policy(node)
        reads_roles = result["has_access_policy"] and process.environment(node).get(ROLES_VARIABLE) != TRAINING_ROLES
        roles = node.files.text(f"{node.folder}/{ROLES_FILE}") if reads_roles else None
        result["role_override"] = node_roles.matching_entry(roles or "", (node.node_id, socket.gethostname()))
        _add_revision(result, node, node.folder)
        result["modes"] = modes(node, node.folder)
        result["broken_venv"] = _broken_venv(node)
        if result["interpreter"]:
            _add_packages(result, node, node.folder, result["interpreter"])
    return result


def has_access_policy(node: ObservedNode) -> bool:
    """Return whether the node has today's RingRift, and not the earlier one."""
    return node.files.is_file(f"{node.folder}/{ACCESS_POLICY}")


def _add_revision(result: Software, node: ObservedNode, folder: str) -> None:
    """Add the revision, its commit time, and the files that were changed on the node."""
    from .._release.checkout import Checkout, work_tree

    try:
        if folder == node.path and work_tree(node.files, folder):
            checkout = Checkout(folder, node.files)
            result["revision"], result["revision_time"] = checkout.commit()
            result["version"] = checkout.version_text()
            result["origin"] = empty_machine.origin(checkout)
            if node.main and node.main.get("started_at"):
                # The start time may be up to a second too early.
                result["running_revision"] = checkout.revision_at(float(node.main["started_at"]) + 1)
            found = checkout.differing_files()
            result["edited_files"] = found.edited[: releases.MAX_REPORTED_CHANGES]
            result["stale_files"] = found.stale[: releases.MAX_REPORTED_CHANGES]
    except (TimeoutError, ReleaseError) as exc:
        node.errors["orchestrator"] = str(exc)


def remote_revision(node: ObservedNode) -> RemoteRevision | None:
    """Report the commit that the requested name has on the checkout's remote, or why it can't be determined."""
    name = node.parameters.get("revision")
    if not name:
        return None
    from .._release.checkout import Checkout

    try:
        resolved = Checkout(str(node.folder), node.files).resolve(str(name))
        return {"name": str(name), "reference": resolved["reference"], "revision": resolved["revision"], "error": None}
    except ReleaseError as exc:
        return {"name": str(name), "reference": None, "revision": None, "error": str(exc)}


def modes(node: ObservedNode, folder: str) -> Modes:
    """Return the active consensus and membership settings, from the environment or the defaults in the source."""
    environment = process.environment(node)
    texts = {path: node.files.text(path) for path in (f"{folder}/{name}" for name in MODE_FILES)}
    sources = list(filter(None, texts.values()))
    for path, text in texts.items():
        if text is None and node.files.is_file(path):
            node.errors["orchestrator"] = f"{path} can't be read"

    def value(variable: str) -> str | None:
        matches = (re.search(_VARIABLE_DEFAULT % variable, source) for source in sources)
        return environment.get(variable, next((match.group(1) for match in matches if match), None))

    return {
        "consensus": value(CONSENSUS_VARIABLE),
        "membership": value(MEMBERSHIP_VARIABLE),
        "swim": value(SWIM_VARIABLE),
        "raft": value(RAFT_VARIABLE),
    }


def _auto_update_settings(node: ObservedNode) -> list[SelfUpdate]:
    name = UPDATE_VARIABLE
    environments = [
        (mechanism.location, mechanism.environment) for mechanism in node.startup.mechanisms if mechanism.active
    ]
    environments += [(f"environment of pid {node.main['pid']}", node.environment)] if node.main else []
    return [
        {"location": location, "line": None, "command": f"{name}={environment[name]}"}
        for location, environment in environments
        if is_true(environment.get(name, ""))
    ]


def interpreter(node: ObservedNode) -> str | None:
    """Return the interpreter that runs the orchestrator, or that would start it."""
    candidates: list[str | None] = []
    mechanisms = [(mechanism.start, mechanism.environment) for mechanism in node.startup.mechanisms if mechanism.start]
    for start, environment in [(node.start, node.start.environment), *mechanisms]:
        folder, name = environment.get("VIRTUAL_ENV"), start.interpreter
        candidates.append(f"{folder}/bin/python" if folder else None)
        candidates.append(name and join_path(start.directory if "/" in name else None, name))
    # If a run has installed the node, `venv_activate` has only offered the base of its environment.
    activation = None if empty_machine.base_python(node) else node.parameters.get("venv_activate")
    return releases.interpreter(node.files, node.path, activation, candidates, _running_interpreters(node))


def _broken_venv(node: ObservedNode) -> str | None:
    """Return the virtual environment with which the orchestrator runs or would start, if that is broken."""
    program = node.start.interpreter or ""
    activated = venv_activation.candidate_interpreters(node.parameters.get("venv_activate"), node.path)
    programs = [join_path(node.start.directory, program)] if "/" in program else activated[:1]
    used = _running_interpreters(node)[:1] if node.main else programs or [f"{node.path}/venv/bin/python"]
    folders = (node.files.expand(path).rpartition("/bin/")[0] for path in used if path)
    return next((folder for folder in folders if releases.is_broken_venv(node.files, folder)), None)


def _running_interpreters(node: ObservedNode) -> list[str | None]:
    """Return the possible paths of the running orchestrator's interpreter, most likely first.

    /proc/PID/exe comes last, because it resolves the symbolic link that defines a virtual environment.
    """
    if not node.main:
        return []
    program, venv = (node.main.get("argv") or [""])[0], node.environment.get("VIRTUAL_ENV")
    if "/" in program:
        # If the process has changed its working directory, PWD still has the one in which it started.
        paths = [join_path(directory, program) for directory in (node.main.get("cwd"), node.environment.get("PWD"))]
    else:
        folders = filter(None, node.environment.get("PATH", "").split(":"))
        paths = [join_path(node.main.get("cwd"), f"{folder}/{program}") for folder in folders]
    return [*map(os.path.normpath, paths), f"{venv}/bin/python" if venv else None, node.main.get("executable")]


def import_paths(node: ObservedNode) -> releases.ImportPaths:
    """Return where the orchestrator finds packages besides those of its interpreter, now or after its next start."""
    if node.main:
        user, directory = user_name(node.main.get("uid") or 0), node.main.get("cwd")
    else:
        user, directory = node.next_start.get("user") or "root", node.start.directory
    return releases.import_paths(process.environment(node), node.arguments, directory, node.files.home_of(user))


def _add_packages(result: Software, node: ObservedNode, folder: str, interpreter: str) -> None:
    environment, paths = process.environment(node), import_paths(node)
    pythonpath = environment.get("PYTHONPATH")
    absolute_entries = [entry for entry in (pythonpath or "").split(":") if entry.startswith("/")]
    result["imports"].update({"folders": [*absolute_entries, *paths.folders], "user_base": paths.user_base})
    try:
        packages = releases.engine_versions(node.files, folder, interpreter, pythonpath, paths)
    except OSError as exc:
        node.errors["orchestrator"] = str(exc)
        return
    result["engines"] = releases.engines(packages, environment)
    result["torch"] = releases.torch(node.files, packages)
    result["installer"] = releases.installer(node.files, packages)


def imports(node: ObservedNode) -> Imports:
    """Report whether the imports worked at the last start, based on the last exception in the log."""
    log, result = node.observation["service"]["log"], node.observation["orchestrator"]["imports"]
    # The end of the log may only have the output of the current start.
    oldest = max(time.time() - MAX_EXIT_AGE, node.observation["journal"]["requested_at"] or 0.0)
    exits = [crash for crash in node.observation["journal"]["exits"][-2:] if crash["time"] > oldest]
    earlier = [crash["error"] or "" for crash in exits if (crash["seconds"] or 0.0) <= MAX_IMPORT_SECONDS]
    if node.main and len(earlier) == 2 and earlier[0] == earlier[1]:
        log = [*earlier, *log]
    errors = [match for match in map(_EXCEPTION.match, log) if match]
    failed = [match for match in errors if match[1] in ("ImportError", "ModuleNotFoundError")]
    if node.main:
        # In a crash loop, each new process looks healthy until it reaches the failing import.
        age = time.time() - (node.main.get("started_at") or 0.0)
        if node.observation["health"] is not None or age > MAX_IMPORT_SECONDS or len(failed) < 2:
            return {**result, "ok": True}
    if not failed or errors[-1] is not failed[-1]:
        return result
    module_match = _FAILED_IMPORT.match(errors[-1][2])
    missing = module_match and (module_match[1] or module_match[2])
    return {
        **result,
        "ok": False,
        "error": errors[-1][0],
        "missing": module_match[1] if module_match else None,
        "own": _state_of_own_module(node, missing) if missing else None,
    }


def _state_of_own_module(node: ObservedNode, name: str) -> t.Literal["there", "gone"] | None:
    """Return `there` if a module of the orchestrator's code exists, `gone` if only its package does, else None."""

    def exists(path: str) -> bool:
        return any(node.files.exists(f"{node.folder}/{path}{suffix}") for suffix in ("", ".py"))

    if not node.folder or not exists(name.partition(".")[0]):
        return None
    return "there" if exists(name.replace(".", "/")) else "gone"


def seeds(node: ObservedNode) -> Seeds:
    """Report the seeds on the command line, in the environment and in the source, and which of them are used."""
    from .._release import seeds as seed_lists

    environment = process.environment(node)
    command_line = list(process.options(node)["peers"])
    literals: list[SeedList] = []
    read_names: set[str] = set()
    if node.folder and releases.orchestrator_kind(node.files, node.folder):
        literals, read_names = seed_lists.read(node.files, node.folder, environment)
    seed_variables = {name: environment[name] for name in SEED_VARIABLES if environment.get(name)}
    return {
        "command_line": command_line,
        "environment": seed_variables,
        "literals": literals,
        "effective": effective_seeds(command_line, seed_variables, literals, read_names),
        "answering": [],
    }


def python(node: ObservedNode) -> PythonInterpreter:
    """Report the Python interpreter that runs this module. Ansible versions discover it under different paths."""
    executable = sys.executable or STABLE_PYTHON_PATH

    def is_same(name: str) -> bool:
        # A virtual environment may link to the same executable, but has different packages.
        return os.path.dirname(name) == os.path.dirname(executable) and os.path.realpath(name) == os.path.realpath(
            executable
        )

    paths_in_use = [
        name for path in _LOCK_GUARD_CALLERS for name in _LOCK_GUARD_PYTHON.findall(node.files.text(path) or "")
    ]
    return {
        "version": sys.version.split()[0],
        "executable": STABLE_PYTHON_PATH if is_same(STABLE_PYTHON_PATH) else executable,
        "in_use": next(filter(is_same, paths_in_use), None),
    }


def hosts_file(node: ObservedNode) -> HostsFile:
    """Report the hosts file that the orchestrator reads.

    It is searched for below `--ringrift-path` first, and then below the orchestrator's code, because that option may be
    the root of the repository, which has no hosts file.
    """
    configured_path = node.parameters.get("hosts_file")
    if configured_path:
        candidates = [node.files.expand(str(configured_path))]
    else:
        ringrift_path = process.options(node).get("ringrift_path")
        folders = [node.files.expand(folder).rstrip("/") for folder in (ringrift_path, node.path) if folder]
        candidates = list(dict.fromkeys(f"{folder}/{HOSTS_FILE}" for folder in folders))
    path = next(
        (candidate for candidate in candidates if node.files.is_file(candidate)), candidates[-1] if candidates else None
    )
    states = {candidate: node.files.describe(candidate) for candidate in candidates}
    # All candidates are reported, because a run manages the one below the code even if the orchestrator reads another.
    node.observation["files"].update(states)
    state = states[path] if path else empty_record(FileState)
    text = node.files.text(path) if path else None
    return {
        "path": path,
        "sha256": state["sha256"],
        "own_sha256": None if text is None else hosts_digest.digest_for(node.node_id, text),
        "preferred_leader": hosts_digest.preferred_leader(text or ""),
        "exists": state["exists"],
        "modified": state["modified"],
        "looked_at": candidates,
    }


def file_states(node: ObservedNode) -> dict[str, FileState]:
    """Report the current state of the managed files. The digest of the original command never leaves the node."""
    states = {str(path): node.files.describe(str(path)) for path in node.parameters.get("files") or []}
    if generations.COMMAND_FILE in states:
        states[generations.COMMAND_FILE]["sha256"] = None
    return states


def managed_variables(node: ObservedNode) -> dict[str, str]:
    """Return the variables that the collection has added to the node's original startup configuration."""
    return as_environment(parse_environment_file(node.files.text(generations.SETTINGS) or ""))


def written_files(node: ObservedNode) -> WrittenFiles:
    """Report the newest generation, the digest that it recorded for each file, and the settings of the managed unit.

    From this, the controller can see whether somebody else has changed the files, whichever release wrote them.
    """
    try:
        generation, path_states = read_current_generation(node.files.real(generations.STATE_FOLDER))
    except PermissionError:
        # Only root can read the folder.
        return empty_record(WrittenFiles)
    requested = [str(path) for path in node.parameters.get("files") or []]
    unit_path = f"/etc/systemd/system/{node.service}.service"
    texts = [node.files.text(path) or "" for path in (unit_path, f"{unit_path}.d/{generations.DROP_IN}")]
    directives = [directive for text in texts for directive in parse_unit(text, "")]
    return {
        "generation": generation,
        "files": {
            path: path_states[path].get("sha256")
            for path in requested
            if path in path_states and path != generations.COMMAND_FILE
        },
        "unit": {
            directive.key: directive.value for directive in directives if directive.key in UNIT_SETTINGS and generation
        },
        "environment": {**secrets.mask_secret_variables(managed_variables(node))},
        "staged": read_staged_generation(node.files.real(generations.STATE_FOLDER)),
        "last_change": _last_change(node),
        "command_has_our_options": generations.NODE_CONF in path_states and _has_saved_whole_command(node),
    }


def _has_saved_whole_command(node: ObservedNode) -> bool:
    """Return whether the saved command is one that an early release has written, together with all of node.conf."""
    variables, command = (node.files.text(path) or "" for path in (generations.NODE_CONF, generations.COMMAND_FILE))
    return MANAGED_HEADER in variables and managed_options.extends_whole_command(command)


def _last_change(node: ObservedNode) -> LastChange | None:
    record = read_last_change(node.files.real(generations.STATE_FOLDER))
    if record is None or "run" not in record:
        return None
    kinds = (record["situation"] or {}).get("changes", [])
    return {"run": record["run"], "time": record["proved"] or record["time"], "kinds": list(map(str, kinds))}
