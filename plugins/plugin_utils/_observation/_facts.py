# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Questions about an observation that several rules of the diagnosis ask. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._starts.environment import is_true

# An observation, or another part of what is known. Playbooks for the first release may pass it without newer keys.
Known = t.Mapping[str, t.Any]

# How many voters RingRift's own software needs for an election. Its coordinator leads without any other.
FIELD_VOTERS_NEEDED = 2
DOTENV = (".env.local", ".env")
# Since February 2026, the software only reads the coordinator switch from its process environment.
DOTENV_IGNORED_SINCE = 1769904000.0


def section(observation: Known, key: str) -> dict[str, t.Any]:
    """A part of the data. Empty if it is missing or was not observed."""
    return observation.get(key) or {}


def answers(observation: Known | None) -> bool:
    """Whether the node's own orchestrator answered on the node."""
    return bool(observation and section(observation, "view").get("answers"))


def answering_name(observation: Known) -> str | None:
    """The name that the orchestrator gives itself. None if it does not answer."""
    name = section(observation, "health").get("node_id")
    if name:
        return str(name)
    # The view has it as an error, if the name is another node's.
    error = str(section(observation, "view").get("error") or "")
    return error.partition("answers under the name ")[2] or None


def orchestrators(observation: Known) -> list[dict[str, t.Any]]:
    """The node's orchestrator processes, without their children."""
    found = [item for item in observation.get("processes") or [] if item.get("kind") == "orchestrator"]
    pids = {item.get("pid") for item in found}
    return [item for item in found if item.get("ppid") not in pids]


def process_age(observation: Known) -> float | None:
    """Seconds since the newest orchestrator process started. None if there is none."""
    started = [item["started_at"] for item in orchestrators(observation) if item.get("started_at")]
    return max(0.0, observation.get("time", 0.0) - max(started)) if started else None


def is_field(observation: Known) -> bool:
    """Whether the node has RingRift's own software, and not the embedded orchestrator."""
    return section(observation, "orchestrator").get("kind") == "field"


def has_orchestrator(observation: Known) -> bool:
    """Whether an orchestrator is installed or running on the node."""
    return bool(section(observation, "orchestrator").get("kind") or orchestrators(observation))


def runs_field(observations: t.Mapping[str, Known], views: t.Mapping[str, Known | None]) -> bool:
    """Whether the cluster runs RingRift's own software, which the embedded orchestrator can't join.

    If none of the observed nodes has an orchestrator, the answers of the others show it: only the embedded one reports
    whether it votes.
    """
    kinds = {section(item, "orchestrator").get("kind") for item in observations.values()} - {None}
    if kinds:
        return "field" in kinds
    return any(view and view.get("answers") and view.get("voting") is None for view in views.values())


def unknown_leader(cluster: Known, observations: t.Mapping[str, Known]) -> str | None:
    """The preferred leader that no hosts file lists and no node hears of: misspelt, or a machine that is off."""
    name = cluster.get("preferred_leader")
    heard = any(
        name in section(item, "unexpected") or section(section(section(item, "view"), "peers"), str(name)).get("moved")
        for item in observations.values()
    )
    return None if not name or name in cluster["hosts"] or heard else str(name)


def coordinates(observation: Known) -> list[Known]:
    """The settings that make the node a coordinator, now or after its next start."""
    time = section(observation, "orchestrator").get("revision_time")
    ignored = is_field(observation) and time is not None and time >= DOTENV_IGNORED_SINCE
    return [
        item
        for item in observation.get("coordinator_environment") or []
        if is_true(item.get("value"))
        and item.get("effective", True)
        and not (ignored and str(item.get("location")).rpartition("/")[2] in DOTENV)
    ]
