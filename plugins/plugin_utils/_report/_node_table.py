# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format the table with one line for each node. Pure."""

from .._base import _text
from .._findings._catalogue import Trait
from .._records._types import ClusterSnapshot, Coverage, NodeSummary
from . import _history, _layout, _resolution, _snapshot

HEADER = ("NODE", "ROLE", "STATE", "UP FOR", "JOBS", "GPU", "DISK", "CODE")
# In a larger cluster, only the nodes that need attention are listed.
MAX_NODES = 30
NOT_SAVED = "NOT SAVED"
_ROLES = ("leader", "voter", "worker", "trainer", "unused", "-")
_UNITS = (("d", 86400, 2), ("h", 3600, 2), ("min", 60, 2), ("s", 1, 0))


def lines(snapshot: ClusterSnapshot, coverage: Coverage, width: int | None = None) -> list[str]:
    """Return the table, with the leader first and values that need attention in capitals. It may omit columns."""
    rows = list(rows_by_node(snapshot, coverage).values())
    notable = [row for row in rows if row[2] not in ("ok", "unchecked") or row[5] not in ("busy", "-") or "(" in row[4]]
    shown = rows if len(rows) <= MAX_NODES else notable[:MAX_NODES]
    widths = [max(map(len, column)) for column in zip(HEADER, *shown)]
    while width and len(widths) > 3 and sum(widths) + 2 * (len(widths) - 1) > width:
        widths.pop()
    table = ["  ".join(map(str.ljust, row, widths)).rstrip() for row in (HEADER, *shown)] if shown else []
    # The operator gives up a machine if he does not see this mark, so no omitted column or row may hide it.
    unsaved = unsaved_nodes(snapshot)
    if sum(NOT_SAVED in line for line in table) < len(unsaved):
        table += _layout.paragraphs([f"{NOT_SAVED}: {_text.one_line(', '.join(unsaved))}"], width)
    omitted = len(rows) - len(shown)
    are_ok = ", all ok" if all(row[2] == "ok" for row in rows if row not in shown) and len(shown) < MAX_NODES else ""
    return table + [f"{_text.pluralize(omitted, 'node')} not listed{are_ok}"] * bool(omitted)


def unsaved_nodes(snapshot: ClusterSnapshot) -> list[str]:
    """Return the nodes with a loop that is not saved."""
    return [name for name, node in snapshot["nodes"].items() if _is_unsaved(node)]


def _is_unsaved(node: NodeSummary) -> bool:
    return "unsaved" in node or "unsaved" in node.get("vitals", {})


def rows_by_node(snapshot: ClusterSnapshot, coverage: Coverage) -> dict[str, tuple[str, ...]]:
    """Return the cells of each node under HEADER, with the leader first and the workers last."""
    troubled = {finding["node"] for finding in snapshot["findings"] if _history.is_severe(finding)}
    troubled.update(_resolution.parse_key(key)[1] for key in coverage["unconfirmed"])
    rows = {}
    for name, node in snapshot["nodes"].items():
        is_seen = name not in coverage["unchecked"] and name not in coverage["partly_checked"]
        # Only an unmanaged machine counts as seen without a check. Nothing shows its role while it is stopped.
        is_stopped_mac = is_seen and not ("vitals" in node or node["connected"] or node.get("responds"))
        state = "FAULT" if name in troubled else "ok" if is_seen else "unchecked"
        rows[name] = _row(name, node, snapshot, state, is_stopped_mac)
    return dict(sorted(rows.items(), key=lambda item: (_ROLES.index(item[1][1]), _text.natural_key(item[0]))))


def state_of(node: NodeSummary) -> str | None:
    """Return why a node does not count as connected, or None if it does."""
    status, vitals = _snapshot.node_status(node), node.get("vitals")
    if "ONLY_TRAINS" in node["findings"]:
        return "UNKNOWN" if Trait.NO_ACCESS.codes.intersection(node["findings"]) else None
    if status == "failed" and {"STARTING", "RESTART_LOOP"} <= set(node["findings"]):
        return "DOWN"
    if status == "failed":
        is_running = vitals["running"] if vitals else node.get("responds")
        return "CUT OFF" if is_running and "SERVICE_HUNG" not in node["findings"] else "DOWN"
    return "UNKNOWN" if status == "unknown" else None


def _row(
    name: str, node: NodeSummary, snapshot: ClusterSnapshot, state_if_connected: str, is_stopped_mac: bool
) -> tuple[str, ...]:
    is_leader = node.get("acts_as_leader") or name == snapshot["leader"]
    is_leader = is_leader or any(finding.get("dead_leader") == name for finding in snapshot["findings"])
    role = "leader" if is_leader else "voter" if node.get("voter") else "-" if is_stopped_mac else "worker"
    is_skipped = not Trait.SKIPPED.codes.isdisjoint(node["findings"])
    is_missing = "NO_ORCHESTRATOR" in node["findings"] and not node["connected"]
    state = "skipped" if is_skipped and not is_missing else state_of(node) or state_if_connected
    vitals = node.get("vitals")
    if "ONLY_TRAINS" in node["findings"] or not _snapshot.has_cluster(snapshot):
        is_named = any(name in (record["node"], record["machine"]) for record in snapshot.get("trainings", ()))
        role = "trainer" if is_named or (vitals and "loops" in vitals) else "unused"
        state = "skipped" if is_skipped else state_if_connected if vitals else "UNKNOWN"
    if vitals is None:
        return (_text.one_line(name), role, state, "-", f"- ({NOT_SAVED})" if _is_unsaved(node) else "-", *"---")
    jobs, disk = vitals["jobs"], vitals["disk_percent"]
    job_kind = next(iter(jobs)) if len(jobs) == 1 and "other" not in jobs else "running"
    details = [_text.one_line("; ".join(vitals["loops"]))[:60]] if "loops" in vitals else []
    if _is_unsaved(node):
        details.append(NOT_SAVED)
    note = f" ({'; '.join(details)})" if details else ""
    return (
        _text.one_line(name),
        role,
        state,
        _uptime(vitals["uptime"]),
        (f"{sum(jobs.values())} {job_kind}" if jobs else "-") + note,
        _gpu_state(node),
        "-" if disk is None else f"{disk:.0f}%",
        _text.one_line(vitals["revision"] or "-"),
    )


def _uptime(seconds: float | None) -> str:
    if seconds is None:
        return "-"
    return next(
        f"{max(0.0, seconds) // size:.0f} {unit}" for unit, size, least in _UNITS if max(0, seconds) >= least * size
    )


def _gpu_state(node: NodeSummary) -> str:
    gpus = node.get("gpus")
    if not gpus:
        return "-"
    if gpus["ready"] + gpus.get("unknown", 0) < gpus["total"]:
        return "FAULT"
    if gpus.get("unknown"):
        return "?"
    if 0 < gpus["without_job"] < gpus["ready"] and "loops" in node.get("vitals", {}):
        return f"{gpus['ready'] - gpus['without_job']} of {gpus['ready']}"
    return "IDLE" if gpus["without_job"] else "busy"
