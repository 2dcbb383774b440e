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

from .._base import _text
from .._node_files import _paths
from .._observation._facts import Known, answering_name, answers, orchestrators, section
from ._shapes import Facts, Premises

# Settings that don't affect what a run does to the cluster.
NOT_PREMISES = ("p2p_plan", "p2p_fail_on", "p2p_muted_findings", "p2p_reports_directory", "p2p_evidence", "p2p_run")
# Of these only that they are there: a digest of a secret can be guessed at.
SECRETS = (_paths.TOKEN, _paths.PASSWORD, _paths.SECRETS)
# How many digits of a digest are shown.
SHOWN = 12
# {what a reader calls it: its place in an observation}, for what a plan compares as it is.
_COMPARED = {
    "voting": "view.voting",
    "voters it counts": "view.voter_node_ids",
    "identity": "identity.effective",
    "running generation": "running.generation",
    "running user": "running.user",
    "running folder": "running.directory",
    "service manager": "service.manager",
    "service installed": "service.installed",
    "service enabled": "service.enabled",
    "service active": "service.active",
    "unit": "service.unit_path",
    "drop-ins": "service.drop_ins",
    "token": "token.fingerprint",
    "software": "orchestrator.kind",
    "path": "orchestrator.path",
    "release": "orchestrator.release",
    "revision": "orchestrator.revision",
    "running revision": "orchestrator.running_revision",
    "revision that its remote has": "offered.revision",
    "interpreter": "orchestrator.interpreter",
    "seeds": "seeds.effective",
    "overlay": "overlay.state",
    "overlay's daemon runs": "overlay.daemon",
    "addresses in the overlay": "overlay.addresses",
    "mapped port": "mapped_port.port",
    "lsof": "tools.lsof",
    "Python": "python.version",
}


def digest(data: object) -> str:
    """The sha256 of data as JSON, in hexadecimal."""
    return hashlib.sha256(json.dumps(data, sort_keys=True, default=str).encode()).hexdigest()


def _without_pid(text: object) -> str:
    """A location without the id of the current process."""
    return re.sub(r"\bpid \d+", "a process", str(text))


def _short(data: object) -> str:
    return digest(data)[:SHOWN]


def facts(result: Known, connected: bool) -> Facts:
    """What is known about a node. `result` is what the task that observed it registered."""
    seen = result.get("observation")
    if not seen:
        return {"reached": "its answer is no observation" if result.get("observation_invalid") else "no"}
    running, software, hosts_file = (section(seen, part) for part in ("running", "orchestrator", "hosts_file"))
    return {
        "reached": "yes",
        "connected": connected,
        "answering": answers(seen),
        "name it answers under": answering_name(seen),
        **{name: _value_at(seen, place) for name, place in _COMPARED.items()},
        **_starts(seen),
        "forced leader": seen.get("forced_leader"),
        "running command": _short(running.get("argv")),
        "running environment": _short(running.get("environment")),
        "jobs": sorted(kind for kind, count in section(seen, "jobs").items() if count),
        "stale locks": sorted(item["path"] for item in seen.get("locks") or [] if item.get("verdict") == "stale"),
        "hosts file it reads": f"{hosts_file.get('path')} ({str(hosts_file.get('sha256'))[:SHOWN]})",
        "files": sorted(
            f"{path} ({'secret' if path in SECRETS else str(item.get('sha256'))[:SHOWN]},"
            f" {item.get('mode')} {item.get('owner')}:{item.get('group')})"
            for path, item in section(seen, "files").items()
            if item.get("exists")
        ),
        "changed source files": sorted(software.get("changes") or []) or software.get("dirty"),
        "imports": section(software, "imports").get("missing") or section(software, "imports").get("ok"),
        "engines": _short(software.get("engines")),
        "modes": _short(software.get("modes")),
        "seeds in its source": sorted(
            f"{item['file']} {item['variable']} ({_short([item.get('entries'), item.get('refusal')])})"
            for item in section(seen, "seeds").get("literals") or []
        ),
        "service of the system": seen.get("init"),
        "machine": seen.get("machine"),
        "not told": sorted(section(seen, "errors")),
    }


def _value_at(seen: Known, place: str) -> object:
    part, key = place.split(".")
    value = section(seen, part).get(key)
    # The order of a list says nothing, and an empty one is as good as none.
    return (sorted(value) or None) if isinstance(value, list) else value


def _starts(seen: Known) -> Facts:
    """What runs on a node, and what starts, stops or changes it there."""
    processes = orchestrators(seen)
    coordinates = [item for item in seen.get("coordinator_environment") or [] if item.get("effective")]
    updating = section(seen, "orchestrator").get("self_updating") or []
    return {
        "orchestrators": len(processes),
        "orchestrators of the service": sum(bool(item.get("service")) for item in processes),
        "starts": sorted(
            f"{item['kind']} {_without_pid(item.get('location'))} ({_short({**item, 'location': None, 'line': None})})"
            for item in seen.get("start_mechanisms") or []
            if item.get("active")
        ),
        "next start": _without_pid(section(seen, "next_start").get("location") or "none"),
        "competing managers": sorted(
            f"{item['kind']} {item.get('name')} ({_without_pid(item.get('location'))}"
            f"{', paused' if item['held'] else '' if item['active'] else ', at rest'})"
            for item in seen.get("rivals") or []
        ),
        "updates itself": sorted(_without_pid(item.get("location")) for item in updating),
        "coordinator set in": sorted(
            f"{_without_pid(item.get('location'))}: {item.get('value')}" for item in coordinates
        ),
    }


def premises(judgement: Known, observed: t.Mapping[str, Known], setup: Known, collection: str) -> Premises:
    """What a plan depends on.

    `judgement` and `setup` are the results of the actions `judge` and `begin`, `observed` {node: what the task that
    observed it registered}, `collection` the digest of the collection's files.
    """
    state = judgement["before"]["state"]
    nodes = judgement["before"]["nodes"]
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
                    **facts(observed.get(name) or {}, bool((nodes.get(name) or {}).get("connected"))),
                    # It depends on all settings of the node.
                    "wanted generation": (judgement["nodes"].get(name) or {}).get("generation"),
                }
                for name in sorted(setup["scope"])
            },
            "work": {
                "edits of the hosts file": judgement["edits"],
                "waves": judgement["waves"],
                "left as they are": judgement["refused"],
                "nodes": {name: digest(_text.cleaned(work)) for name, work in judgement["nodes"].items()},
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
