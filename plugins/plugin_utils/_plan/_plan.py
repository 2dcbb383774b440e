# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the cluster: seeds, relays, the coordinator, and corrections of the hosts file. Pure.

`docs/seeds.md` says how seeds and relays are chosen. `_shapes.ClusterPlan` describes the result.
"""

from __future__ import annotations

import collections
import hashlib
import json
import typing as t

from ...module_utils._node.address import is_overlay, join_host_port, split_host_port
from ...module_utils._node.command import SERVICE
from ...module_utils._observation.shapes import Observation
from .._base import _providers
from .._base._host import Host
from .._base._node_plan import Advertised, NodeClass, NodePlan, PeerLists
from .._base._settings import PinnedSeed
from .._hosts_file._hosts_edit import Edits
from .._hosts_file._shapes import Cluster
from .._hosts_file._values import RELAY_KEYS
from .._observation import _facts, _presence
from . import _own_addresses, _reach, _relays, _seeds, _succession
from ._reach import Verdict
from ._shapes import ClusterPlan, Pin

DEFAULT_SEEDS_MINIMUM = 3
# A node keeps its seeds if live ones of this many providers are among them.
SEED_PROVIDERS = 2
# Addresses that a node tries in one call of `node_info`. It tries all at once, so that the call takes two seconds.
CANDIDATES_LIMIT = 64
RELAYS_CHECKED = 16
# Keys of a hosts file's entry that don't matter to the running process.
_NOT_IN_DIGEST = ("p2p_maintenance", "p2p_voter", "force_relay_mode", *RELAY_KEYS)


class PlanError(ValueError):
    """The settings of the plan are wrong. `faults` has one sentence for each fault."""

    def __init__(self, faults: t.Sequence[str]) -> None:
        self.faults = list(faults)
        super().__init__("; ".join(self.faults))


class Options(t.TypedDict, total=False):
    """What a caller may set. `_Settings` describes the options, and `checked_settings` has the defaults."""

    pinned_seeds: t.Sequence[PinnedSeed]
    seeds_minimum: int
    seeds_count: int
    relay_capacity: int | None
    add_relays: bool
    touch: t.Collection[str]
    away: t.Collection[str]
    working: t.Collection[str]
    limited: bool
    unresponsive: t.Collection[str]


class _Settings(t.NamedTuple):
    pins: list[Pin]
    seeds_minimum: int
    seeds_count: int
    # How many clients a relay serves.
    relay_capacity: int
    add_relays: bool
    # Nodes that the run may change. None: all.
    touch: t.Collection[str] | None
    # Nodes that can't be reached, but were seen not long ago.
    away: t.Collection[str]
    # Nodes that are in the cluster, as far as anybody can tell.
    working: t.Collection[str]
    # Whether the run leaves out voters, whose settings it can't know.
    limited: bool
    # Voters outside the limit that do not respond. The run will not repair them, so no node may depend on them.
    unresponsive: t.Collection[str]


def checked_settings(settings: Options) -> _Settings:
    """The settings with their defaults. Their types are right already. Raises PlanError."""
    faults: list[str] = []
    pins: list[Pin] = []
    for index, item in enumerate(settings.get("pinned_seeds") or ()):
        try:
            address = join_host_port(*split_host_port(str(item.get("address"))))
            pins.append({"address": address, "node": item.get("node")})
        except ValueError as exc:
            faults.append(f"pinned_seeds[{index}].address: {exc}")
    count, capacity = settings.get("seeds_count", _seeds.SEEDS_TRIED), settings.get("relay_capacity")
    limits = (
        ("seeds_count", count, _seeds.SEEDS_TRIED),
        ("seeds_minimum", settings.get("seeds_minimum", 1), count),
        ("relay_capacity", 1 if capacity is None else capacity, 1000000),
    )
    for name, value, most in limits:
        if not 1 <= value <= most:
            faults.append(f"{name}: a whole number from 1 to {most} is needed, not {value!r}")
    if faults:
        raise PlanError(faults)
    return _Settings(
        pins=pins,
        seeds_minimum=settings.get("seeds_minimum", min(DEFAULT_SEEDS_MINIMUM, count)),
        seeds_count=count,
        relay_capacity=capacity or _relays.DEFAULT_CAPACITY,
        add_relays=settings.get("add_relays", False),
        touch=settings.get("touch"),
        away=frozenset(settings.get("away", ())),
        working=settings.get("working", ()),
        limited=settings.get("limited", False),
        unresponsive=settings.get("unresponsive", ()),
    )


def plan(
    cluster: Cluster, observations: t.Mapping[str, Observation] | None = None, settings: Options | None = None
) -> ClusterPlan:
    """The plan for a cluster. The same input always gives the same plan.

    Raises PlanError.
    """
    return _Planner(cluster, observations or {}, checked_settings(settings or {})).result()


class _Planner:
    """The parts of the plan. Each uses those before it."""

    def __init__(self, cluster: Cluster, observations: t.Mapping[str, Observation], settings: _Settings) -> None:
        self.cluster, self.settings = cluster, settings
        self.members = {name: host for name, host in cluster["hosts"].items() if host["belongs"]}
        self.declared = cluster["declared_coordinators"]
        self.unmanaged = [name for name, host in cluster["hosts"].items() if host["provider"] in _providers.UNMANAGED]
        self.observations = {name: item for name, item in observations.items() if name in self.members}
        self.is_field = _facts.runs_field(self.observations, {})
        # The nodes that are coordinators now.
        self.present = sorted(name for name, item in self.observations.items() if _facts.coordinates(item))
        self.working = set(settings.working)
        self.touched: t.Collection[str] = self.members if settings.touch is None else set(settings.touch)
        # A pinned address with a node's name only counts in clusters that have this node.
        self.pins = [item for item in settings.pins if item["node"] in (None, *cluster["hosts"])]
        self.reach = _reach.Reach(self.members, self.observations, settings.away, self.working, settings.unresponsive)
        self.ranked = _seeds.ranked_hosts(self.members, self.reach.blocked)
        self.seeds = {
            kind: _seeds.SeedPlan(
                kind, self.reach, cluster["hosts"], self.ranked, self.pins, settings.seeds_count, settings.seeds_minimum
            )
            for kind in _reach.CLASSES
        }
        self.kept = self._kept_lists()
        may_change = [name for name in self.members if name in self.touched and not self._continues(name)]
        self.relays = _relays.RelayPlan(self.reach, settings.relay_capacity, settings.add_relays, may_change, self.kept)
        self.edits = self._edits()
        self.views = _presence.responding_views(self.observations)
        views = (item["view"] for item in self.observations.values())
        self.followers = collections.Counter(view["leader_id"] for view in views if view)
        self.coordinator = self._coordinator()
        self.leader = self._leader()

    def result(self) -> ClusterPlan:
        nodes = {name: self._node(name, host) for name, host in self.members.items()}
        if self.leader and self.leader == self.cluster["preferred_leader"]:
            for name in _succession.former_leaders(self.leader, self.observations):
                nodes[name]["steps_down"] = True
        changeable = {name: item for name, item in self.observations.items() if name in self.touched}
        return {
            "seeds": {kind: item.result() for kind, item in self.seeds.items()},
            "relays": self.relays.result(),
            "nat": self.reach.nat,
            "candidates": self._candidates(),
            "nodes": nodes,
            "edits": self.edits,
            "coordinator": self.coordinator,
            "leader": self.leader,
            "standby": _succession.standby(self.cluster, changeable, self.reach.blocked),
        }

    def _kept_lists(self) -> dict[str, PeerLists]:
        """The lists of working nodes that are good enough to stay."""
        minimum = min(self.settings.seeds_minimum, len(self.members) - 1)
        found = {}
        for name in sorted(self.working & self.observations.keys()):
            lists = _lists_in_use(self.observations[name])
            if self._are_good(lists, _reach.node_class(self.members[name]), minimum):
                found[name] = lists
        return found

    def _continues(self, name: str) -> bool:
        """Whether a node works with the relays that it has, and none of them is gone for long. Then it keeps them."""
        relays = set(self.members[name]["relays"])
        present = all(relay in self.working or relay in self.settings.away for relay in relays)
        stay = present and not relays.isdisjoint(self.working)
        return name in self.working and len(relays) > 1 and stay

    def _are_good(self, lists: PeerLists, kind: NodeClass, minimum: int) -> bool:
        """Whether enough seeds of two providers answer or are only away, and a relay answers, if there are relays."""
        verdicts = {address: self.reach.verdict(address, kind) for address in lists["peers"]}
        live = {address for address, verdict in verdicts.items() if verdict in _reach.LIVE}
        good = live | {address for address, verdict in verdicts.items() if verdict == Verdict.AWAY}
        owners = {self.reach.owner(address) for address in good}
        providers = {self.members[owner]["provider"] for owner in owners if owner and owner in self.members}
        if not live or len(good) < minimum or len(providers) < min(SEED_PROVIDERS, minimum):
            return False
        return not lists["relay_peers"] or not live.isdisjoint(lists["relay_peers"])

    def _edits(self) -> Edits:
        """The corrections of the hosts file, for nodes that the run may change."""
        hosts, blocked = self.cluster["hosts"], sorted(self.reach.blocked)
        edits: Edits = {}
        corrections: list[Edits] = [
            self.cluster["gpu_edits"],
            self.relays.edits(),
            {name: {"nat_blocked": True} for name in blocked if not hosts[name]["nat_blocked"]},
            {name: {"relay_capable": True} for name in self.relays.added if self.settings.add_relays},
            _own_addresses.missing(hosts, self.observations),
        ]
        for wanted in corrections:
            for name, values in wanted.items():
                changed = {key: value for key, value in values.items() if hosts[name]["entry"].get(key) != value}
                if changed and name in self.touched:
                    edits.setdefault(name, {}).update(changed)
        return edits

    def _coordinator(self) -> str | None:
        """The only node that may start elections: two of them mean two leaders, and none means no leader."""
        return min(filter(self._is_managed, self._possible_coordinators()), default=None, key=self._drawbacks)

    def _leader(self) -> str | None:
        """Return the node that should lead RingRift's orchestrators. None if it is down and the run cannot start it."""
        name = self.coordinator or self.cluster["preferred_leader"]
        if not (self.is_field and name):
            return None
        return name if self._can_lead(name) or self._may_lead_now(name) else None

    def _may_lead_now(self, name: str) -> bool:
        """Return whether a node leads, or is an unmanaged one that is alive and cannot be asked about its role."""
        presence = _presence.of(name, self.views)
        if presence is _presence.Presence.HEARD and self._is_managed(name):
            return name in _presence.named_leaders(self.views)
        return presence in _presence.MAY_LEAD

    def _drawbacks(self, name: str) -> tuple[int, ...]:
        """What speaks against a node as the coordinator, in the order in which it counts."""
        named, host = self.cluster["coordinators"], self.members[name]
        return (
            self.is_field and not self._can_lead(name),
            # Other nodes can't connect to it.
            name in self.reach.blocked or host["gateway_only"],
            # Its place among `preferred_leader`, `coordinator_nodes` and `elo_sync.coordinator`.
            named.index(name) if name in named else len(named),
            name not in self.present,
            # Fewer nodes follow it than another of the present coordinators.
            -self.followers[name] if self.is_field and name in self.present else 0,
            # It waits for votes.
            not (name in self.observations and self.observations[name]["forced_leader"]),
            # Its GPU has other work.
            host["discrete_gpu"],
            # Decides between equals, always in the same way.
            _reach.weight("coordinator", name),
        )

    def _possible_coordinators(self) -> t.Sequence[str]:
        """The nodes of which one becomes the coordinator. If none of them is managed, no managed node does."""
        preferred, voters = self.cluster["preferred_leader"], self.cluster["voters"]
        if _facts.unknown_leader(self.cluster, self.observations):
            # It may be a machine that is off. Until it is back, the present coordinator stays.
            return self.present
        if preferred:
            # It makes itself leader, so there is no other coordinator. While it cannot lead, the present one stays.
            leads = not self.is_field or self._can_lead(preferred) or self._may_lead_now(preferred)
            return [preferred] if leads else self.present or [preferred]
        unobserved = self._unobserved_leader() if self.is_field else None
        if self.is_field and not {*self.present} & {*voters} and (unobserved or self.settings.limited):
            # The coordinator may be a node that could not be observed. With a new one, there would be two leaders.
            return [unobserved] if unobserved else []
        return voters

    def _is_managed(self, name: str) -> bool:
        return name in self.members and _providers.managed(self.members[name])

    def _can_lead(self, name: str) -> bool:
        """Whether a node runs, even if it answers too late, or the run can start it."""
        item = self.observations.get(name)
        runs = _reach.is_up(item) or name in self.working
        return bool(item and (runs or (name in self.touched and _facts.has_orchestrator(item))))

    def _unobserved_leader(self) -> str | None:
        """The leader that nodes name and whose heartbeat they see, if it could not be observed itself."""
        views = [item["view"] for item in self.observations.values() if item["view"]]
        alive = {view["leader_id"] for view in views if view["leader_id"] and _facts.has_heard(view, view["leader_id"])}
        return min(alive - set(self.observations), default=None)

    def _candidates(self) -> list[str]:
        """The addresses that every node tries: seeds, relays, then nodes that may be behind NAT, as many as fit."""
        relays = {name for pair in self.relays.assignments.values() for name in pair if name in self.members}
        serving = sorted(relays, key=lambda name: _reach.weight("checked", name))
        checked = [*serving[:RELAYS_CHECKED], *self.relays.spare[:RELAYS_CHECKED]]
        # If one machine of a provider is behind NAT, its others probably are, too.
        suspect = {host["provider"] for host in self.members.values() if host["nat_blocked"]}
        others = sorted(
            (host for name, host in self.members.items() if name not in self.relays.assignments),
            key=lambda host: (host["provider"] not in suspect, _reach.weight("nat", host["name"])),
        )
        addresses = [
            *_seeds.addresses_to_check(self.ranked, self.pins),
            *(_reach.public_address(self.members[name]) for name in checked),
            *(address for host in others[: 2 * CANDIDATES_LIMIT] for address in _reach.addresses(host)),
        ]
        return list(dict.fromkeys(filter(None, addresses)))[:CANDIDATES_LIMIT]

    def _node(self, name: str, host: Host) -> NodePlan:
        kind = _reach.node_class(host)
        assigned = self.relays.assignments.get(name, [])
        relay_peers = self.relays.addresses(name)
        voters, entry = self.cluster["voters"], {**host["entry"], **self.edits.get(name, {})}
        advertised = self._advertised(host, entry, self._coordinators_for(name))
        return {
            "class": kind,
            "peers": self._peers(name, host, relay_peers),
            "relay_peers": relay_peers,
            "relays": list(assigned),
            "force_relay": bool(assigned),
            "nat_blocked": name in self.reach.blocked or host["gateway_only"],
            "prefer_public": advertised["prefer_public"],
            "advertise_host": advertised["advertise_host"],
            "advertise_port": advertised["advertise_port"],
            "coordinator": name == self.coordinator,
            "voters": voters if name in voters or name == self.coordinator else [],
            "kept": self.kept.get(name),
            "seeds_refused": self.seeds[kind].refused,
            "hosts_digest": advertised["hosts_digest"],
            "before_overlay": self._before_overlay(host, entry, self._coordinators_for(name)),
            "before_failover": self._before_failover(host, entry),
            "without_raft": False,
            "steps_down": False,
        }

    def _coordinators_for(self, name: str) -> list[str]:
        """Return the coordinators that a node's process depends on. A new preferred leader restarts no other node."""
        if not self.is_field or name == self.cluster["preferred_leader"]:
            return self.cluster["coordinators"]
        return self.declared

    def _before_failover(self, host: Host, entry: t.Mapping[str, object]) -> list[Advertised]:
        """Return what earlier releases may have started a node with. They included the preferred leader."""
        name, preferred = host["name"], self.cluster["preferred_leader"]
        has_our_files = name in self.observations and self.observations[name]["written"]["generation"]
        if not (self.is_field and has_our_files and preferred) or name == preferred:
            return []
        variants = []
        for leader in dict.fromkeys([preferred, *self.unmanaged, *self.cluster["voters"]]):
            if leader != name:
                coordinators = list(dict.fromkeys([leader, *self.declared]))
                variants += [
                    self._advertised(host, entry, coordinators),
                    *self._before_overlay(host, entry, coordinators),
                ]
        return variants

    def _advertised(self, host: Host, entry: t.Mapping[str, object], coordinators: list[str]) -> Advertised:
        name, public, overlay = host["name"], host["public_address"], host["tailscale_address"]
        prefer_public = overlay is None or (public is not None and name not in self.relays.assignments)
        # The port that others dial, by the hosts file or the provider's mapping.
        mapped = self.observations[name]["mapped_port"]["port"] if name in self.observations else None
        ports = [port for port in (host["public_port"], mapped) if port and port != host["port"]]
        return {
            "prefer_public": prefer_public,
            "advertise_host": public if prefer_public else overlay,
            "advertise_port": ports[0] if ports and prefer_public else None,
            "hosts_digest": self._hosts_digest(entry, coordinators),
        }

    def _before_overlay(self, host: Host, entry: t.Mapping[str, object], coordinators: list[str]) -> list[Advertised]:
        """What a node that has run since before the hosts file had its overlay address was started with."""
        if _own_addresses.ADDRESS not in entry:
            return []
        ssh_host = host["ssh_host"]
        before: Host = {**host, "tailscale_address": ssh_host if is_overlay(ssh_host or "") else None}
        added = (_own_addresses.ADDRESS,), (_own_addresses.ADDRESS, _own_addresses.USERSPACE)
        return [
            self._advertised(before, {key: value for key, value in entry.items() if key not in keys}, coordinators)
            for keys in added
        ]

    def _peers(self, name: str, host: Host, relay_peers: list[str]) -> list[str]:
        """The seeds of one node, without its own addresses."""
        seeds = self.seeds[_reach.node_class(host)]
        own = set(_reach.addresses(host))
        peers = [seed.address for seed in seeds.seeds]
        if any(seed.node == name for seed in seeds.seeds) or not own.isdisjoint(peers):
            peers = [seed.address for seed in seeds.seeds_for(name) if seed.address not in own]
        if not relay_peers:
            return peers
        # Relays come first. The first peer that answers ends the round, and only relays let this node in.
        assigned = self.relays.assignments.get(name, [])
        rest = [
            address for address in peers if address not in relay_peers and self.reach.owner(address) not in assigned
        ]
        return (relay_peers + rest)[: self.settings.seeds_count]

    def _hosts_digest(self, entry: t.Mapping[str, object], coordinators: list[str]) -> str:
        """The digest of the parts of the hosts file that matter to the node's process."""
        content = {
            "entry": {key: value for key, value in entry.items() if value is not None and key not in _NOT_IN_DIGEST},
            "elo_sync": coordinators,
            "protocols": self.cluster["protocols"],
        }
        text = json.dumps(content, sort_keys=True, separators=(",", ":"), default=str)
        return hashlib.sha256(text.encode("utf-8", "surrogatepass")).hexdigest()


def _lists_in_use(observation: Observation) -> PeerLists:
    """The lists with which the node's service would start, or else those of the running process.

    New lists are written without a restart, so the process may have older ones.
    """
    starts = [item for item in observation["start_mechanisms"] if item["active"] and item["arguments"]]
    own = [item["arguments"] for item in starts if item["name"] in (SERVICE, f"{SERVICE}.service")]
    argv = [str(word) for word in (own or [observation["running"]["argv"]])[0] or ()]
    return {"peers": _addresses_of(argv, "--peers"), "relay_peers": _addresses_of(argv, "--relay-peers")}


def _addresses_of(argv: t.Sequence[str], option: str) -> list[str]:
    """The addresses in an option of the orchestrator's command line."""
    for index, word in enumerate(argv):
        name, equals, value = word.partition("=")
        if name == option:
            text = value if equals else argv[index + 1] if index + 1 < len(argv) else ""
            return [item.strip() for item in text.split(",") if item.strip()]
    return []
