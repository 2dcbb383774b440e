# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the nodes that should be working, and the queue from which they get their work. Pure."""

import statistics
import typing as t

from ....module_utils._cluster.work_queue import FinishedTraining, WorkQueue, WorkType
from ....module_utils._observation.schema import Observation
from ....module_utils._ringrift.launch import SELFPLAY_SWITCH, is_switched_on
from ..._base._host import Host
from ..._facts import _features, _running_work, _services, _version_text, _work_switches
from ..._facts._facts import Observations, has_code, has_no_job, has_only_selfplay
from .._view import ClusterView
from ..node import _gpus


class Work(t.NamedTuple):
    """What a check knows about the cluster's work."""

    now: float
    leader: str | None
    # This is None if no node could read it. The queue of any node but the leader means nothing.
    queue: WorkQueue | None
    # When each of the leader's models was written, by its file name. This is None if it has not listed them.
    models: t.Mapping[str, float] | None
    # The connected nodes with RingRift's orchestrator, without those that are halted.
    nodes: Observations
    is_halted: bool
    # This is `p2p_idle_limit`. It is infinite if the cluster is idle on purpose.
    limit: float
    # The version text that workers need, or None if the leader demands none or has not reported its own.
    leaders_version: str | None = None

    @property
    def types(self) -> t.Mapping[str, WorkType]:
        """The leader's items by their type."""
        return self.queue["types"] if self.queue else {}

    def trainings_of(self, name: str) -> list[FinishedTraining]:
        """Return the finished trainings of a node that the leader still lists."""
        return [item for item in self.queue["trainings"] if item["node"] == name] if self.queue else []

    def waiting_for(self, name: str, kind: str) -> int:
        """Return how many items of a type wait that are not reserved for another node."""
        items = self.types[kind]
        return items["waiting"] - sum(count for target, count in items["reserved_for"].items() if target != name)

    def has_room(self, name: str) -> bool:
        """Return whether a node is known to do nothing but self-play, and may claim more."""
        node = self.nodes[name]
        if node["is_cordoned"]:
            return False
        gpus = node["gpus"]["found"] if node["gpus"] else []
        # A GPU that computes without any job of the orchestrator runs a user's program, whatever its name.
        is_used_by_others = has_no_job(node) and any(not _gpus.is_unused(gpu) and gpu["utilization"] for gpu in gpus)
        return has_only_selfplay(node) and not (self.has_uncounted_work(name) or is_used_by_others)

    def has_uncounted_work(self, name: str) -> bool:
        """Return whether a node does work that its job counts lack, such as a gauntlet or a job in tmux."""
        return _running_work.has_uncounted_work(self.nodes[name], [self.queue] if self.queue else [])

    def has_other_version(self, name: str) -> bool:
        """Return whether the leader refuses a node's claims because of its version text."""
        return self.leaders_version is not None and _version_text.of_process(self.nodes[name]) not in (
            None,
            self.leaders_version,
        )

    def starts_selfplay(self, name: str) -> bool:
        """Return whether a node starts and claims self-play. Otherwise, its GPU is idle between trainings."""
        node = self.nodes[name]
        is_on = not _features.of(node).has_work_switches or is_switched_on(_work_switches.of(node).get(SELFPLAY_SWITCH))
        return is_on and can_do(node, "selfplay")

    def runs_gauntlet(self) -> bool:
        """Return whether a node reports a gauntlet. After an hour, the leader lists the item of one as waiting."""
        running = (work for node in self.nodes.values() for work in node["running_work"])
        return any((work["kind"], work["holder"]) == ("gauntlet", "internal") for work in running)


def work_of(view: ClusterView) -> Work:
    """Return the part of the view that the rules about work use."""
    # A voter that names no leader must not hide the queue of the only one that the others name.
    named = view.state["leaders_seen"]
    leader = view.state["leader"] or (named[0] if len(named) == 1 else None)
    queue = next(filter(None, (node["work_queues"].get(leader or "") for node in view.observed.values())), None)
    lists = [node["leader_models"][leader] for node in view.observed.values() if leader in node["leader_models"]]
    connected = {
        name: node for name, node in view.active.items() if view.state["nodes"][name]["connected"] and has_code(node)
    }
    # RingRift's emergency halt only stops one machine.
    halted = {name for name, node in connected.items() if node["halted"]}
    workers = {name for name, node in connected.items() if takes_work(node, view.cluster["hosts"][name])}
    is_halted = leader in halted or bool(halted and workers <= halted)
    features = _features.of_nodes([leader or ""], view.observed)[leader or ""]
    return Work(
        # The median ignores a node with a wrong clock.
        now=statistics.median_low([node["time"] for node in view.observed.values()] or [0.0]),
        leader=leader or view.leader,
        queue=queue,
        models=lists[0] if lists else None,
        nodes={name: node for name, node in connected.items() if not (is_halted or name in halted)},
        is_halted=is_halted,
        limit=view.settings["p2p_idle_limit"] or float("inf"),
        leaders_version=_version_text.reported(leader, view.observed) if features.requires_same_version else None,
    )


def disabled_work(host: Host) -> list[str]:
    """Return the types of work that a host's entry disables."""
    enabled = {"training": host["training_enabled"], "selfplay": host["selfplay_enabled"]}
    return [work_type for work_type, value in enabled.items() if value is False]


def takes_work(observation: Observation, host: Host) -> bool:
    """Return whether a node is meant to ask the leader for work."""
    view = observation["view"]
    is_worker = len(disabled_work(host)) < 2 and not (host["coordinator"] or "coordinator" in (host["role"] or ""))
    capabilities = view["capabilities"] if view else None
    is_overridden = observation["orchestrator"]["role_override"] and not can_do(observation, "training", "selfplay")
    is_worker = is_worker and not _services.use_gpu(observation)
    return is_worker and not (capabilities == [] or is_overridden or (view and view["role"] == "leader"))


def can_do(observation: Observation, *kinds: str) -> bool:
    """Return whether a node may do one of these kinds of work. Today's RingRift reports that, whatever decides it."""
    capabilities = observation["view"]["capabilities"] if observation["view"] else None
    is_known = capabilities is not None and _features.of(observation).reports_its_work
    return not (is_known and set(kinds).isdisjoint(capabilities or ()))
