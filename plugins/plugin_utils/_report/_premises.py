# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a plan depends on, and what of that has changed since. Pure.

Premises hold nothing that changes by itself, such as times, latencies, counters or process ids: two observations of an
unchanged cluster have equal premises.
"""

from __future__ import annotations

import hashlib
import json
import re
import typing as t

from ...module_utils._observation.shapes import Observation
from .._base import _text
from .._base._results import ObserveResult
from .._base._settings import NOT_PREMISES
from .._node_files import _paths
from .._observation._facts import answering_name, answers, orchestrators
from ._run_shapes import Judgement, Setup
from ._shapes import Facts, Premises

# Of these only that they are there: a digest of a secret can be guessed at.
SECRETS = (_paths.TOKEN, _paths.PASSWORD, _paths.SECRETS)
# How many digits of a digest are shown.
SHOWN = 12


def digest(data: object) -> str:
    """The sha256 of data as JSON, in hexadecimal."""
    return hashlib.sha256(json.dumps(data, sort_keys=True, default=str).encode()).hexdigest()


def _without_pid(text: object) -> str:
    """A location without the id of the current process."""
    return re.sub(r"\bpid \d+", "a process", str(text))


def _short(data: object) -> str:
    return digest(data)[:SHOWN]


def facts(result: ObserveResult, connected: bool) -> Facts:
    """What is known about a node. `result` is what the task that observed it registered."""
    seen = result.get("observation")
    if not seen:
        return {"reached": "its answer is no observation" if result.get("observation_invalid") else "no"}
    running, software, hosts_file = seen["running"], seen["orchestrator"], seen["hosts_file"]
    return {
        "reached": "yes",
        "connected": connected,
        "answering": answers(seen),
        "name it answers under": answering_name(seen),
        **_compared(seen),
        **_starts(seen),
        "forced leader": seen["forced_leader"],
        "running command": _short(running["argv"]),
        "running environment": _short(running["environment"]),
        "jobs": sorted(kind for kind, count in seen["jobs"].items() if count),
        "stale locks": sorted(item["path"] for item in seen["locks"] if item["verdict"] == "stale"),
        "hosts file it reads": f"{hosts_file['path']} ({str(hosts_file['sha256'])[:SHOWN]})",
        "files": sorted(
            f"{path} ({'secret' if path in SECRETS else str(item['sha256'])[:SHOWN]},"
            f" {item['mode']} {item['owner']}:{item['group']})"
            for path, item in seen["files"].items()
            if item["exists"]
        ),
        "changed source files": sorted(software["changes"]) or software["dirty"],
        "imports": software["imports"]["missing"] or software["imports"]["ok"],
        "engines": _short(software["engines"]),
        "modes": _short(software["modes"]),
        "seeds in its source": sorted(
            f"{item['file']} {item['variable']} ({_short([item['entries'], item['refusal']])})"
            for item in seen["seeds"]["literals"]
        ),
        "service of the system": seen["init"],
        "machine": seen["machine"],
        "not told": sorted(seen["errors"]),
    }


def _compared(seen: Observation) -> Facts:
    """Return the facts that a plan compares as they are, under the names that a reader sees."""
    view, offered = seen["view"], seen["offered"]
    values = {
        "voting": view["voting"] if view else None,
        "voters it counts": view["voter_node_ids"] if view else None,
        "identity": seen["identity"]["effective"],
        "running generation": seen["running"]["generation"],
        "running user": seen["running"]["user"],
        "running folder": seen["running"]["directory"],
        "service manager": seen["service"]["manager"],
        "service installed": seen["service"]["installed"],
        "service enabled": seen["service"]["enabled"],
        "service active": seen["service"]["active"],
        "unit": seen["service"]["unit_path"],
        "drop-ins": seen["service"]["drop_ins"],
        "token": seen["token"]["fingerprint"],
        "software": seen["orchestrator"]["kind"],
        "path": seen["orchestrator"]["path"],
        "release": seen["orchestrator"]["release"],
        "revision": seen["orchestrator"]["revision"],
        "running revision": seen["orchestrator"]["running_revision"],
        "revision that its remote has": offered["revision"] if offered else None,
        "interpreter": seen["orchestrator"]["interpreter"],
        "seeds": seen["seeds"]["effective"],
        "overlay": seen["overlay"]["state"],
        "overlay's daemon runs": seen["overlay"]["daemon"],
        "addresses in the overlay": seen["overlay"]["addresses"],
        "mapped port": seen["mapped_port"]["port"],
        "lsof": seen["tools"]["lsof"],
        "Python": seen["python"]["version"],
    }
    # The order of a list says nothing, and an empty one is as good as none.
    return {name: (sorted(value) or None) if isinstance(value, list) else value for name, value in values.items()}


def _starts(seen: Observation) -> Facts:
    """What runs on a node, and what starts, stops or changes it there."""
    processes = orchestrators(seen)
    coordinates = [item for item in seen["coordinator_environment"] if item["effective"]]
    updating = seen["orchestrator"]["self_updating"]
    return {
        "orchestrators": len(processes),
        "orchestrators of the service": sum(item["service"] for item in processes),
        "starts": sorted(
            f"{item['kind']} {_without_pid(item['location'])} ({_short({**item, 'location': None, 'line': None})})"
            for item in seen["start_mechanisms"]
            if item["active"]
        ),
        "next start": _without_pid(seen["next_start"]["location"] or "none"),
        "competing managers": sorted(
            f"{item['kind']} {item['name']} ({_without_pid(item['location'])}"
            f"{', paused' if item['held'] else '' if item['active'] else ', at rest'})"
            for item in seen["rivals"]
        ),
        "updates itself": sorted(_without_pid(item["location"]) for item in updating),
        "coordinator set in": sorted(f"{_without_pid(item['location'])}: {item['value']}" for item in coordinates),
    }


def premises(judgement: Judgement, observed: t.Mapping[str, ObserveResult], setup: Setup, collection: str) -> Premises:
    """What a plan depends on.

    `judgement` and `setup` are the results of the actions `judge` and `begin`, `observed` {node: what the task that
    observed it registered}, `collection` the digest of the collection's files.
    """
    state = judgement["before"]["state"]
    nodes, work = judgement["before"]["nodes"], judgement["nodes"]
    premises: Premises = _text.cleaned(
        {
            "hosts_file": judgement["digest"],
            "collection": collection,
            "scope": sorted(setup["scope"]),
            "settings": {key: value for key, value in setup["settings"].items() if key not in NOT_PREMISES},
            "cluster": {
                "voters": sorted(judgement["voters"]),
                "voters alive": sorted(state["quorum"]["alive_ids"]),
                "leader": state["leader"],
                "agreed on the leader": state["leader_agreed"],
            },
            "nodes": {
                name: {
                    **facts(observed.get(name) or {}, name in nodes and nodes[name]["connected"]),
                    # It depends on all settings of the node.
                    "wanted generation": work[name]["generation"] if name in work else None,
                }
                for name in sorted(setup["scope"])
            },
            "work": {
                "edits of the hosts file": judgement["edits"],
                "waves": judgement["waves"],
                "left as they are": judgement["refused"],
                "nodes": {name: digest(_text.cleaned(item)) for name, item in work.items()},
            },
        }
    )
    return premises


def _value(value: object) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    if value is None or value == []:
        return "none"
    return ", ".join(map(str, value)) if isinstance(value, list) else str(value)


def _difference(what: str, was: object, now: object) -> str:
    """`scope: no longer b; new: c`, or `leader was a, is b`."""
    if not (isinstance(was or now, list) and isinstance(now or was, list)):
        return f"{what} was {_value(was)}, is {_value(now)}"
    was, now = t.cast("list[object]", was or []), t.cast("list[object]", now or [])
    gone, new = [item for item in was if item not in now], [item for item in now if item not in was]
    parts = [f"no longer {_value(gone)}"] * bool(gone) + [f"new: {_value(new)}"] * bool(new)
    return f"{what}: {'; '.join(parts) or 'in another order'}"


def _differences(prefix: str, was: Facts, now: Facts) -> list[str]:
    # Another release may know other names; that the collection has changed is a difference of its own.
    return [
        _difference(f"{prefix} {name}", was[name], now[name]) for name in was if name in now and was[name] != now[name]
    ]


def differences(was: Premises, now: Premises) -> list[str]:
    """The premises that have changed, one sentence each.

    What a run would do follows from the premises. It is only named if it differs although no premise does.
    """
    digests = (
        ("hosts file", was["hosts_file"], now["hosts_file"]),
        ("collection", was["collection"], now["collection"]),
    )
    found = [
        f"the {what} has changed: its digest was {before[:SHOWN]}, is {after[:SHOWN]}"
        for what, before, after in digests
        if before != after
    ]
    if was["scope"] != now["scope"]:
        found.append(_difference("the scope (-l)", was["scope"], now["scope"]))
    found += _differences("setting", was["settings"], now["settings"])
    found += _differences("cluster", was["cluster"], now["cluster"])
    for name, after in now["nodes"].items():
        # That a node is new in the plan is a difference of the scope.
        before = was["nodes"].get(name, after)
        if before["reached"] != after["reached"]:
            found.append(_difference(f"{name} reached", before["reached"], after["reached"]))
        else:
            found += _differences(name, before, after)
    if found:
        return found
    old, new = was["work"], now["work"]
    found = [f"{what} would not be the same" for what in old if what != "nodes" and old[what] != new.get(what)]
    return found + [
        f"{name} would get different changes"
        for name in sorted({*old["nodes"], *new["nodes"]})
        if old["nodes"].get(name) != new["nodes"].get(name)
    ]
