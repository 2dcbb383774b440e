# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Call the rules about work and logs, which do not take the view yet. Pure."""

from __future__ import annotations

import typing as t

from ....module_utils._observation.schema import Observation
from ..._findings._findings import Finding
from ..._observation._facts import Observations, process_age
from .. import _commands
from .._activity import Activity
from .._leader_log import LeaderLog
from .._view import ClusterView
from . import (
    _gpu_use,
    _lasting_errors,
    _legacy_make,
    _misjudged_cluster,
    _queue,
    _recurring_errors,
    _refusals,
    _work,
    _wrong_work,
)


def queue_of(view: ClusterView) -> _queue.LeadersQueue | None:
    """Return the leader's queue. A voter that names no leader must not hide that of the only one that others name."""
    named = view.state["leaders_seen"]
    return _queue.leaders_queue(view.state["leader"] or (named[0] if len(named) == 1 else None), view.observed)


def with_activity(view: ClusterView) -> ClusterView:
    """Add what only the queue or earlier checks know, and the activity for the next check."""
    earlier, hosts, log = view.earlier, view.cluster["hosts"], view.leader_log
    observed = _gpu_use.completed(view.observed, queue_of(view), earlier["import_errors"])
    observed, errors = _lasting_errors.updated(
        observed, view.checked_leader, earlier["process_errors"], hosts, log.errors
    )
    import_errors = _gpu_use.import_errors(observed, earlier["import_errors"], hosts)
    view = view._replace(
        observed=observed,
        active={name: observed[name] for name in view.active},
        leader_log=log._replace(
            errors=_lasting_errors.with_given_up(log.errors, errors.get(view.checked_leader or ""))
        ),
        earlier={**earlier, "import_errors": import_errors, "process_errors": errors},
    )
    return view._replace(activity=_standstill(view)[1])


def _connected(view: ClusterView) -> Observations:
    return {name: item for name, item in view.active.items() if view.state["nodes"][name]["connected"]}


def _standstill(view: ClusterView) -> tuple[list[Finding], Activity]:
    log = view.leader_log if view.checked_leader == view.leader else LeaderLog()
    findings, activity = _work.find(
        view.cluster,
        _connected(view),
        queue_of(view),
        view.earlier,
        view.settings["p2p_idle_limit"],
        view.plan["nat"],
        log,
    )
    return [_refusals.with_reasons(finding, log.refusals) for finding in findings], activity


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report work that stands still, and errors in the logs."""
    yield from _standstill(view)[0]
    for name, observation in view.observed.items():
        if observation["resources"]["killed_jobs"]:
            yield _killed_training(name, observation)
        # The errors of a process that is still joining must not cost it its grace period.
        if (
            view.state["nodes"][name]["connected"]
            or (process_age(observation) or 0.0) >= view.settings["p2p_join_grace"]
        ):
            yield from _recurring_errors.find(name, observation, name in view.disconnected)
    leader, report, log = view.checked_leader, view.report_of(view.checked_leader), view.leader_log
    if leader and report and not view.is_managed(leader):
        yield from _recurring_errors.evaluate(leader, log.errors, log.read_at, report, log.search_command)
        if misused := _wrong_work.disabled_selfplay(
            leader, view.cluster["hosts"].get(leader), report["selfplay_jobs"], None
        ):
            yield {**misused, "first": "ansible-playbook ringrift.p2p.diagnose"}
    leader, report = view.leader, view.report_of(view.leader)
    if not _work.is_cluster_halted(view.cluster, _connected(view), leader):
        yield from _queue.unreadable_queue(leader, report, queue_of(view))
        if leader and report and leader == view.state["leader"]:
            yield from _misjudged_cluster.find_on_leader(leader, report, view.state["quorum"]["ok"])


def _killed_training(node: str, observation: Observation) -> Finding:
    """Return the finding for a killed training. The cleaner that runs at a start ignores the data path."""
    lines, remedy = observation["resources"]["killed_jobs"], None
    if "[OrphanReaper]" in lines[-1]:
        remedy = (
            "Each start of the orchestrator kills the trainings whose parent is PID 1. Start the training again from "
            "a shell that keeps running, for example in tmux. For those that the orchestrator starts, run `protect`."
        )
    return _legacy_make.make("TRAINING_KILLED", node, lines, remedy=remedy, first=_commands.log_command(observation))
