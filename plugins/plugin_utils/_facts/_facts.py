# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read facts from observations that several rules of the plan and the diagnosis need.

All functions are pure.
"""

import re
import typing as t

from ...module_utils._cluster.view import View
from ...module_utils._observation.schema import Observation
from ...module_utils._ringrift.layout import DOTENV_FILES
from ...module_utils._starts.environment_files import is_true
from ...module_utils._starts.mechanisms import CoordinatorSetting
from ...module_utils._starts.processes import PublicProcess
from .._hosts_file._types import Cluster

# {node: what it reports}
Observations = t.Mapping[str, Observation]
# {node: its view}. The view is None if the node was queried and did not respond.
Views = t.Mapping[str, View | None]
# How many voters RingRift's orchestrator needs for an election. Its coordinator leads even without other voters.
UPSTREAM_MIN_VOTERS = 2
# Since February 2026, RingRift's orchestrator reads the coordinator variable only from its process environment.
DOTENV_IGNORED_SINCE = 1769904000.0
# The error of a probe whose result a playbook has left out of its own observation.
NOT_REPORTED = "not reported"
# A service has restarted a crashed orchestrator within this many seconds.
RESTART_SECONDS = 60.0


def responds(observation: Observation | None) -> bool:
    """Return whether the node's orchestrator responded to a local probe."""
    return bool(observation and observation["view"] and observation["view"]["answers"])


def has_heartbeat(view: View | None, name: str) -> bool:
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


def reported_node_id(observation: Observation) -> str | None:
    """Return the node ID that the orchestrator reports, or None if it does not respond."""
    health, view = observation["health"], observation["view"]
    return (health["node_id"] if health else None) or (view["other_name"] if view else None)


def orchestrator_processes(observation: Observation) -> list[PublicProcess]:
    """Return the node's orchestrator processes, without their children."""
    processes = [process for process in observation["processes"] if process["kind"] == "orchestrator"]
    pids = {process["pid"] for process in processes}
    return [process for process in processes if process["ppid"] not in pids]


def process_age(observation: Observation) -> float | None:
    """Return the seconds since the newest orchestrator process started, or None if there is none."""
    start_times = [process["started_at"] for process in orchestrator_processes(observation) if process["started_at"]]
    return max(0.0, observation["time"] - max(start_times)) if start_times else None


def has_code(observation: Observation) -> bool:
    """Return whether the node is known to have the code of RingRift's orchestrator."""
    return observation["orchestrator"]["kind"] == "field"


def has_deployed_code(observation: Observation) -> bool:
    """Return whether the node runs code that a release before 4.0.0 has copied from the controller."""
    software = observation["orchestrator"]
    return has_code(observation) and bool(software["release"]) and software["folder"] == f"{software['path']}/current"


def has_orchestrator(observation: Observation) -> bool:
    """Return whether an orchestrator is installed or running on the node."""
    return bool(observation["orchestrator"]["kind"] or orchestrator_processes(observation))


def is_commit(text: str | None) -> bool:
    """Return whether a node's text is the full ID of a commit. Git would take other text for an option or a name."""
    return bool(re.fullmatch(r"[0-9a-f]{40}|[0-9a-f]{64}", text or ""))


def has_started(observation: Observation) -> bool:
    """Return whether the machine runs an orchestrator, or has been set up to."""
    return bool(observation["written"]["generation"] or observation["service"]["installed"] or observation["processes"])


def is_fresh(observation: Observation) -> bool:
    """Return whether a run has installed the node, and it has never started."""
    return bool(observation["orchestrator"]["base_python"]) and not has_started(observation)


def unknown_preferred_leader(cluster: Cluster, observations: Observations) -> str | None:
    """Return the preferred leader if it is not in the hosts file and no node sees it.

    Either its name is misspelt, or the machine is off.
    """
    name = cluster["preferred_leader"]
    if not name or name in cluster["hosts"]:
        return None
    is_seen = any(
        name in observation["unexpected"] or has_heartbeat(observation["view"], name)
        for observation in observations.values()
    )
    return None if is_seen else name


def coordinator_settings(observation: Observation) -> list[CoordinatorSetting]:
    """Return the settings that make the node a coordinator, now or after its next start."""
    revision_time = observation["orchestrator"]["revision_time"]
    ignores_dotenv = has_code(observation) and revision_time is not None and revision_time >= DOTENV_IGNORED_SINCE
    return [
        setting
        for setting in observation["coordinator_environment"]
        if is_true(setting["value"]) and setting["effective"] and not (ignores_dotenv and is_from_dotenv(setting))
    ]


def is_from_dotenv(setting: CoordinatorSetting) -> bool:
    """Return whether the orchestrator loads a setting itself, so that it is not in the environment of its process."""
    return setting["location"].rpartition("/")[2] in DOTENV_FILES


def was_stopped(observation: Observation) -> bool:
    """Return whether the node has the keeper's files, and its service was stopped instead of having failed."""
    protection, service = observation["protection"], observation["service"]
    has_keeper_files = protection is not None and protection["hang_seconds"] is not None
    has_failed = (service["state"] or "").startswith(("failed", "FATAL", "EXITED"))
    # A unit is also inactive for a moment while systemd restarts it after a crash.
    since = max(observation["time"] - RESTART_SECONDS, observation["journal"]["requested_at"] or 0.0)
    has_failed = has_failed or any(
        crash["status"] and crash["time"] > since for crash in observation["journal"]["exits"]
    )
    return has_keeper_files and not (service["active"] or has_failed or observation["running"]["pid"])


def has_no_job(observation: Observation) -> bool:
    """Return whether the node is known to run no job."""
    return all(count == 0 for count in observation["jobs"].values())


def has_only_selfplay(observation: Observation) -> bool:
    """Return whether the node is known to run no training, nor a job that may be preparing one."""
    return all(count == 0 for kind, count in observation["jobs"].items() if kind != "selfplay")


def health_route_fails(observation: Observation) -> bool:
    """Return whether the orchestrator has a status, but only a server error for its health."""
    return responds(observation) and observation["health_error_kind"] == "server_error"
