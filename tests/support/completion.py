# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build complete records from the few keys that a test cares about."""

from __future__ import annotations

import functools
import types
import typing as t

from ansible_collections.ringrift.p2p.plugins.module_utils._cluster.view import ClusterState, NodeState, View
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import schema
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import Observation
from ansible_collections.ringrift.p2p.plugins.module_utils._service.service_status import Service
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.mechanisms import CoordinatorSetting
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _failure_causes
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._changes import TaskFailure
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._command import Command
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _firewall
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis._types import (
    DiagnosisContext,
    DiagnosisSummary,
    NodeDiagnosis,
    NodeTarget,
)
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _facts, _validation
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings._findings import Finding
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file._types import Cluster
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology._types import (
    ClusterPlan,
    ExcludedSeed,
    ExclusionCause,
)

Partial = t.Mapping[str, t.Any]
_Record = t.TypeVar("_Record")


def _exclusion_cause(seed: Partial) -> ExclusionCause:
    if seed.get("tried_by"):
        return "unreached"
    return "not_member" if "not in the cluster" in str(seed.get("reason")) else "unfit"


# A missing key gets an empty value, except where that would turn something unknown into a fact.
_DEFAULTS: dict[tuple[object, str], t.Callable[[Partial], object]] = {
    (Observation, "init"): lambda _given: "systemd",
    (schema.Tools, "lsof"): lambda _given: True,
    (schema.ReportedWatchdog, "active"): lambda _given: True,
    (schema.CandidateResult, "tries"): lambda _given: 1,
    (CoordinatorSetting, "effective"): lambda _given: True,
    (View, "other_name"): lambda given: str(given.get("error") or "").partition("answers under the name ")[2] or None,
    (ExcludedSeed, "cause"): _exclusion_cause,
    (Service, "notify"): lambda given: bool(given.get("watchdog")),
    (Cluster, "declared_coordinators"): lambda given: given.get("coordinators") or [],
    (ClusterState, "leader_agreed"): lambda _given: True,
    (NodeState, "connected"): lambda given: given.get("answers") is not False,
    (NodeDiagnosis, "status"): lambda given: "ok" if given.get("connected") else "failed",
    (DiagnosisSummary, "quorum_status"): lambda given: "ok" if given["state"]["quorum"]["ok"] else "failed",
}


def complete(record: t.Callable[..., _Record], partial: Partial | None) -> _Record:
    """Return a copy of `partial` with every required key of the TypedDict `record`, at all levels."""
    partial = partial or {}
    completed = dict(partial)
    for key, default, completer in _required(record):
        if default and key not in partial:
            completed[key] = default(partial)
        else:
            completed[key] = completer(partial.get(key))
    return t.cast(_Record, completed)


@functools.cache
def _required(record: t.Any) -> list[tuple[str, t.Any, t.Any]]:
    """Return each required key with its function in `_DEFAULTS`, and the function that completes its value."""
    # `__required_keys__` overlooks NotRequired in an annotation that is evaluated late.
    required = {key for key in record.__required_keys__ if "NotRequired[" not in str(record.__annotations__[key])}
    hints = _validation.field_types(record).items()
    return [(key, _DEFAULTS.get((record, key)), _completer(hint)) for key, hint in hints if key in required]


def _unchanged(value: t.Any) -> t.Any:
    return value


def _completer(hint: t.Any) -> t.Callable[[t.Any], object]:
    """Return the function that completes a value of this type. Inspecting the type for each value would be slow."""
    if hint in (str, int, float, bool):
        return lambda value: hint() if value is None else value
    kind, arguments = t.get_origin(hint), t.get_args(hint)
    if kind in (t.Union, types.UnionType):
        if not t.is_typeddict(arguments[0]):
            return _unchanged
        return lambda value: complete(arguments[0], value) if value else None
    if kind is list:
        complete_item = _completer(arguments[0])
        return lambda value: list(map(complete_item, value or ()))
    if kind is dict:
        # An empty entry would otherwise become a record, such as an attempt to connect that has failed.
        complete_item, keeps_empty = _completer(arguments[1]), not t.is_typeddict(arguments[1])
        return lambda value: {key: complete_item(item) for key, item in (value or {}).items() if item or keeps_empty}
    # Only the collection creates findings, so they are complete.
    if t.is_typeddict(hint) and hint is not Finding:
        return functools.partial(complete, hint)
    return _unchanged


def observation(partial: Partial) -> Observation:
    """Return a complete observation."""
    completed = complete(Observation, partial)
    if not partial.get("overlay"):
        # Otherwise it would show that Tailscale is not installed.
        completed["errors"].setdefault("overlay", _facts.NOT_REPORTED)
    return completed


def observations(partials: t.Mapping[str, Partial | None] | None) -> dict[str, Observation]:
    """Return the complete observations of the nodes that have any."""
    return {name: observation(partial) for name, partial in (partials or {}).items() if partial}


def plan(partial: Partial, cluster: Cluster) -> ClusterPlan:
    """Return a complete plan with an entry for each member of the cluster."""
    # An empty entry would be dropped.
    members: Partial = {name: {"peers": []} for name, host in cluster["hosts"].items() if host["belongs"]}
    return complete(ClusterPlan, {**partial, "nodes": {**members, **(partial.get("nodes") or {})}})


def failure(message: str, command: str | None = None) -> TaskFailure:
    """Return the failure that has this message."""
    matching = (cause for cause in _failure_causes.KNOWN_CAUSES if message.startswith(f"{cause.meaning}: "))
    causes = sorted(matching, key=lambda cause: not cause.pattern.search(message))
    cause = causes[0] if causes else _failure_causes.find_cause(message)
    return TaskFailure(message, cause, Command(command, "changes") if command else None)


def context(settings: Partial) -> DiagnosisContext:
    """Return the context of a diagnosis. `ways_out` has the command for each unreachable node."""
    fields = {key: value for key, value in settings.items() if key in DiagnosisContext._fields and value is not None}
    commands = settings.get("ways_out") or {}
    converters: dict[str, t.Callable[[str, t.Any], object]] = {
        "targets": lambda _name, target: complete(NodeTarget, target),
        "unreachable": lambda name, message: failure(message, commands.get(name)),
        "views": lambda _name, view: complete(View, view) if view else None,
        "unfiltered": lambda _name, reason: _firewall.InactiveFirewall(reason) if reason else None,
    }
    for key in converters.keys() & fields.keys():
        fields[key] = {name: converters[key](name, value) for name, value in fields[key].items()}
    return DiagnosisContext(**fields)
