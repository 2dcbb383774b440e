# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A frozen copy of how the first release assembled a node's generation. Current runs use `_desired_state`."""

from __future__ import annotations

import hashlib
import json
import typing as t

Known = t.Mapping[str, t.Any]
Data = t.Dict[str, t.Any]

UNIT_FOLDER = "/etc/systemd/system/"
COORDINATOR = "RINGRIFT_IS_COORDINATOR"
# The generation sets these itself, for each node.
MANAGED_ENVIRONMENT = frozenset(
    """
    COORDINATOR_URL P2P_PEERS P2P_SEEDS PEER_LIST RINGRIFT_IS_COORDINATOR RINGRIFT_NODE_ID RINGRIFT_P2P_BOOTSTRAP_SEEDS
    RINGRIFT_P2P_ELECTION_PASSWORD_FILE RINGRIFT_P2P_GENERATION RINGRIFT_P2P_PEERS RINGRIFT_P2P_SEEDS
    RINGRIFT_PREFER_PUBLIC_IP
    """.split()
)
# The operator's own arguments, and how many values follow each.
KEPT_ARGUMENTS = {"--host": 1, "--advertise-port": 1, "--storage-type": 1, "--require-auth": 0, "--training-only": 0}
TAKEN_PREFIXES = ("RINGRIFT_", "P2P_")
MASKED = "********"
# Lines here belong to cron or to a unit, which are replaced or disabled as a whole.
NOT_EDITED = ("/etc/systemd/", "/run/", "/usr/lib/", "/lib/", "/etc/cron", "/var/spool/cron", "/proc/")


def adopted_start(observation: Known) -> Data:
    """Return the operator's `environment`, `arguments` and `pythonpath` in a node's original startup.

    `unreadable` lists the secrets that are set in that configuration itself, and therefore can't be carried over.
    """
    mechanisms = [item for item in observation.get("start_mechanisms") or [] if item.get("active")]
    starting = [item for item in mechanisms if item.get("arguments") is not None]
    running = observation.get("running") or {}
    running = running if running.get("pid") else {}
    environment: dict[str, str] = {}
    for source in [*(item.get("environment") or {} for item in starting), running.get("environment") or {}]:
        environment.update({str(name): str(value) for name, value in source.items()})
    relevant = {name: value for name, value in sorted(environment.items()) if name.startswith(TAKEN_PREFIXES)}
    arguments = running.get("argv") or (starting[0]["arguments"] if starting else [])
    return {
        "environment": {n: value for n, value in relevant.items() if n not in MANAGED_ENVIRONMENT and value != MASKED},
        "arguments": kept_arguments([str(word) for word in arguments]),
        "pythonpath": environment.get("PYTHONPATH"),
        "unreadable": [name for name, value in relevant.items() if value == MASKED],
    }


def kept_arguments(argv: t.Sequence[str]) -> list[str]:
    """Return the operator's own arguments from a command line of the orchestrator."""
    kept: list[str] = []
    index = 0
    while index < len(argv):
        name, separator, _value = argv[index].partition("=")
        end = index + 1 + (0 if separator else KEPT_ARGUMENTS.get(name, 0))
        if name in KEPT_ARGUMENTS:
            kept += argv[index:end]
        index = end
    return kept


def replaced(
    observation: Known,
    service: str,
    hooks: t.Sequence[str],
    hook: str,
    managed_paths: t.Container[str],
    coordinator: bool,
) -> Data:
    """Return the `files` to edit or link and the paths to `remove`, so that only `service` starts an orchestrator.

    `hooks` lists the scripts that a container runs when it starts, and `hook` has the lines that start the service.
    """
    edits: dict[str, Data] = {path: {"path": path, "on_start": True, "block": hook, "mode": "0755"} for path in hooks}
    masked: set[str] = set()
    remove: set[str] = set()
    for source in observation.get("start_mechanisms") or []:
        location, kind, name = str(source.get("location") or ""), source.get("kind"), str(source.get("name") or "")
        if location in managed_paths:
            continue
        if kind == "drop_in" and name == f"{service}.service" and location.startswith(UNIT_FOLDER):
            # A drop-in that sets neither only tunes the unit, so it is kept.
            if source.get("command") or source.get("environment"):
                remove.add(location)
        elif kind == "unit" and name != f"{service}.service" and source.get("active"):
            masked.add(UNIT_FOLDER + name)
        elif kind == "on_start" and source.get("active"):
            edits.setdefault(location, {"path": location, "on_start": True})
    for source in [] if coordinator else observation.get("coordinator_environment") or []:
        location, value = str(source.get("location") or ""), str(source.get("value")).strip().lower()
        is_skipped = not location.startswith("/") or location.startswith(NOT_EDITED) or location in managed_paths
        if is_skipped or location in remove or value not in ("1", "true", "yes", "on"):
            continue
        if location in edits:
            edits[location]["without"] = [COORDINATOR]
        else:
            edits[location] = {"path": location, "disable_lines": [rf"^\s*(export\s+)?{COORDINATOR}="]}
    links = [{"path": path, "link": "/dev/null"} for path in sorted(masked)]
    return {"files": [edits[path] for path in sorted(edits)] + links, "remove": sorted(remove)}


def digest(text: str) -> str:
    """Return the SHA-256 of a text as it is written to a file, in hexadecimal."""
    return hashlib.sha256(text.encode("utf-8")).hexdigest()


def managed_files(settings: Known) -> Data:
    """Return one generation, for `node_config` and for the diagnosis.

    `settings` has these keys:

    - `files`: [{path, content, mode, owner}].
    - `environment_file`: the path of the file that gets the generation's identity as its last line.
    - `apart`: [{path, content, …}], the files whose change needs no restart.
    - `secrets`: [{path, secret, …}].
    - `links`: [{path, link}].
    - `restart_digest`: a digest of anything else whose change needs a restart.
    - `release`, and its `manifest` {path, content}.
    - `observation`, `service`, `hooks`, `hook` and `coordinator`, which are passed to `replaced`.

    The result is `{generation, files, remove, target {files {path: sha256}, generation, release}}`. Its `files` has no
    secrets.
    """
    observation = settings.get("observation") or {}
    secrets, links, release = settings.get("secrets") or [], settings.get("links") or [], settings.get("release")
    identity = {
        "files": [
            [entry["path"], entry["content"], entry.get("mode"), entry.get("owner")] for entry in settings["files"]
        ],
        "secrets": [[entry["path"], digest(entry["secret"])] for entry in secrets],
        "links": [[entry["path"], entry["link"]] for entry in links],
        "release": release,
        "restart": settings.get("restart_digest"),
    }
    generation = digest(json.dumps(identity, sort_keys=True))[:16]
    files = [dict(entry) for entry in settings["files"]]
    for entry in files:
        if entry["path"] == settings["environment_file"]:
            entry["content"] += f"RINGRIFT_P2P_GENERATION={generation}\n"
    files += [dict(entry) for entry in settings.get("apart") or []]
    digests = {entry["path"]: digest(entry["content"]) for entry in files}
    digests.update({entry["path"]: digest(entry["secret"]) for entry in secrets})
    hosts_file = observation.get("hosts_file") or {}
    if hosts_file.get("path") in digests and hosts_file.get("sha256") == digests[hosts_file["path"]]:
        # It is compared here, because its path depends on the node, and may not be among the requested files.
        del digests[hosts_file["path"]]
    managed_paths = {entry["path"] for entry in [*files, *links]}
    hooks, hook = settings.get("hooks") or [], settings.get("hook") or ""
    replacements = replaced(
        observation, settings["service"], hooks, hook, managed_paths, bool(settings.get("coordinator"))
    )
    manifest = settings.get("manifest")
    if manifest and manifest["path"] in (observation.get("files") or {}):
        # It belongs to the release, and is only compared if the node has reported it.
        digests[manifest["path"]] = digest(manifest["content"])
    return {
        "generation": generation,
        "files": files + [dict(entry) for entry in links] + replacements["files"],
        "remove": replacements["remove"],
        "target": {"files": digests, "generation": generation, "release": release},
    }
