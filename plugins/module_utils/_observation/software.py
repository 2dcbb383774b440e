# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes of the orchestrator's code: its revision, its packages, its seeds and its hosts file."""

from __future__ import annotations

import os
import re
import sys
import time
import typing as t

from .._generation import written as generations
from .._node import hosts_text, secrets
from .._node.files import FileState
from .._node.records import unknown
from .._node.users import user_name
from .._release import installed as releases
from .._release.rules import ReleaseError
from .._starts import invocation, our_options
from .._starts.environment import as_environment, is_true, parse_environment_file
from .._starts.script import join_path
from .._starts.systemd import parse_unit
from . import process
from .node import Node
from .shapes import HostsFile, Imports, Modes, Offered, Python, Seeds, SelfUpdate, Software, Written

if t.TYPE_CHECKING:
    from .._release.seeds import SeedList

HOSTS_FILE = "config/distributed_hosts.yaml"
LASTING_PYTHON = "/usr/bin/python3"
# Our files that start the lock guard, and the Python that they name for it.
_GUARD_STARTS = ("/etc/systemd/system/ringrift-p2p-lock-guard.service", "/etc/ringrift/start")
_GUARD_PYTHON = re.compile(r"(\S+) -I /etc/ringrift/lock_guard\.pyz")
_DEFAULT = r"""(?:get|getenv)\(\s*["']%s["']\s*,\s*["']([^"']*)["']"""
_MODE_FILES = ("app/p2p/constants.py", "scripts/p2p/constants.py", releases.SCRIPT)
# Seconds that the imports of RingRift's software take at most, on a busy machine.
LONGEST_IMPORTS = 60.0
# The last line of a traceback.
_EXCEPTION = re.compile(r"(\w+(?:Error|Exception|Exit|Interrupt)): (.*)")
# Settings of our unit that depend on options of the role.
UNIT_SETTINGS = ("NoNewPrivileges", "RestartSec", "TimeoutStopSec", "WatchdogSec")


def effective_seeds(
    command_line: t.Sequence[str],
    environment: t.Mapping[str, str],
    literals: t.Sequence[SeedList],
    read_names: t.Collection[str],
) -> list[str]:
    """The seeds that the orchestrator uses, in order: those of the command line, the environment and its source.

    Of the environment, only the variables that its code reads count (`read_names`).
    """
    found = list(command_line)
    for name in invocation.SEED_VARIABLES:
        if name in read_names:
            found += invocation.split_addresses(environment.get(name, ""))
    found += [entry for literal in literals if literal["in_effect"] for entry in literal["entries"]]
    return list(dict.fromkeys(invocation.normal_address(item) for item in found))


def orchestrator(node: Node) -> Software:
    """Which orchestrator is installed."""
    kind = releases.kind(node.files, node.folder)
    wanted = node.parameters.get("path")
    result: Software = {
        **unknown(Software),
        "path": node.path or (node.files.expand(str(wanted)) if wanted else None),
        "folder": node.folder,
        "present": kind is not None,
        "kind": t.cast('t.Literal["embedded", "field"] | None', kind),
        "release": releases.release(node.files, node.path) if node.path else None,
        "self_updating": [
            {"location": item["location"], "line": item["line"], "command": secrets.text(item["command"])}
            for item in [*node.found.updating, *_own_updates(node)]
        ],
        "interpreter": interpreter(node),
        "imports": {**unknown(Imports), "pythonpath": process.environment(node).get("PYTHONPATH")},
    }
    if not (kind and node.path and node.folder):
        return result
    if kind == "embedded":
        vendored = releases.bundled_engines(node.files, node.path)
        result["engines"] = releases.engines(vendored, process.environment(node))
        _note_changes(result, releases.files_changed_in_release(node.files, f"{node.path}/current"))
    else:
        _note_revision(result, node, node.folder)
        result["modes"] = modes(node, node.folder)
        if result["interpreter"]:
            _note_engines(result, node, node.folder, result["interpreter"])
    return result


def _note_changes(result: Software, changes: list[str] | None) -> None:
    if changes is not None:
        result["dirty"] = bool(changes)
        result["changes"] = changes[: releases.SHOWN_CHANGES]


def _note_revision(result: Software, node: Node, folder: str) -> None:
    """Adds the revision, its time, and the files that were changed on the node."""
    from .._release.checkout import Checkout, work_tree

    try:
        if folder != node.path:
            result["revision"] = releases.manifest(node.files, folder).get("revision")
            _note_changes(result, releases.files_changed_in_release(node.files, folder))
            return
        if work_tree(node.files, folder):
            checkout = Checkout(folder, node.files)
            result["revision"], result["revision_time"] = checkout.commit()
            if node.main and node.main.get("started_at"):
                # The start time may be up to a second too early.
                result["running_revision"] = checkout.revision_at(float(node.main["started_at"]) + 1)
            _note_changes(result, checkout.changes())
    except (TimeoutError, ReleaseError) as exc:
        node.errors["orchestrator"] = str(exc)


def offered(node: Node) -> Offered | None:
    """The commit that the checkout's remote has under the requested name, or why that can't be found out."""
    name = node.parameters.get("revision")
    if not name:
        return None
    from .._release.checkout import Checkout

    try:
        found = Checkout(str(node.folder), node.files).resolve(str(name))
        return {"name": str(name), "reference": found["reference"], "revision": found["revision"], "error": None}
    except ReleaseError as exc:
        return {"name": str(name), "reference": None, "revision": None, "error": str(exc)}


def modes(node: Node, folder: str) -> Modes:
    """The switches in effect, from the environment or the defaults in the source."""
    environment = process.environment(node)
    sources = [node.files.text(f"{folder}/{name}") or "" for name in _MODE_FILES]

    def value(variable: str) -> str | None:
        matches = (re.search(_DEFAULT % variable, source) for source in sources)
        return environment.get(variable, next((match.group(1) for match in matches if match), None))

    return {
        "consensus": value("RINGRIFT_CONSENSUS_MODE"),
        "membership": value("RINGRIFT_MEMBERSHIP_MODE"),
        "swim": value("RINGRIFT_SWIM_ENABLED"),
        "raft": value("RINGRIFT_RAFT_ENABLED"),
    }


def _own_updates(node: Node) -> list[SelfUpdate]:
    name = invocation.UPDATE_VARIABLE
    places = [(item.location, item.environment) for item in node.found.mechanisms if item.active]
    places += [(f"environment of pid {node.main['pid']}", node.environment)] if node.main else []
    return [
        {"location": place, "line": None, "command": f"{name}={environment[name]}"}
        for place, environment in places
        if is_true(environment.get(name, ""))
    ]


def interpreter(node: Node) -> str | None:
    """The interpreter that runs the orchestrator, or would start it."""
    tried: list[str | None] = []
    mechanisms = [(item.start, item.environment) for item in node.found.mechanisms if item.start]
    for start, environment in [(node.start, node.start.environment), *mechanisms]:
        folder, name = environment.get("VIRTUAL_ENV"), start.interpreter
        tried.append(f"{folder}/bin/python" if folder else None)
        tried.append(name and join_path(start.directory if "/" in name else None, name))
    return releases.interpreter(node.files, node.path, node.parameters.get("venv_activate"), tried, _running(node))


def _running(node: Node) -> list[str | None]:
    """Return the paths that the interpreter of the running orchestrator may have, the most likely one first.

    /proc/PID/exe comes last, because it resolves the link that makes a virtual environment.
    """
    if not node.main:
        return []
    program, venv = (node.main.get("argv") or [""])[0], node.environment.get("VIRTUAL_ENV")
    if "/" in program:
        # PWD is where the process started, if it has changed its directory since.
        paths = [join_path(directory, program) for directory in (node.main.get("cwd"), node.environment.get("PWD"))]
    else:
        folders = filter(None, node.environment.get("PATH", "").split(":"))
        paths = [join_path(node.main.get("cwd"), f"{folder}/{program}") for folder in folders]
    return [*map(os.path.normpath, paths), f"{venv}/bin/python" if venv else None, node.main.get("executable")]


def import_paths(node: Node) -> releases.ImportPaths:
    """Return where the orchestrator finds packages besides those of its interpreter, now or after its next start."""
    if node.main:
        user, directory = user_name(node.main.get("uid") or 0), node.main.get("cwd")
    else:
        user, directory = node.next_start.get("user") or "root", node.start.directory
    return releases.import_paths(process.environment(node), node.arguments, directory, node.files.home_of(user))


def _note_engines(result: Software, node: Node, folder: str, interpreter: str) -> None:
    environment = process.environment(node)
    try:
        pythonpath = environment.get("PYTHONPATH")
        packages = releases.engine_versions(node.files, folder, interpreter, pythonpath, import_paths(node))
    except OSError as exc:
        node.errors["orchestrator"] = str(exc)
        return
    result["engines"] = releases.engines(packages, environment)
    result["torch"] = releases.torch(node.files, packages)
    result["installer"] = releases.installer(node.files, packages)


def imports(node: Node) -> dict[str, t.Any]:
    """Whether the imports worked at the last start. If the node is down, the last exception in the log tells."""
    log = node.observation["service"].get("log") or []
    errors = [match for match in map(_EXCEPTION.match, log) if match]
    failed = [match for match in errors if match[1] in ("ImportError", "ModuleNotFoundError")]
    if node.main:
        # The next process of a loop looks healthy until it comes to the import.
        age = time.time() - (node.main.get("started_at") or 0.0)
        if node.observation["health"] is not None or age > LONGEST_IMPORTS or len(failed) < 2:
            return {"ok": True}
    if not failed or errors[-1] is not failed[-1]:
        return {}
    found = re.match(r"No module named '([^']+)'|cannot import name .* from '([^']+)'", errors[-1][2])
    missing = found and (found[1] or found[2])
    return {
        "ok": False,
        "error": errors[-1][0],
        "missing": found[1] if found else None,
        "own": _own_module(node, missing) if missing else None,
    }


def _own_module(node: Node, name: str) -> str | None:
    """`there` for a module of the orchestrator's own code, `gone` if only the package around it is there."""

    def exists(path: str) -> bool:
        return any(node.files.exists(f"{node.folder}/{path}{end}") for end in ("", ".py"))

    if not node.folder or not exists(name.partition(".")[0]):
        return None
    return "there" if exists(name.replace(".", "/")) else "gone"


def seeds(node: Node) -> Seeds:
    """The seeds on the command line, in the environment and in the source, and which of them are used."""
    from .._release import seeds as seed_lists

    environment = process.environment(node)
    command_line = list(process.options(node)["peers"])
    literals: list[SeedList] = []
    read_names: set[str] = set()
    if node.folder and releases.kind(node.files, node.folder):
        literals, read_names = seed_lists.read(node.files, node.folder, environment)
    named = {name: environment[name] for name in invocation.SEED_VARIABLES if environment.get(name)}
    return {
        "command_line": command_line,
        "environment": named,
        "literals": literals,
        "effective": effective_seeds(command_line, named, literals, read_names),
    }


def python(node: Node) -> Python:
    """The Python that runs this module. Releases of Ansible find it under different names."""
    own = sys.executable or LASTING_PYTHON

    def is_same(name: str) -> bool:
        # A virtual environment may link to the same program, but has other packages.
        return os.path.dirname(name) == os.path.dirname(own) and os.path.realpath(name) == os.path.realpath(own)

    names = [name for path in _GUARD_STARTS for name in _GUARD_PYTHON.findall(node.files.text(path) or "")]
    return {
        "version": sys.version.split()[0],
        "executable": LASTING_PYTHON if is_same(LASTING_PYTHON) else own,
        "in_use": next(filter(is_same, names), None),
    }


def hosts_file(node: Node) -> HostsFile:
    """The hosts file that the orchestrator reads.

    It is looked for below `--ringrift-path`, then below the orchestrator's code: that path may be the root of the
    repository, which has no hosts file.
    """
    wanted = node.parameters.get("hosts_file")
    if wanted:
        places = [node.files.expand(str(wanted))]
    else:
        given = process.options(node).get("ringrift_path")
        folders = [node.files.expand(folder).rstrip("/") for folder in (given, node.path) if folder]
        places = list(dict.fromkeys(f"{folder}/{HOSTS_FILE}" for folder in folders))
    path = next((place for place in places if node.files.is_file(place)), places[-1] if places else None)
    seen = {place: node.files.describe(place) for place in places}
    # All of them are reported: a run manages the one below the code, even if the orchestrator reads another one.
    node.observation["files"].update(seen)
    described = seen[path] if path else unknown(FileState)
    text = node.files.text(path) if path else None
    return {
        "path": path,
        "sha256": described["sha256"],
        "own_sha256": None if text is None else hosts_text.digest_for(node.node_id, text),
        "preferred_leader": hosts_text.preferred_leader(text or ""),
        "exists": described["exists"],
        "modified": described["modified"],
        "looked_at": places,
    }


def described_files(node: Node) -> dict[str, FileState]:
    """The current state of the managed files. The digest of the node's own command never leaves the node."""
    found = {str(path): node.files.describe(str(path)) for path in node.parameters.get("files") or []}
    if generations.COMMAND in found:
        found[generations.COMMAND]["sha256"] = None
    return found


def own_settings(node: Node) -> dict[str, str]:
    """The variables that we have added to the node's own start."""
    return as_environment(parse_environment_file(node.files.text(generations.SETTINGS) or ""))


def written(node: Node) -> Written:
    """What our generations have written: the newest one, the digest of each managed file, and the settings of our unit.

    With that, the controller sees whether somebody else has changed the files, whichever release wrote them.
    """
    try:
        generation, left = generations.written(node.files.real(generations.STATE_FOLDER))
    except PermissionError:
        # Only root can read the folder.
        return unknown(Written)
    asked = [str(path) for path in node.parameters.get("files") or []]
    place = f"/etc/systemd/system/{node.service}.service"
    texts = [node.files.text(path) or "" for path in (place, f"{place}.d/{generations.DROP_IN}")]
    unit = [item for text in texts for item in parse_unit(text, "")]
    return {
        "generation": generation,
        "files": {path: left[path].get("sha256") for path in asked if path in left and path != generations.COMMAND},
        "unit": {item.key: item.value for item in unit if item.key in UNIT_SETTINGS and generation},
        "environment": {**secrets.without_secrets(own_settings(node))},
        "command_has_our_options": generations.NODE_CONF in left
        and our_options.in_saved_command(node.files.text(generations.COMMAND) or "") is not None,
    }
