# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filters of the first release. Each calls the current code, and returns what it returned in that release."""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleFilterError

from ...module_utils._cluster.view import ClusterState
from ...module_utils._starts import environment_files
from .._base import _changes, _settings
from .._base._changes import RunInfo
from .._base._outcome import Step, StepName
from .._base._settings import OptionSpecs, Settings
from .._base._template_safety import as_data
from .._diagnosis import _diagnosis
from .._diagnosis._types import DiagnosisSummary
from .._hosts_file import _gpu_roles, _hosts_edit, _parser
from .._hosts_file._types import Cluster
from .._node_files import _role_options
from .._plan import _plan, _reachability, _relays, _wave_order
from .._plan._types import ClusterPlan
from .._report import _page, _report, _screen
from .._run._state import NodeResults
from .._run.inputs import _inputs
from . import _completion, _managed_files
from ._completion import complete

Known = t.Mapping[str, t.Any]
Data = t.Dict[str, t.Any]

PLAN_SETTINGS: OptionSpecs = {
    "pinned_seeds": {"type": "list", "elements": "dict"},
    **{name: {"type": "int"} for name in ("seeds_count", "seeds_minimum", "relay_capacity", "batch_percent")},
    "add_relays": {"type": "bool"},
    "touch": {"type": "list", "elements": "str"},
    "gpu_role": {"type": "raw"},
}
# The limits of the first release, with its defaults. All later settings have their current defaults.
LIMITS = {"join_grace": 120.0, "lag_limit_ms": 1000.0, "clock_limit": 5.0, "disk_limit_percent": 5.0}


def _validated(options: OptionSpecs, settings: Known | None) -> Data:
    """Return the settings converted to their types, because a template turns numbers into strings."""
    values, errors = _settings.validate(options, settings or {})
    if errors:
        raise AnsibleFilterError("; ".join(errors))
    return values


def cluster_file(text: str, source: str, providers: dict[str, list[str]] | None = None) -> Data:
    """Return the cluster that a hosts file describes. One error lists all problems in the file."""
    try:
        # The content of the operator's file is data, and must never be rendered.
        return t.cast(Data, as_data(_parser.parse(text, source, providers)))
    except (_parser.ClusterFileError, ValueError) as exc:
        raise AnsibleFilterError(str(exc)) from exc


def hosts_file_edited(text: str, edits: _hosts_edit.Edits, source: str) -> str:
    """Return the text of a hosts file with edits applied, as the module `hosts_file` would write it."""
    try:
        return str(as_data(_hosts_edit.edit(text.encode("utf-8"), edits, source).content.decode("utf-8")))
    except _hosts_edit.HostsEditError as exc:
        raise AnsibleFilterError(str(exc)) from exc


def cluster_plan(cluster: Known, observations: Known | None = None, settings: Known | None = None) -> Data:
    """Return seeds, relays, the resulting edits of the hosts file, and an order of restarts."""
    options = _validated(PLAN_SETTINGS, settings)
    role, observed = options.pop("gpu_role", None), _completion.observations(observations)
    full_cluster = complete(Cluster, cluster)
    errors = [] if role is None else _gpu_roles.validate_gpu_role(role)
    if not 1 <= options.get("batch_percent", 1) <= 100:
        errors.append(f"batch_percent: a whole number from 1 to 100 is needed, not {options['batch_percent']}")
    if errors:
        raise AnsibleFilterError("; ".join(errors))
    if role is not None:
        full_cluster["gpu_edits"] = _gpu_roles.edits(full_cluster["hosts"], role)
    try:
        planned = _plan.plan(full_cluster, observed, t.cast(_plan.PlanOptions, options))
    except _plan.PlanError as exc:
        raise AnsibleFilterError(str(exc)) from exc
    plan = t.cast(Data, planned)
    _describe_seeds(plan, observed, options)
    plan["relays"]["capacity"] = options.get("relay_capacity", _relays.DEFAULT_CAPACITY)
    plan["relays"]["added"] = [name for name, edit in plan["edits"].items() if edit.get("relay_capable")]
    leaders = [observation["view"]["leader_id"] for observation in observed.values() if observation["view"]]
    state = {
        "leader": max(sorted(filter(None, leaders)), key=leaders.count, default=None),
        "nodes": {name: {"answers": _reachability.responds_locally(observed.get(name))} for name in observations or ()},
    }
    waves = _wave_order.waves(
        plan["nodes"], full_cluster, planned, complete(ClusterState, state), _wave_options(options)
    )
    order = [name for wave in waves for name in wave]
    voters = [name for name in order if name in cluster["voters"]]
    plan["restarts"] = {"waves": waves, "order": order, "voters": voters}
    return plan


def _wave_options(settings: Known) -> _wave_order.WaveOptions:
    return _wave_order.WaveOptions(settings.get("batch_percent") or _wave_order.DEFAULT_BATCH_PERCENT)


def _describe_seeds(plan: Data, observations: Known, settings: Known) -> None:
    """Add to the plan where the seeds come from, and which of them no node has reached."""
    pinned = {str(item.get("address")) for item in settings.get("pinned_seeds") or ()}
    tried = [(item or {}).get("candidates") or {} for item in observations.values()]
    for seeds in plan["seeds"].values():
        seeds["sources"] = {
            address: "pinned" if address in pinned else owner for address, owner in seeds["owners"].items()
        }
        seeds["basis"] = "observed" if any(tried) else "file"
        seeds["unverified"] = [
            address
            for address in seeds["addresses"]
            if not any((candidates.get(address) or {}).get("health") for candidates in tried)
        ]


def cluster_diagnosis(cluster: Known, plan: Known, observations: Known, settings: Known | None = None) -> Data:
    """Return findings, state and work. Here `disk_limit_percent` is the minimum share of free space."""
    limits = {**LIMITS, **_validated({name: {"type": "float"} for name in LIMITS}, settings)}
    limits["disk_limit_percent"] = 100 - limits["disk_limit_percent"]
    run_settings = t.cast(
        Settings, {**_role_options.default_settings(), **{f"p2p_{name}": limits[name] for name in limits}}
    )
    full_cluster, observed = complete(Cluster, cluster), _completion.observations(observations)
    context = _completion.context(settings or {})
    full_plan = _completion.plan(plan, full_cluster)
    diagnosis: Data = dict(_diagnosis.diagnose(full_cluster, full_plan, observed, run_settings, context))
    # A part that the playbook has left out is not a probe that has failed.
    for name in observed.keys() & diagnosis["nodes"].keys():
        node, given = diagnosis["nodes"][name], observations[name]
        if "overlay" not in {*given, *(given.get("errors") or ())} and "failed_probes" in node:
            node["failed_probes"] = [probe for probe in node["failed_probes"] if probe != "overlay"]
        if "gpus" not in given:
            node.pop("gpus", None)
    return diagnosis


def cluster_diagnosis_lines(diagnosis: Known, width: int | None = None) -> list[str]:
    """Return a diagnosis as lines for the terminal."""
    return _screen.diagnosis_lines(complete(DiagnosisSummary, diagnosis), width)


def cluster_waves(
    names: t.Iterable[str], cluster: Known, plan: Known, state: Known, settings: Known | None = None
) -> list[list[str]]:
    """Return the order of restarts, as waves of nodes that may restart together."""
    options = _wave_options(_validated(PLAN_SETTINGS, settings))
    # Only the names of the hosts matter here, so a playbook may pass nothing else.
    full_cluster = complete(Cluster, {**cluster, "hosts": {name: {"name": name} for name in cluster["hosts"]}})
    return _wave_order.waves(names, full_cluster, complete(ClusterPlan, plan), complete(ClusterState, state), options)


def cluster_next_wave(planned: list[list[str]], done: list[str], leader: str | None = None) -> list[str]:
    """Return the wave to restart now. That is the next remaining one, but the current leader goes last."""
    return _wave_order.next_wave(planned, done, leader or None)


def cluster_report(
    before: Known,
    after: Known | None,
    changes: dict[str, list[str]],
    run: _report.ReportedRun,
    problems: t.Sequence[str] = (),
) -> _report.Report:
    """Return the report of a run."""
    verified = complete(DiagnosisSummary, after) if after else None
    return _report.build(complete(DiagnosisSummary, before), verified, changes, run, problems)


def cluster_report_lines(report: Known, path: str | None = None, **options: t.Any) -> list[str]:
    """Return a report as lines for the terminal."""
    return _screen.report_lines(_completion.report(report), path, **options)


def cluster_report_markdown(report: Known) -> str:
    """Return a report as a Markdown page."""
    return _page.as_markdown(_completion.report(report))


def cluster_endpoints(names: t.Iterable[str], cluster: Known) -> dict[str, list[str]]:
    """Return the `host:port` addresses at which other nodes query each node, the public one first."""
    return _inputs.endpoints(names, t.cast(Cluster, cluster))


def cluster_gather(hosts: t.Iterable[str], hostvars: Known, *path: str) -> Data:
    """Return the host variable at `path` for each host that has it."""
    values = {}
    for host in hosts:
        value = hostvars.get(host) or {}
        for key in path:
            value = value.get(key) if isinstance(value, t.Mapping) else None
        if value is not None:
            values[host] = value
    return values


def _results(value: object) -> t.Iterator[Known]:
    """Yield the module results in a variable: the value itself, loop results, and a result saved by a rescue."""
    if isinstance(value, t.Mapping):
        if ("done" in value or "guard" in value) and not value.get("skipped"):
            yield value
        for item in [*(value["results"] if isinstance(value.get("results"), list) else ()), value.get("result")]:
            yield from _results(item)


def _steps(hosts: t.Iterable[str], hostvars: t.Any) -> list[Step]:
    """Return the steps in all variables, because a playbook may register results under any name."""
    steps: dict[str, Step] = {}
    for host in hosts:
        # Rendering every variable of a host may fail, and registered results need no rendering.
        variables = getattr(hostvars, "raw_get", hostvars.get)(host) or {}
        found = list(NodeResults(variables).outcome.steps)
        for name, value in variables.items():
            step_name = t.cast(StepName, name.lstrip("_").partition("_")[2])
            # Leases and pauses don't change the cluster, and neither does the preview of a rollback.
            if not name.startswith(("ansible_", "p2p_lease", "p2p_pause", "p2p_rollback_foreseen")):
                found += [_changes.step_from_result(host, step_name, result) for result in _results(value)]
        for step in filter(_changes.is_notable, found):
            # The result of a task that runs once is on every host.
            steps.setdefault(repr({**step, "act": None}), step)
    return list(steps.values())


def cluster_changes(hosts: t.Iterable[str], hostvars: Known) -> dict[str, list[str]]:
    """Describe what was done on each node and on the controller, from the registered results."""
    changes = _changes.changes_by_node(_steps(hosts, hostvars))
    return {node: [str(line) for line in lines] for node, lines in changes.items()}


def cluster_events(hosts: t.Iterable[str], hostvars: Known, run: Known, summary: Known) -> list[Data]:
    """Return the events of a run for the audit log."""
    described = {**dict.fromkeys(RunInfo.__annotations__), **run}
    return _changes.audit_events(_steps(hosts, hostvars), t.cast(RunInfo, described), summary)


def cluster_stopped(wave: t.Iterable[str], hostvars: Known) -> str:
    """Return why a run must stop after this wave of restarts, or an empty string if all its nodes came back."""
    reasons = []
    for name in wave:
        host = hostvars.get(name) or {}
        results = [host.get(register) or {} for register in ("p2p_restarted", "p2p_answering")]
        if host.get("p2p_restart_failure"):
            reasons.append(f"{name}: {host['p2p_restart_failure']}")
        elif not any(result and not result.get("unreachable") and not result.get("failed") for result in results):
            reasons.append(f"{name} became unreachable while it was being restarted")
    return "; ".join(reasons)


def cluster_unreachable(hosts: t.Iterable[str], hostvars: Known, register: str) -> dict[str, str]:
    """Return the reason for each host on which the task that registered `register` failed or was unreachable."""
    results = cluster_gather(hosts, hostvars, register)
    return {
        host: _changes.failure_reason(result)
        for host, result in results.items()
        if result.get("unreachable") or result.get("failed")
    }


def cluster_views(asked: Known) -> Data:
    """Return each node's view from a registered loop of `node_info`, or None if the node could not be queried."""
    return {
        result["item"]: (result.get("observation") or {}).get("view")
        for result in asked.get("results", ())
        if not result.get("skipped")
    }


def managed_files(settings: Known) -> Data:
    """Return one generation, its identity and what it replaces."""
    return t.cast(Data, as_data(_managed_files.managed_files(settings)))


def adopted_start(observation: Known) -> Data:
    """Return the operator's settings in a node's original startup configuration."""
    return t.cast(Data, as_data(_managed_files.adopted_start(observation)))


def environment_value(value: t.Any) -> str:
    """Quote a value so that systemd's EnvironmentFile and a POSIX shell both read it the same way."""
    try:
        return environment_files.format_value(value)
    except ValueError as error:
        raise AnsibleFilterError(f"{error}: {str(value)!r}") from None


FILTERS: dict[str, t.Callable[..., t.Any]] = {
    "adopted_start": adopted_start,
    "cluster_changes": cluster_changes,
    "cluster_diagnosis": cluster_diagnosis,
    "cluster_diagnosis_lines": cluster_diagnosis_lines,
    "cluster_endpoints": cluster_endpoints,
    "cluster_events": cluster_events,
    "cluster_file": cluster_file,
    "cluster_gather": cluster_gather,
    "cluster_next_wave": cluster_next_wave,
    "cluster_plan": cluster_plan,
    "cluster_report": cluster_report,
    "cluster_report_lines": cluster_report_lines,
    "cluster_report_markdown": cluster_report_markdown,
    "cluster_stopped": cluster_stopped,
    "cluster_unreachable": cluster_unreachable,
    "cluster_views": cluster_views,
    "cluster_waves": cluster_waves,
    "environment_value": environment_value,
    "hosts_file_edited": hosts_file_edited,
    "managed_files": managed_files,
}
