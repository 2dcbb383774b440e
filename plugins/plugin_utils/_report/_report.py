# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds `report.json`: what a run found, did and reached. Pure.

The lines on the terminal (`_console.py`) and the pages (`_page.py`) are made from it.
"""

from __future__ import annotations

import functools
import typing as t

from .._base import _text
from .._findings import _catalogue, _findings
from .._observation._facts import Known
from .._plan import _reach
from . import _gpus, _history, _picture, _protection, _resolution
from ._shapes import (
    REPORT_SCHEMA,
    KeptEvidence,
    Map,
    MappedNode,
    Mute,
    Picture,
    Point,
    Report,
    ReportedFinding,
    Restart,
    Run,
    Votes,
    Work,
)

# What a playbook of its own may leave out.
UNKNOWN = {
    **dict.fromkeys(("id", "started", "finished", "user", "controller", "revision", "limit"), ""),
    **dict.fromkeys(("check_mode", "rollback", "diagnose_only"), False),
}

# Stands for the node of a finding about the whole cluster.
CLUSTER = "the cluster"

# What a restart consists of, in seconds each.
SPENT = ("stopped_after", "started_after", "joined_after")


def picture(diagnosis: Known) -> Picture:
    """The state of a cluster, from a diagnosis."""
    state, votes = diagnosis["state"], diagnosis["state"]["quorum"]
    quorum = t.cast(Votes, {part: votes[part] for part in ("voters", "alive", "majority", "ok")})
    if "quorum_status" in diagnosis:
        quorum["status"] = diagnosis["quorum_status"]
    nodes = diagnosis["nodes"]
    return {
        "expected": state["expected"],
        "connected": state["connected"],
        "unknown": [name for name in state.get("missing", ()) if nodes[name].get("status") == "unknown"],
        "evaluated": diagnosis.get("evaluated", True),
        "leader": state["leader"],
        "leader_agreed": state["leader_agreed"],
        "quorum": quorum,
        "tolerance": max(0, votes["alive"] - votes["majority"]),
        "nodes": nodes,
        "findings": diagnosis["findings"],
    }


def _cluster(cluster: Known | None, plan: Known | None, observations: Known | None) -> Map:
    hosts = {name: host for name, host in ((cluster or {}).get("hosts") or {}).items() if host.get("belongs")}
    assigned = ((plan or {}).get("relays") or {}).get("assignments") or {}
    serving = {name for pair in assigned.values() for name in pair}
    voters = (cluster or {}).get("voters") or ()
    nodes: dict[str, MappedNode] = {
        name: {
            "provider": host.get("provider"),
            "voter": name in voters,
            "relay": name in serving,
            "relays": list(assigned.get(name) or ()),
            "nat": bool(host.get("nat_blocked") or host.get("gateway_only")),
            "overlay": bool(host.get("overlay")),
        }
        for name, host in sorted(hosts.items())
    }
    return {"nodes": nodes, "reach": _answer_times(hosts, observations or {})}


def _answer_times(hosts: Known, observations: Known) -> dict[str, dict[str, float | None]]:
    """`{observer: {node: milliseconds}}`: the fastest answer at any of its addresses, None if there was none."""
    owners = {address: name for name, host in hosts.items() for address in _reach.addresses(host)}
    found: dict[str, dict[str, float | None]] = {}
    for observer, observation in sorted(observations.items()):
        times: dict[str, list[float | None]] = {}
        for address, answer in sorted((observation.get("candidates") or {}).items()):
            target = str(answer.get("node_id") or owners.get(address))
            if target in hosts and target != observer:
                times.setdefault(target, []).append(answer.get("milliseconds") if answer.get("health") else None)
        if times:
            found[observer] = {
                target: min((round(time, 1) for time in tried if time is not None), default=None)
                for target, tried in times.items()
            }
    return found


def _restart(item: Known) -> Restart:
    """One restart, from what `orchestrator_service` returned."""
    result, rolled_back = item.get("result") or {}, item.get("rolled_back")
    guard = result.get("guard") or {}
    spent = [result[part] for part in SPENT if result.get(part) is not None]
    failed = bool(result.get("failed") or result.get("unreachable"))
    return {
        "node": item["node"],
        "wave": item["wave"],
        "act": "restarted" if (result.get("before") or {}).get("pid") else "started",
        "outcome": "rolled back" if rolled_back else "failed" if failed else "left" if result.get("left") else "done",
        "reason": str(result.get("msg") or "") if failed else "",
        "began": item.get("began"),
        "seconds": round(sum(spent), 1) if spent else None,
        "joined_after": result.get("joined_after"),
        "leader": result.get("leader"),
        "alive": guard.get("alive"),
        "majority": guard.get("majority"),
    }


def build(
    before: Known,
    after: Known | None,
    changes: t.Mapping[str, t.Sequence[str]],
    run: Run,
    problems: t.Sequence[str] = (),
    *,
    cluster: Known | None = None,
    plan: Known | None = None,
    observations: Known | None = None,
    restarts: t.Sequence[Known] = (),
    evidence: t.Mapping[str, KeptEvidence] | None = None,
) -> Report:
    """The report of one run. `with_history` adds the history.

    `before` and `after` are results of `_diagnosis.diagnose`. `after` is None if nothing was done. `problems` are those
    that the diagnosis does not show, such as a refused guard or a node that did not come back. `restarts` are [{node,
    wave, result (of `orchestrator_service`), began (epoch seconds), rolled_back}] in order. `cluster`, `plan` and
    `observations` are what the last diagnosis was based on.
    """
    last = after or before
    left = last["problems"]
    if run.get("rollback"):
        # A rollback restores old problems, too. Its aim is only that all nodes came back and the majority stands.
        left = [] if last["state"]["quorum"]["ok"] else ["quorum is not confirmed"]
    reasons = list(dict.fromkeys([*problems, *left]))
    # There is none if judging failed.
    work = {part: list(before["work"].get(part) or ()) for part in ("configure", "restart", "down")}
    unreachable = {finding["node"] for finding in last["findings"] if finding["code"] == "UNREACHABLE"}
    observed = set(last["nodes"]) if observations is None else set(observations) | unreachable
    return with_history(
        {
            "schema": REPORT_SCHEMA,
            "run": t.cast(Run, {**UNKNOWN, **run}),
            "before": picture(before),
            "after": picture(last),
            "verified": after is not None,
            "observed": sorted(observed),
            "work": t.cast(Work, work),
            "changes": {node: list(items) for node, items in sorted(changes.items()) if items},
            "restarts": [_restart(item) for item in restarts],
            "evidence": dict(sorted((evidence or {}).items())),
            "cluster": _cluster(cluster, plan, observations),
            "reached": not reasons,
            "stopped": list(problems),
            "problems": reasons,
            "history": {"runs": [], "findings": {}},
        }
    )


def with_history(report: Report, earlier: object = None, mutes: t.Sequence[Known] = ()) -> Report:
    """The report with its history.

    `earlier` is the content of the newest earlier `report.json`, `mutes` the setting `p2p_muted_findings`.
    """
    report = _text.cleaned(report)
    past = _history.readable(earlier)
    started = str(report["run"].get("started") or "")
    pictures = [report["before"], report["after"]]
    is_resolved = functools.partial(_resolution.is_resolved, report=report)
    records = _history.update_records(pictures, past, started, is_resolved=is_resolved, mutes=mutes)
    if _picture.checked_none(report["after"]):
        # It is this machine that was away. Otherwise, all others would be gone after a day.
        records = past["findings"]
    point: Point = {
        "id": str(report["run"].get("id")),
        "started": started,
        "connected": report["after"]["connected"],
        "expected": report["after"]["expected"],
        "findings": len(open_findings(report)),
        "changed": len(report["changes"]),
        "reached": report["reached"],
    }
    report["history"] = {"runs": [*past["runs"], point][-_history.RUNS :], "findings": records}
    return report


def open_findings(report: Report) -> list[ReportedFinding]:
    """The findings that are left, except muted ones and those for information only."""
    return [
        finding for finding in report["after"]["findings"] if not finding.get("muted") and finding["severity"] != "info"
    ]


class Group(t.TypedDict):
    """Equal findings of many nodes."""

    code: str
    severity: str
    summary: str
    remedy: str
    # The first line of a run, if the finding has its own.
    headline: str | None
    # The stage that repairs it. None: a person has to.
    repair: str | None
    # The first command to run.
    first: str
    nodes: list[str]
    # The nodes among them that are proven to be disconnected.
    out: list[str]
    # Each line of evidence, with the nodes that have it.
    evidence: list[tuple[str, list[str]]]
    # How many nodes did not have it when they were last observed.
    new: int
    first_seen: str | None
    muted: Mute | None
    mute_ended: str | None


def grouped(picture: Picture) -> list[Group]:
    """The findings of a cluster in groups, in the order in which every form of the report shows them."""
    equal: dict[object, list[ReportedFinding]] = {}
    for item in picture["findings"]:
        key = (item["code"], item["severity"], item["summary"], item["remedy"], str(item.get("muted")))
        equal.setdefault(key, []).append(item)
    return sorted((_group(items, picture) for items in equal.values()), key=_weight)


def _group(items: t.Sequence[ReportedFinding], picture: Picture) -> Group:
    one, evidence = items[0], dict[str, list[str]]()
    nodes = list(dict.fromkeys(item["node"] or CLUSTER for item in items))
    for item in items:
        for words in item["evidence"]:
            evidence.setdefault(words, []).append(item["node"] or CLUSTER)
    return {
        "code": one["code"],
        "severity": one["severity"],
        "summary": one["summary"],
        "remedy": _findings.on_nodes(one["remedy"], [item["node"] for item in items if item["node"]]),
        "headline": one.get("headline"),
        "repair": one["repair"],
        "first": _findings.first_command(items),
        "nodes": nodes,
        "out": [
            name
            for name in nodes
            if name in picture["nodes"] and _picture.node_status(picture["nodes"][name]) == "failed"
        ],
        "evidence": list(evidence.items()),
        "new": len({item["node"] for item in items if item.get("new")}),
        "first_seen": min((item["first_seen"] for item in items if item.get("first_seen")), default=None),
        "muted": one.get("muted"),
        "mute_ended": next((item["mute_ended"] for item in items if item.get("mute_ended")), None),
    }


def _weight(group: Group) -> tuple[object, ...]:
    """The worst first, causes before consequences, muted last."""
    return (
        bool(group["muted"]),
        _catalogue.SEVERITIES.index(group["severity"]),
        _catalogue.CATALOGUE[group["code"]].rank,
        -len(group["out"]),
        -len(group["nodes"]),
        group["code"],
    )


def change_groups(changes: t.Mapping[str, t.Sequence[str]]) -> list[tuple[str, dict[str, list[str]]]]:
    """What was done, by kind: `[("wrote generation", {node: [what was done]})]`."""
    kinds: dict[str, dict[str, list[str]]] = {}
    for node, items in changes.items():
        for item in items:
            kinds.setdefault(kind_of_change(item), {}).setdefault(node, []).append(item)
    return sorted(kinds.items(), key=lambda pair: -len(pair[1]))


def kind_of_change(item: str) -> str:
    """The words before the first detail: `wrote generation` of `wrote generation 3f2a: /etc/ringrift/start`."""
    words: list[str] = []
    for word in item.split()[:6]:
        bare = word.rstrip(",:;.")
        if not bare.replace("-", "").isalpha():
            break
        words.append(bare)
        if bare != word:
            break
    return " ".join(words) or item


def changed_places(report: Known) -> list[str]:
    """The nodes, and the controller, that a run has changed. If a node could not be started, its old files are back."""
    restored = not_started(report.get("after") or {})
    return [place for place in report.get("changes") or () if place not in restored]


def not_started(picture: Known) -> list[str]:
    """Return the nodes that the run could not start."""
    return [str(finding["node"]) for finding in picture.get("findings") or () if finding["code"] == "NOT_STARTED"]


def machine_line(report: Report, path: str | None = None) -> str:
    """Return the summary line, for scripts. It is a released interface: add keys only at the end."""
    after = report["after"]
    quorum = after["quorum"]
    leader = after["leader"] if after["leader"] and after["leader_agreed"] else "none"
    changed = 0 if report["run"].get("check_mode") else len(changed_places(report))
    gpus = _gpus.count(after)
    protected, known = _protection.count(after)
    return (
        f"p2p: connected={after['connected']}/{after['expected']} quorum={quorum['alive']}/{quorum['voters']}"
        f" tolerance={after['tolerance']} leader={leader} findings={len(open_findings(report))}"
        f" changed={changed} gpus={gpus['ready']}/{gpus['total']} report={path or 'none'}"
        f" quorum_status={_picture.quorum_status(after)} unknown_nodes={len(after.get('unknown', ()))}"
        f" unknown_gpus={gpus.get('unknown', 0)} protected={protected}/{known}"
    )
