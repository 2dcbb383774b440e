# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Predict who leads RingRift's orchestrators after a rollback, and choose the hosts file that they get. Pure."""

import hashlib
import posixpath
import typing as t

from ....module_utils._cluster import view
from ....module_utils._generation.managed_files import SETTINGS
from ....module_utils._generation.restored_state import HostsFileRequest
from ....module_utils._node import hosts_digest
from ....module_utils._observation.schema import Observation
from ....module_utils._ringrift.launch import COORDINATOR_VARIABLE, RAFT_VARIABLE
from ....module_utils._starts.environment_files import is_true
from ....module_utils._starts.mechanisms import MechanismKind
from ..._base import _text
from ..._base._task_results import ConfigResult
from ..._desired._desired_state import DesiredNode
from ..._diagnosis.node._config_drift import HOSTS_FILE_SUFFIX
from ..._facts import _facts
from ..._facts._facts import Observations
from ..._hosts_file._types import Cluster
from ..._records._run_types import LeaderPart
from . import _leader_change, _node_work

_STARTERS: tuple[MechanismKind, ...] = ("unit", "supervisord", "cron", "on_start")


class RestoredLeadership(t.NamedTuple):
    """The configuration of leadership that a rollback restores."""

    # The preferred leader in every node's hosts file afterwards.
    preferred: str | None
    # The nodes that get the coordinator variable, or keep it, and have led with it alone.
    coordinators: frozenset[str]
    # The nodes whose restored files were the cause of a second leader, each with that cause.
    second_leaders: dict[str, str]


def restored_leadership(
    previews: t.Mapping[str, ConfigResult],
    observations: Observations,
    cluster: Cluster,
    leaders: frozenset[str],
    backup: str | None,
    keeps_hosts_file: bool = False,
) -> RestoredLeadership:
    """Return what the previews restore.

    `leaders` lead now. `backup` is the operator's hosts file, if that is restored.
    """
    previews = {name: preview for name, preview in previews.items() if preview.get("previous") and name in observations}
    with_variable = {
        name for name in previews if _has_variable_afterwards(previews[name], observations[name], keeps_hosts_file)
    }
    regaining = {name for name in with_variable if not _facts.coordinator_settings(observations[name])}
    losing = {name for name in previews.keys() - with_variable if _facts.coordinator_settings(observations[name])}
    sole_leaders = sorted(name for name in regaining if _was_healthy(previews[name]))
    if keeps_hosts_file and _leader_change.preferred_by_nodes(observations):
        sole_leaders = []
    # The old copy on any other node is merely stale, and must not decide who leads.
    own_copies = [copy for name in (*sole_leaders, *sorted(leaders)) for copy in _own_preference(previews.get(name))]
    if backup is None:
        # The nodes within the limit may have missed a failover.
        is_active = cluster["preferred_leader"] in leaders
        current = cluster["preferred_leader"] if is_active else _leader_change.preferred_by_nodes(observations)
        preferred = next(iter(own_copies), current)
    else:
        preferred = hosts_digest.preferred_leader(backup)
        if preferred and preferred in losing:
            # The run has made this node the leader, so the backup already has the operator's edit.
            preferred = next(filter(None, _own_preference(previews[preferred])), preferred)
    if sole_leaders and preferred not in (None, *sole_leaders):
        # The operator had edited the file before that run.
        preferred = sole_leaders[0]
    second_leaders = dict.fromkeys(
        sorted(regaining - {preferred, *sole_leaders}), f"it would get {COORDINATOR_VARIABLE}=true back"
    )
    voters = cluster["voters"]
    enabled = [name for name in voters if name in previews and _enables_raft(previews[name], observations[name])]
    written = {name: observations[name]["written"]["environment"] for name in voters if name in observations}
    staying_off = [name for name in written if written[name].get(RAFT_VARIABLE) == "false" and name not in enabled]
    # Raft elects nobody without a quorum.
    for name in enabled if len(voters) - len(staying_off) >= view.quorum_size(voters) else ():
        second_leaders.setdefault(name, "Raft would be enabled on it again")
    coordinators = (with_variable - regaining) | (regaining & {preferred, *sole_leaders})
    return RestoredLeadership(preferred, frozenset(coordinators), second_leaders)


def edit_against_second_leader(name: str, preview: ConfigResult, observation: Observation, is_removal: bool) -> str:
    """Return what the operator has to edit before a node gets its earlier files back. It is empty if no edit helps."""
    if preview.get("generation") or not (is_removal or _keeps_own_startup(preview, observation)):
        return ""
    if lines := coordinator_lines(preview, observation):
        return f"On {name}, delete {COORDINATOR_VARIABLE} from {_text.one_line(' and '.join(lines))}."
    if _enables_raft(preview, observation):
        return f"On {name}, uninstall pysyncobj, or give its own unit a drop-in with Environment={RAFT_VARIABLE}=false."
    return ""


def effects(
    restored: RestoredLeadership,
    previews: t.Mapping[str, ConfigResult],
    restart: t.Iterable[str],
    observations: Observations,
    leaders: frozenset[str],
) -> _leader_change.Effects:
    """Return what the rollback of the nodes in `restart` does to leadership."""
    restarted = {
        name for name in restart if not _node_work.are_files_unused(previews[name], observations[name]["running"])
    }
    claiming = restarted & {restored.preferred, *restored.coordinators}
    # A node that did not run with these files may not start.
    taking_over = {name for name in claiming if (previews[name].get("situation") or {}).get("answered") is not False}
    # If no other node will lead, the current leader keeps its forced-leader flag.
    is_replaced = bool(taking_over or leaders - restarted)
    return _leader_change.Effects(
        leader=restored.preferred or min(restored.coordinators, default=None),
        taking_over=frozenset(taking_over),
        stepping_down=frozenset(restarted - claiming if is_replaced else ()),
        prepares_leader=_leader_change.changes_preference(restored.preferred, observations),
    )


def leader_part(planned: _leader_change.Effects, leaders: frozenset[str]) -> LeaderPart:
    """Return who leads after a rollback. It only waits for a leader if it moves leadership to a single node."""
    successor = planned.leader if planned.leader in planned.taking_over - leaders else None
    needed = sorted({*filter(None, [successor]), *(planned.stepping_down & leaders)})
    moves = bool(needed) and (leaders - planned.stepping_down) | planned.taking_over == {planned.leader}
    return {
        "leader": planned.leader if moves else None,
        "successor": successor,
        "moves_leader": moves,
        "leader_needs": needed if moves else [],
        "unsolvable_problems": [],
    }


def hosts_file_requests(
    nodes: t.Mapping[str, DesiredNode], content: str | None, preferred: str | None
) -> dict[str, HostsFileRequest]:
    """Return the hosts file that each node must have after a rollback, because gossip spreads any node's copy.

    `content` spreads as the newest file. Without it, a node has its own copy. Both get the `preferred` leader.
    """
    return {
        name: {
            "path": f"{node.settings['path']}{HOSTS_FILE_SUFFIX}",
            "content": None if node.settings["hosts_content"] else content,
            "preferred_leader": preferred,
        }
        for name, node in nodes.items()
        if _facts.has_code(node.observation)
    }


def any_differs(requests: t.Mapping[str, HostsFileRequest], observations: Observations) -> bool:
    """Return whether any node has another hosts file than the requested one."""
    for name, request in requests.items():
        copy, content = observations[name]["hosts_file"], request["content"]
        digest = hashlib.sha256(content.encode("utf-8")).hexdigest() if content else copy["sha256"]
        if copy["exists"] and (copy["sha256"], copy["preferred_leader"]) != (digest, request["preferred_leader"]):
            return True
    return False


def _own_preference(preview: ConfigResult | None) -> list[str | None]:
    """Return the preferred leader of the hosts file that a node's rollback restores. Empty if it restores none."""
    restores = preview.get("restores") if preview else None
    return [restores["preferred_leader"]] if restores and restores["hosts_file"] else []


def _was_healthy(preview: ConfigResult) -> bool:
    """Return whether the node was connected to a cluster with one leader, before the run that is undone."""
    situation = preview.get("situation") or {}
    return situation.get("leader_agreed") is True and situation.get("connected") is True


def _has_variable_afterwards(preview: ConfigResult, observation: Observation, is_removal: bool) -> bool:
    restores = preview.get("restores")
    if not restores:
        return bool(_facts.coordinator_settings(observation))
    if restores["variables"] is not None:
        return is_true(restores["variables"].get(COORDINATOR_VARIABLE))
    stored = (preview.get("situation") or {}).get("coordinator")
    if is_removal or (stored and not _was_healthy(preview) and _keeps_own_startup(preview, observation)):
        # The operator may have deleted the variable from the node's own files since.
        keeps_variable = stored and _facts.coordinator_settings(observation)
        return bool(keeps_variable or coordinator_lines(preview, observation))
    # The operator may have added it since, and earlier releases did not store it.
    return bool(stored or coordinator_lines(preview, observation))


def _keeps_own_startup(preview: ConfigResult, observation: Observation) -> bool:
    """Return whether the node's own unit starts it after a rollback, and no restored file can set the variable."""
    rewritten, restores = _rewritten_paths(preview), preview.get("restores")
    units = (item for item in observation["start_mechanisms"] if item["kind"] == "unit" and item["active"])
    has_dotenv = any(posixpath.basename(path).startswith(".env") for path in rewritten)
    is_restored = has_dotenv or (restores and restores["sets_coordinator"])
    return not is_restored and any(unit["location"] not in rewritten for unit in units)


def coordinator_lines(preview: ConfigResult, observation: Observation) -> list[str]:
    """Return where the node's own files set the coordinator variable, even while managed ones override it."""
    restores, had_variable = preview.get("restores"), (preview.get("situation") or {}).get("coordinator")
    active = {mechanism["location"] for mechanism in observation["start_mechanisms"] if mechanism["active"]}
    rewritten = _rewritten_paths(preview)
    lines = []
    for setting in observation["coordinator_environment"]:
        is_own = setting["location"] not in (SETTINGS, *rewritten) and not _facts.is_from_dotenv(setting)
        is_used = had_variable is not False or setting["location"] in active
        if is_true(setting["value"]) and setting["line"] and is_own and is_used:
            lines.append(f"{setting['location']}:{setting['line']}")
    if restores and restores["sets_coordinator"] and had_variable is not False:
        lines += restores.get("coordinator_files", ["its original files"])
    return lines


def _enables_raft(preview: ConfigResult, observation: Observation) -> bool:
    restores = preview.get("restores")
    if not restores or not observation["orchestrator"]["engines"]["pysyncobj"]:
        return False
    before, after = observation["written"]["environment"], restores["variables"] or {}
    loses_variable = before.get(RAFT_VARIABLE) == "false" and after.get(RAFT_VARIABLE) != "false"
    return loses_variable and not _disables_raft_itself(preview, observation)


def _disables_raft_itself(preview: ConfigResult, observation: Observation) -> bool:
    """Return whether Raft stays off after the rollback: as a run has installed the node, or by a file of its unit.

    Other mechanisms prove nothing: their environment includes the managed variables, as that of the process does.
    """
    rewritten = _rewritten_paths(preview)
    kept = [item for item in observation["start_mechanisms"] if item["active"] and item["location"] not in rewritten]
    if observation["orchestrator"]["base_python"] and not any(item["kind"] in _STARTERS for item in kept):
        # The node's `.env.local` has the switch. After release 3.0.0, the last command runs again with its variables.
        return True
    units = {item["name"] for item in kept if item["kind"] == "unit"}
    files = [item for item in kept if item["kind"] in ("drop_in", "environment_file") and item["name"] in units]
    values = [item["environment"][RAFT_VARIABLE] for item in files if RAFT_VARIABLE in item["environment"]]
    return bool(values) and not any(map(is_true, values))


def _rewritten_paths(preview: ConfigResult) -> set[str]:
    return {change["path"] for change in preview.get("files") or () if change["action"] != "unchanged"}
