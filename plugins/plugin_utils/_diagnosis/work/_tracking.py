# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Extend what earlier checks have seen of the cluster's work by this check. Pure."""

import typing as t

from ....module_utils._observation.schema import Observation
from ..._facts import _facts
from .. import _activity
from .._activity import Activity
from .._view import ClusterView
from ..node import _crashes, _gpus
from . import (
    _abandoned,
    _free_machines,
    _jobs,
    _leaders_list,
    _loop_history,
    _models,
    _outcomes,
    _queue,
    _requests,
    _results,
    _streams,
    _trainings,
)
from ._workers import disabled_work, work_of

MAX_PROVEN_COMMITS = 20
# A run without a soak proves no commit that has run for less than this.
MIN_PROOF_SECONDS = 120.0


def with_activity(view: ClusterView) -> ClusterView:
    """Return the view with the activity for the next check, which the rules about work evaluate."""
    observed = {
        name: _with_import_error(node, view.earlier["import_errors"].get(name)) for name, node in view.observed.items()
    }
    view = view._replace(observed=observed, active={name: observed[name] for name in view.active})
    work = work_of(view)
    activity: Activity = {
        **view.activity,
        "import_errors": _import_errors(view),
        "checkouts": _checkouts(view),
        "addresses": _free_machines.addresses(view),
        "proven_commits": _proven_commits(view),
        "loops": _loop_history.updated(view),
        "leaders_list": _leaders_list.updated(view, work),
        "job_states": _jobs.job_states(view, work),
        "trained_at": _queue.last_training(view, work),
        "disabled_work": {name: disabled_work(host) for name, host in view.cluster["hosts"].items()},
        "abandonments": _abandoned.updated(view, work),
        "unserved": _requests.periods(view, work),
        "idle": _free_machines.with_periods(view, work, _jobs.idle_periods(view, work)),
        "worked_at": _jobs.last_work(view, work),
        "unused": _jobs.unused_periods(view, work),
        "retried": _results.retried_items(view, work),
        "queue_full": _queue.full_period(view, work),
    }
    activity["models"] = _models.updated(view._replace(activity=activity), work)
    activity["abandonments"] = _abandoned.with_deliveries(view._replace(activity=activity), work)
    activity["waiting"] = _queue.waiting_periods(view._replace(activity=activity), work)
    activity["results"] = _results.updated(view._replace(activity=activity), work)
    activity["trainings"] = _trainings.updated(view._replace(activity=activity), work)
    activity["results"] = _streams.with_streams(view._replace(activity=activity), work)
    activity["failures"] = _outcomes.updated(view._replace(activity=activity), work)
    return view._replace(activity=activity)


def _checkouts(view: ClusterView) -> dict[str, str]:
    hosts = view.cluster["hosts"]
    found = {name: _activity.address_of(hosts[name]) for name, node in view.observed.items() if _facts.has_code(node)}
    return {name: address for name, address in {**view.earlier["checkouts"], **found}.items() if name in hosts}


def _proven_commits(view: ClusterView) -> list[str]:
    """Return the commits that need no trial. One with which a node has crashed lately needs it again."""
    proven, crashed = list(view.earlier["proven_commits"]), set()
    for name, node in view.observed.items():
        commit = node["orchestrator"]["running_revision"] or node["orchestrator"]["revision"]
        has_soaked = (_facts.process_age(node) or 0.0) >= max(view.settings["p2p_soak"], MIN_PROOF_SECONDS)
        if _crashes.recent_crashes(node) and not has_soaked:
            crashed.add(commit)
        elif (
            has_soaked
            and name in view.voters
            and commit
            and node["orchestrator"]["running_revision"]
            and commit not in proven
        ):
            proven.append(commit)
    return [commit for commit in proven if commit not in crashed][-MAX_PROVEN_COMMITS:]


def _with_import_error(observation: Observation, error: str | None) -> Observation:
    """Keep the error of the last import of PyTorch, if this one was skipped and no GPU in use disproves it."""
    test, gpus = observation["torch"], observation["gpus"]
    if error and test and test["skipped"] and gpus and all(map(_gpus.is_unused, gpus["found"])):
        return {**observation, "torch": {**test, "import_error": error}}
    return observation


def _import_errors(view: ClusterView) -> dict[str, str]:
    """Return why PyTorch can't be imported on each node. One that has no result keeps its earlier error."""
    tests = {name: node["torch"]["import_error"] for name, node in view.observed.items() if node["torch"]}
    errors: t.Mapping[str, str | None] = {**view.earlier["import_errors"], **tests}
    return {name: error for name, error in errors.items() if error and name in view.members}
