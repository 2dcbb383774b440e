# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect the preconditions of a saved plan, and describe those that have changed since. Pure.

Preconditions contain nothing that changes by itself, such as times, latencies, counters or process IDs. So two checks
of an unchanged cluster have equal preconditions.
"""

from __future__ import annotations

import hashlib
import json
import re
import typing as t

from ...module_utils._node.records import empty_record
from ...module_utils._observation.schema import Observation, StartMechanism
from .._base import _text
from .._base._settings import NOT_PRECONDITIONS
from .._base._task_results import ObserveResult
from .._findings._catalogue import Trait
from .._node_files import _paths
from .._observation._facts import orchestrator_processes, reported_node_id, responds
from ._run_types import NodeWork, RunPlan, RunSetup
from ._types import Preconditions, PreconditionValues

# Only the existence of these files is recorded, because a secret could be guessed from its digest.
SECRET_PATHS = (_paths.TOKEN, _paths.PASSWORD, _paths.SECRETS)
# How many digits of a digest are shown.
DIGEST_LENGTH = 12
_EMPTY: tuple[object, ...] = (None, [])
# These follow from many probes, so they may have any value if one fails.
_DERIVED_FACTS = ("not told", "wanted generation", "service manager", "next start", "identity")
_INVALID_RESPONSE = "its answer is no observation"
# The keys and values of preconditions are stored in `plan.json`, so they keep their spelling. Messages use these
# labels in place of the keys.
_LABELS = {
    "addresses in the overlay": "Tailscale addresses",
    "agreed on the leader": "agreement on the leader",
    "answering": "responding",
    "competing managers": "watchdogs",
    "hosts file it reads": "active hosts file",
    "left as they are": "skipped nodes",
    "name it answers under": "reported name",
    "not told": "failed probes",
    "overlay": "Tailscale state",
    "overlay's daemon runs": "Tailscale daemon running",
    "reached": "reachable",
    "revision that its remote has": "remote revision",
    "service of the system": "init system",
    "starts": "startup methods",
    "updates itself": "automatic updates",
    "voters it counts": "voter list",
    "wanted generation": "desired generation",
}


def digest(data: object) -> str:
    """Return the SHA-256 of the data as JSON, in hexadecimal."""
    return hashlib.sha256(json.dumps(data, sort_keys=True, default=str).encode()).hexdigest()


def _without_pid(text: object) -> str:
    """Remove the process ID from a location."""
    return re.sub(r"\bpid \d+", "a process", str(text))


def _short_digest(data: object) -> str:
    return digest(data)[:DIGEST_LENGTH]


def _digest_without_location(mechanism: StartMechanism) -> str:
    return _short_digest({**mechanism, "location": None, "line": None})


def node_facts(result: ObserveResult, connected: bool) -> PreconditionValues:
    """Return the preconditions of one node. `result` is the result of checking it."""
    observation = result.get("observation")
    if not observation:
        return {"reached": _INVALID_RESPONSE if result.get("observation_invalid") else "no"}
    running, software, hosts_file = observation["running"], observation["orchestrator"], observation["hosts_file"]
    return {
        "reached": "yes",
        "connected": connected,
        "answering": responds(observation),
        "name it answers under": reported_node_id(observation),
        **_plain_facts(observation),
        **_startup_facts(observation),
        "forced leader": observation["forced_leader"],
        "running command": _short_digest(running["argv"]),
        "running environment": _short_digest(running["environment"]),
        "jobs": sorted(kind for kind, count in observation["jobs"].items() if count),
        "stale locks": sorted(item["path"] for item in observation["locks"] if item["verdict"] == "stale"),
        "hosts file it reads": f"{hosts_file['path']} ({str(hosts_file['sha256'])[:DIGEST_LENGTH]})",
        "files": sorted(
            f"{path} ({'secret' if path in SECRET_PATHS else str(item['sha256'])[:DIGEST_LENGTH]},"
            f" {item['mode']} {item['owner']}:{item['group']})"
            for path, item in observation["files"].items()
            if item["exists"]
        ),
        "changed source files": sorted(software["changes"]) or software["dirty"],
        "imports": software["imports"]["missing"] or software["imports"]["ok"],
        "engines": _short_digest(software["engines"]),
        "modes": _short_digest(software["modes"]),
        "seeds in its source": sorted(
            f"{item['file']} {item['variable']} ({_short_digest([item['entries'], item['refusal']])})"
            for item in observation["seeds"]["literals"]
        ),
        "service of the system": observation["init"],
        "machine": observation["machine"],
        "not told": sorted(observation["errors"]),
    }


def _plain_facts(observation: Observation) -> PreconditionValues:
    """Return the facts that are compared without any conversion."""
    view, remote = observation["view"], observation["offered"]
    values = {
        "voting": view["voting"] if view else None,
        "voters it counts": view["voter_node_ids"] if view else None,
        "identity": observation["identity"]["effective"],
        "running generation": observation["running"]["generation"],
        "running user": observation["running"]["user"],
        "running folder": observation["running"]["directory"],
        "service manager": observation["service"]["manager"],
        "service installed": observation["service"]["installed"],
        "service enabled": observation["service"]["enabled"],
        "service active": observation["service"]["active"],
        "unit": observation["service"]["unit_path"],
        "drop-ins": observation["service"]["drop_ins"],
        "token": observation["token"]["fingerprint"],
        "software": observation["orchestrator"]["kind"],
        "path": observation["orchestrator"]["path"],
        "release": observation["orchestrator"]["release"],
        "revision": observation["orchestrator"]["revision"],
        "running revision": observation["orchestrator"]["running_revision"],
        "revision that its remote has": remote["revision"] if remote else None,
        "interpreter": observation["orchestrator"]["interpreter"],
        "seeds": observation["seeds"]["effective"],
        "overlay": observation["overlay"]["state"],
        "overlay's daemon runs": observation["overlay"]["daemon"],
        "addresses in the overlay": observation["overlay"]["addresses"],
        "mapped port": observation["mapped_port"]["port"],
        "lsof": observation["tools"]["lsof"],
        "Python": observation["python"]["version"],
    }
    # The order of a list is irrelevant, and an empty list is the same as none.
    return {name: (sorted(value) or None) if isinstance(value, list) else value for name, value in values.items()}


def _startup_facts(observation: Observation) -> PreconditionValues:
    """Return the facts about what runs on a node, and what starts, stops or updates it."""
    processes = orchestrator_processes(observation)
    coordinator_sources = [item for item in observation["coordinator_environment"] if item["effective"]]
    updating = observation["orchestrator"]["self_updating"]
    return {
        "orchestrators": len(processes),
        "orchestrators of the service": sum(item["service"] for item in processes),
        "starts": sorted(
            f"{item['kind']} {_without_pid(item['location'])} ({_digest_without_location(item)})"
            for item in observation["start_mechanisms"]
            if item["active"]
        ),
        "next start": _without_pid(observation["next_start"]["location"] or "none"),
        "competing managers": sorted(
            f"{item['kind']} {item['name']} ({_without_pid(item['location'])}"
            f"{', paused' if item['held'] else '' if item['active'] else ', at rest'})"
            for item in observation["rivals"]
        ),
        "updates itself": sorted(_without_pid(item["location"]) for item in updating),
        "coordinator set in": sorted(
            f"{_without_pid(item['location'])}: {item['value']}" for item in coordinator_sources
        ),
    }


def collect(
    run_plan: RunPlan, observed: t.Mapping[str, ObserveResult], setup: RunSetup, collection: str
) -> Preconditions:
    """Return the preconditions of a plan.

    `run_plan` and `setup` are the results of the actions `judge` and `begin`. `observed` has the result of checking
    each node, and `collection` is the digest of the collection's files.
    """
    state = run_plan["before"]["state"]
    nodes, work = run_plan["before"]["nodes"], run_plan["nodes"]
    # While a cause of several leaders exists, each check may find another one.
    causes = Trait.SECOND_LEADER.codes & Trait.CAUSE.codes
    is_flapping = any(finding["code"] in causes for finding in run_plan["before"]["findings"])
    preconditions: Preconditions = _text.sanitize(
        {
            "hosts_file": run_plan["digest"],
            "collection": collection,
            "scope": sorted(setup["scope"]),
            "settings": {key: value for key, value in setup["settings"].items() if key not in NOT_PRECONDITIONS},
            "cluster": {
                "voters": sorted(run_plan["voters"]),
                "voters alive": sorted(state["quorum"]["alive_ids"]),
                "leader": None if is_flapping else state["leader"],
                "agreed on the leader": None if is_flapping else state["leader_agreed"],
            },
            "nodes": {
                name: {
                    **node_facts(observed.get(name) or {}, name in nodes and nodes[name]["connected"]),
                    # The generation covers all settings of the node.
                    "wanted generation": work[name]["generation"] if name in work else None,
                }
                for name in sorted(setup["scope"])
            },
            "work": {
                "edits of the hosts file": run_plan["edits"],
                "waves": sorted(run_plan["waves"]) if is_flapping else run_plan["waves"],
                "left as they are": run_plan["refused"],
                "nodes": {name: _work_digest(node_work, is_flapping) for name, node_work in work.items()},
            },
        }
    )
    return preconditions


def _work_digest(work: NodeWork, is_flapping: bool) -> str:
    ignored = ("hosts_file_modified", *(("situation", "reset_leader") if is_flapping else ()))
    return digest(_text.sanitize({key: value for key, value in work.items() if key not in ignored}))


def _label(key: str) -> str:
    return _LABELS.get(key, key)


def _format_value(value: object) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    if value == _INVALID_RESPONSE:
        return "yes (with an invalid response)"
    if value is None or value == []:
        return "none"
    return ", ".join(map(str, value)) if isinstance(value, list) else str(value)


def _difference(label: str, before: object, after: object) -> str:
    """Describe one change, such as `scope: no longer b; new: c` or `leader was a, is b`."""
    if not (isinstance(before or after, list) and isinstance(after or before, list)):
        return f"{label} was {_format_value(before)}, is {_format_value(after)}"
    before, after = t.cast("list[object]", before or []), t.cast("list[object]", after or [])
    removed, added = [item for item in before if item not in after], [item for item in after if item not in before]
    parts = [f"no longer {_format_value(removed)}"] * bool(removed) + [f"new: {_format_value(added)}"] * bool(added)
    return f"{label}: {'; '.join(parts) or 'in another order'}"


def _differences(prefix: str, before: PreconditionValues, after: PreconditionValues) -> list[str]:
    # Another release may have other keys, or store an empty list in place of None. The change of the collection is
    # reported as a separate difference.
    return [
        _difference(f"{prefix} {_label(name)}", before[name], after[name])
        for name in before
        if name in after and before[name] != after[name] and not (before[name] in _EMPTY and after[name] in _EMPTY)
    ]


def _has_unknown_facts(facts: PreconditionValues) -> bool:
    """Return whether a probe has failed, or a connected orchestrator has not responded in time."""
    return bool(facts.get("not told")) or (facts.get("connected") is True and facts.get("answering") is False)


def _known_in_both(before: PreconditionValues, after: PreconditionValues) -> PreconditionValues:
    """Return the later facts without those that a failed probe may have left empty or incomplete on either side."""
    empty = node_facts({"observation": empty_record(Observation)}, connected=False)

    def may_be_unknown(name: str, facts: PreconditionValues, others: PreconditionValues) -> bool:
        value, other = facts.get(name), others.get(name)
        is_part = isinstance(value, list) and isinstance(other, list) and set(value) < set(other)
        return _has_unknown_facts(facts) and (is_part or value == empty.get(name) or name in _DERIVED_FACTS)

    return {
        name: value
        for name, value in after.items()
        if not (may_be_unknown(name, before, after) or may_be_unknown(name, after, before))
    }


def _with_work(work: t.Mapping[str, t.Any]) -> tuple[set[str], set[str]]:
    """Return the nodes that get any work, and those that restart."""
    return set(work["nodes"]), {name for wave in work["waves"] for name in wave}


def _without_nodes(work: t.Mapping[str, t.Any], names: t.Collection[str]) -> t.Mapping[str, t.Any]:
    if not names:
        return work
    by_node = {
        key: {name: work[key][name] for name in work[key] if name not in names} for key in ("nodes", "left as they are")
    }
    # Without these nodes, the others may be grouped differently.
    return {**work, **by_node, "waves": sorted(_with_work(work)[1].difference(names))}


def differences(saved: Preconditions, current: Preconditions) -> list[str]:
    """Describe the preconditions that have changed, one sentence each.

    The planned work follows from the preconditions. It is only mentioned if it differs although they don't.
    """
    digests = (
        ("hosts file", saved["hosts_file"], current["hosts_file"]),
        ("collection", saved["collection"], current["collection"]),
    )
    changes = [
        f"the {label} has changed: its digest was {before[:DIGEST_LENGTH]}, is {after[:DIGEST_LENGTH]}"
        for label, before, after in digests
        if before != after
    ]
    if saved["scope"] != current["scope"]:
        changes.append(_difference("the scope (-l)", saved["scope"], current["scope"]))
    changes += _differences("setting", saved["settings"], current["settings"])
    changes += _differences("cluster", saved["cluster"], current["cluster"])
    uncertain = set()
    for name, after in current["nodes"].items():
        # A node that is new in the plan is reported as a change of the scope.
        before = saved["nodes"].get(name, after)
        if before["reached"] != after["reached"]:
            changes.append(_difference(f"{name} {_label('reached')}", before["reached"], after["reached"]))
        elif _has_unknown_facts(before) or _has_unknown_facts(after):
            uncertain.add(name)
            changes += _differences(name, before, _known_in_both(before, after))
        else:
            changes += _differences(name, before, after)
    if changes:
        return changes
    # The run may have to leave such a node out, but it must not do more there than the plan has shown.
    if uncertain:
        planned, now = _with_work(saved["work"]), _with_work(current["work"])
        uncertain -= {name for names, earlier in zip(now, planned) for name in names - earlier}
    old, new = _without_nodes(saved["work"], uncertain), _without_nodes(current["work"], uncertain)
    changes = [f"{_label(key)} would not be the same" for key in old if key != "nodes" and old[key] != new.get(key)]
    return changes + [
        f"{name} would get different changes"
        for name in sorted({*old["nodes"], *new["nodes"]})
        if old["nodes"].get(name) != new["nodes"].get(name)
    ]
