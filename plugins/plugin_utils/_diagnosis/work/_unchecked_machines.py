# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report what a machine that can't be checked means for the declared trainings. Pure."""

import typing as t

from ..._facts._training_record import TrainingRecord, describe_saved, is_over
from ..._findings import _findings
from ..._findings._catalogue import Code
from ..._findings._findings import Finding
from .._view import ClusterView
from . import _free_machines

_OF_ACCESS: tuple[Code, ...] = ("UNREACHABLE", "OBSERVATION_INVALID")


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report each training whose machine is silent, or has refused the check."""
    for access in view.findings:
        record = view.context.trainings.on(access["node"] or "")
        if access["code"] in _OF_ACCESS and record and record["phase"] in ("lost", "unknown"):
            yield _about(record, access, view)


def _about(record: TrainingRecord, access: Finding, view: ClusterView) -> Finding:
    name, machine = record["name"], record["machine"]
    names = {"name": name, "node": record["node"], "remedy": access["remedy"]}
    is_moved = record["node"] != machine
    if record["phase"] == "lost":
        text = f"{name} may be lost, because its machine does not respond. {describe_saved(record)}"
        finding = _findings.make("TRAINING_LOOP.lost", machine, [text, *access["evidence"]], names)
        return _findings.with_obstacle(finding, "lost_training_moves", names) if is_moved else finding
    text = f"the state of {name} is unknown. {describe_saved(record)}"
    failure = view.context.unreachable.get(machine)
    first = failure.command if failure else None
    finding = _findings.make("TRAINING_LOOP.unknown", machine, [text, *access["evidence"]], names, first=first)
    return _findings.with_obstacle(finding, "unknown_training_moves", names) if is_moved else finding


def offline_evidence(view: ClusterView) -> list[str]:
    """Return a line for each training that a controller without a network can't check."""
    records = (record for record in view.context.trainings.records if not is_over(record))
    return [f"the state of {record['name']} is unknown. {describe_saved(record)}" for record in records]


def is_unused(name: str, view: ClusterView) -> bool:
    """Return whether nothing expects a machine that can't be checked. A cluster expects all its members."""
    host, trainings = view.cluster["hosts"][name], view.context.trainings
    return not view.context.has_cluster and _free_machines.was_unused(host, trainings, view.earlier)


def with_its_use(finding: Finding, view: ClusterView) -> Finding:
    """Adapt the finding about a machine that can't be checked to what that machine is for."""
    name = finding["node"] or ""
    if finding["code"] not in _OF_ACCESS:
        return finding
    if is_unused(name, view):
        return _findings.make("MACHINE_SILENT", name, finding["evidence"])
    if record := view.context.trainings.needing(name):
        is_target = record["machine"] != name
        return _findings.with_hint(finding, "other_machine", name=record["name"]) if is_target else finding
    return finding if view.context.has_cluster else _findings.with_hint(finding, "retire_if_gone")
