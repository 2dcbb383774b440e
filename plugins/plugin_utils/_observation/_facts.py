# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Questions about an observation that several rules of the diagnosis ask. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.view import View
from ...module_utils._observation.shapes import Observation
from ...module_utils._service.processes import ShownProcess
from ...module_utils._starts.environment import is_true
from ...module_utils._starts.found import CoordinatorSetting
from .._hosts_file._shapes import Cluster

# {node: what it reports}
Observations = t.Mapping[str, Observation]
# {node: its view}, None for a node that was asked and did not answer.
Views = t.Mapping[str, t.Optional[View]]
# How many voters RingRift's own software needs for an election. Its coordinator leads without any other.
FIELD_VOTERS_NEEDED = 2
DOTENV = (".env.local", ".env")
# Since February 2026, the software only reads the coordinator switch from its process environment.
DOTENV_IGNORED_SINCE = 1769904000.0


def answers(observation: Observation | None) -> bool:
    """Whether the node's own orchestrator answered on the node."""
    return bool(observation and observation["view"] and observation["view"]["answers"])


def has_heard(view: View | None, name: str) -> bool:
    """Return whether the view shows a heartbeat of this peer within its window."""
    return view is not None and name in view["peers"] and view["peers"][name]["moved"]


def reported_voters(observation: Observation) -> list[str]:
    """Return the voters that the node's orchestrator counts. The list is empty if it has not reported any."""
    view = observation["view"]
    return (view["voter_node_ids"] if view else None) or []


def has_file(observation: Observation, path: str) -> bool:
    """Return whether the node has reported that a file exists."""
    return path in observation["files"] and observation["files"][path]["exists"]


def file_digest(observation: Observation, path: str) -> str | None:
    """Return the digest of a file, or None if the node has reported none."""
    return observation["files"][path]["sha256"] if path in observation["files"] else None


def file_mode(observation: Observation, path: str) -> str | None:
    """Return the mode of a file in octal digits, or None if the node has reported none."""
    return observation["files"][path]["mode"] if path in observation["files"] else None


def answering_name(observation: Observation) -> str | None:
    """The name that the orchestrator gives itself. None if it does not answer."""
    health, view = observation["health"], observation["view"]
    return (health["node_id"] if health else None) or (view["other_name"] if view else None)


def orchestrators(observation: Observation) -> list[ShownProcess]:
    """The node's orchestrator processes, without their children."""
    found = [item for item in observation["processes"] if item["kind"] == "orchestrator"]
    pids = {item["pid"] for item in found}
    return [item for item in found if item["ppid"] not in pids]


def process_age(observation: Observation) -> float | None:
    """Seconds since the newest orchestrator process started. None if there is none."""
    started = [item["started_at"] for item in orchestrators(observation) if item["started_at"]]
    return max(0.0, observation["time"] - max(started)) if started else None


def is_field(observation: Observation) -> bool:
    """Whether the node has RingRift's own software, and not the embedded orchestrator."""
    return observation["orchestrator"]["kind"] == "field"


def has_orchestrator(observation: Observation) -> bool:
    """Whether an orchestrator is installed or running on the node."""
    return bool(observation["orchestrator"]["kind"] or orchestrators(observation))


def runs_field(observations: Observations, views: Views) -> bool:
    """Whether the cluster runs RingRift's own software, which the embedded orchestrator can't join.

    If none of the observed nodes has an orchestrator, the answers of the others show it: only the embedded one reports
    whether it votes.
    """
    kinds = {item["orchestrator"]["kind"] for item in observations.values()} - {None}
    if kinds:
        return "field" in kinds
    return any(view and view["answers"] and view["voting"] is None for view in views.values())


def unknown_leader(cluster: Cluster, observations: Observations) -> str | None:
    """The preferred leader that no hosts file lists and no node hears of: misspelt, or a machine that is off."""
    name = cluster["preferred_leader"]
    if not name or name in cluster["hosts"]:
        return None
    heard = any(name in item["unexpected"] or has_heard(item["view"], name) for item in observations.values())
    return None if heard else name


def coordinates(observation: Observation) -> list[CoordinatorSetting]:
    """The settings that make the node a coordinator, now or after its next start."""
    time = observation["orchestrator"]["revision_time"]
    ignored = is_field(observation) and time is not None and time >= DOTENV_IGNORED_SINCE
    return [
        item
        for item in observation["coordinator_environment"]
        if is_true(item["value"])
        and item["effective"]
        and not (ignored and item["location"].rpartition("/")[2] in DOTENV)
    ]
