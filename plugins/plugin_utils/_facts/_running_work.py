# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the work that runs on a node, for the diagnosis and the plan. Pure."""

import typing as t

from ...module_utils._cluster.work_queue import WorkQueue
from ...module_utils._observation.schema import Observation
from ...module_utils._service.busy import JobKind, Work
from ._facts import has_code, process_age

# Items of these types run as processes, which the node finds itself.
_RUN_AS_PROCESS = ("selfplay", "training")


def of_node(observation: Observation, queues: t.Iterable[WorkQueue]) -> list[Work]:
    """Return all work on a node. `queues` are those of the leaders."""
    running = [*observation["running_work"], *only_in_queue(observation, queues)]
    for kind, count in observation["jobs"].items():
        # A node counts all of its job processes, but only lists the oldest.
        listed = sum(work["kind"] == kind and work["holder"] not in ("internal", "user") for work in running)
        unlisted: Work = {"kind": t.cast(JobKind, kind), "holder": "orchestrator", "seconds": None, "may_train": False}
        running += [unlisted] * min((count or 0) - listed, 1000) if kind in t.get_args(JobKind) else []
    return running


def only_in_queue(observation: Observation, queues: t.Iterable[WorkQueue]) -> list[Work]:
    """Return the work inside an orchestrator whose log shows none. The log is better, because claims expire."""
    if observation["logs_work"] or not has_code(observation):
        return []
    running: list[Work] = []
    for queue in queues:
        for work_type, items in queue["types"].items():
            age = items["running_on"].get(observation["node_id"])
            if work_type not in _RUN_AS_PROCESS and age is not None and age < (process_age(observation) or 0.0):
                kind: JobKind = "gauntlet" if work_type == "gauntlet" else "other"
                running.append({"kind": kind, "holder": "internal", "seconds": age, "may_train": False})
    return running


def has_uncounted_work(observation: Observation, queues: t.Iterable[WorkQueue]) -> bool:
    """Return whether a node does work that its job counts lack: inside its orchestrator, or for a user.

    The preparation of a training does not count, because it may be failing again and again.
    """
    return any(
        work["holder"] == "user" or (work["holder"] == "internal" and work["kind"] != "training")
        for work in of_node(observation, queues)
    )


def is_unknown(observation: Observation) -> bool:
    """Return whether the node's jobs could not be checked."""
    return None in observation["jobs"].values()
