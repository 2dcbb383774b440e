# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the cluster: its seeds, relays and coordinator, and the corrections of the hosts file.

`docs/dev/seeds.md` explains how seeds and relays are chosen. `_types.ClusterPlan` describes the result. All functions
are pure.
"""

import collections
import hashlib
import json
import typing as t

from ...module_utils._node.address import is_tailscale, join_host_port, split_host_port
from ...module_utils._node.command import SERVICE_NAME
from ...module_utils._observation.schema import Observation
from .._base import _providers
from .._base._host import Host
from .._base._node_plan import AdvertisedValues, NodeClass, NodePlan, PeerLists
from .._base._settings import PinnedSeed
from .._desired._original_command import WRONG_ADDRESS_VARIABLE
from .._facts import _facts, _presence
from .._hosts_file._hosts_edit import Edits
from .._hosts_file._types import Cluster
from .._hosts_file._values import RELAY_KEYS
from . import (
    _leader_succession,
    _needed_voters,
    _reachability,
    _relays,
    _retired_seeds,
    _seeds,
    _tailscale_addresses,
    _tailscale_only,
)
from ._reachability import AddressStatus
from ._types import ClusterPlan, RetiredAddresses

DEFAULT_SEEDS_MINIMUM = 3
# A node keeps its seeds if the live ones among them belong to this many providers.
MIN_SEED_PROVIDERS = 2
# How many addresses a node probes in one call of `node_info`. It probes them in parallel, so the call takes two
# seconds.
MAX_CANDIDATES = 64
MAX_RELAYS_PROBED = 16
# Keys of a hosts file's entry that don't matter to the running process.
_NOT_IN_DIGEST = ("p2p_maintenance", "p2p_voter", "force_relay_mode", *RELAY_KEYS)


class PlanError(ValueError):
    """The settings of the plan are invalid. `errors` has one message for each problem."""

    def __init__(self, errors: t.Sequence[str]) -> None:
        self.errors = list(errors)
        super().__init__("; ".join(self.errors))


class PlanOptions(t.TypedDict, total=False):
    """The options of the plan. `validate_options` has the defaults."""

    pinned_seeds: t.Sequence[PinnedSeed]
    seeds_minimum: int
    seeds_count: int
    # How many clients a relay serves.
    relay_capacity: int | None
    add_relays: bool
    # Nodes that the run may change. None means all.
    touch: t.Collection[str] | None
    # Nodes that are unreachable, but were seen recently.
    away: t.Collection[str]
    # Nodes that are connected, or not proven to be disconnected.
    working: t.Collection[str]
    # Whether the limit excludes voters, whose settings are then unknown.
    limited: bool
    # Voters outside the limit that do not respond. The run will not repair them, so no node may depend on them.
    unresponsive: t.Collection[str]
    # The unmanaged node that the run starts as the leader.
    taking_over: str | None


def validate_options(settings: PlanOptions) -> PlanOptions:
    """Validate the options and apply their defaults. Their types are already correct. Raises PlanError."""
    errors: list[str] = []
    pins: list[PinnedSeed] = []
    for index, seed in enumerate(settings.get("pinned_seeds") or ()):
        try:
            address = join_host_port(*split_host_port(str(seed.get("address"))))
            pins.append({"address": address, "node": seed.get("node")})
        except ValueError as exc:
            errors.append(f"pinned_seeds[{index}].address: {exc}")
    count, capacity = settings.get("seeds_count", _seeds.MAX_SEEDS), settings.get("relay_capacity")
    limits = (
        ("seeds_count", count, _seeds.MAX_SEEDS),
        ("seeds_minimum", settings.get("seeds_minimum", 1), count),
        ("relay_capacity", 1 if capacity is None else capacity, 1000000),
    )
    for name, value, maximum in limits:
        if not 1 <= value <= maximum:
            errors.append(f"{name}: expected a whole number from 1 to {maximum}, not {value!r}")
    if errors:
        raise PlanError(errors)
    defaults: PlanOptions = {
        "seeds_minimum": min(DEFAULT_SEEDS_MINIMUM, count),
        "add_relays": False,
        "unresponsive": (),
    }
    return {**defaults, **settings, "pinned_seeds": pins, "seeds_count": count, "away": {*settings.get("away", ())}}


def plan(
    cluster: Cluster, observations: t.Mapping[str, Observation] | None = None, settings: PlanOptions | None = None
) -> ClusterPlan:
    """Compute the plan for a cluster. The same input always gives the same plan. Raises PlanError."""
    observations = observations or {}
    return _Planner(
        _tailscale_only.applied(cluster, observations), observations, validate_options(settings or {})
    ).result()


class _Planner:
    """The computation of the plan. Each part uses the parts before it."""

    def __init__(self, cluster: Cluster, observations: t.Mapping[str, Observation], settings: PlanOptions) -> None:
        self.cluster, self.settings = cluster, settings
        self.members = {name: host for name, host in cluster["hosts"].items() if host["belongs"]}
        self.declared_coordinators = cluster["declared_coordinators"]
        self.unmanaged = [name for name, host in cluster["hosts"].items() if host["provider"] in _providers.UNMANAGED]
        self.observations = {name: observations[name] for name in observations if name in self.members}
        # The nodes that are coordinators now.
        self.current_coordinators = sorted(
            name for name in self.observations if _facts.coordinator_settings(observations[name])
        )
        self.working = set(settings.get("working", ()))
        touch = settings.get("touch")
        self.changeable: t.Collection[str] = self.members if touch is None else set(touch)
        # A pinned address with a node's name only counts in clusters that have this node.
        self.pins = [pin for pin in settings["pinned_seeds"] if pin["node"] in (None, *cluster["hosts"])]
        self.retired = _retired_seeds.RetiredSeeds(cluster["hosts"], self.observations)
        self.reach = _reachability.Reachability(
            self.members, self.observations, settings["away"], self.working, settings["unresponsive"]
        )
        self.ranked = _seeds.ranked_hosts(self.members, self.reach.blocked)
        self.seeds = {
            node_class: self._seed_plan(node_class, self.ranked, self.pins) for node_class in _reachability.NODE_CLASSES
        }
        self.tailscale_seeds = self._seed_plan(
            _reachability.ON_TAILSCALE,
            [_tailscale_only.reduced(host) for host in self.ranked],
            [pin for pin in self.pins if is_tailscale(pin["address"])],
        )
        if self.members and all(host["tailscale_only"] for host in self.members.values()):
            self.seeds[_reachability.ON_TAILSCALE] = self.tailscale_seeds
            self.seeds[_reachability.OFF_TAILSCALE] = self._seed_plan(_reachability.OFF_TAILSCALE, [], [])
        self.kept_lists = self._kept_lists()
        may_change = [name for name in self.members if name in self.changeable and not self._keeps_relays(name)]
        capacity = settings.get("relay_capacity") or _relays.DEFAULT_CAPACITY
        self.relays = _relays.RelayPlan(self.reach, capacity, settings["add_relays"], may_change, self.kept_lists)
        self.edits = self._edits()
        self.views = _presence.responding_views(self.observations)
        views = (observation["view"] for observation in self.observations.values())
        self.followers = collections.Counter(view["leader_id"] for view in views if view)
        self.coordinator = self._coordinator()
        self.leader = self._leader()

    def _seed_plan(self, node_class: NodeClass, hosts: t.Sequence[Host], pins: list[PinnedSeed]) -> _seeds.SeedPlan:
        count, minimum = self.settings["seeds_count"], self.settings["seeds_minimum"]
        return _seeds.SeedPlan(node_class, self.reach, self.cluster["hosts"], hosts, pins, count, minimum)

    def _seeds_of(self, host: Host) -> _seeds.SeedPlan:
        return self.tailscale_seeds if host["tailscale_only"] else self.seeds[_reachability.node_class(host)]

    def result(self) -> ClusterPlan:
        nodes = {name: self._node(name, host) for name, host in self.members.items()}
        leader_observation = self.observations.get(self.leader or "")
        takes_over = leader_observation is not None and not _leader_succession.claims_lead(leader_observation)
        if self.leader and (takes_over or self.leader == self.cluster["preferred_leader"]):
            for name in _leader_succession.former_leaders(self.leader, self.observations):
                nodes[name]["steps_down"] = True
        result: ClusterPlan = {
            "seeds": {node_class: seed_plan.result() for node_class, seed_plan in self.seeds.items()},
            "relays": self.relays.result(),
            "nat": self.reach.nat,
            "candidates": self._candidates(),
            "nodes": nodes,
            "edits": self.edits,
            "coordinator": self.coordinator,
            "leader": self.leader,
            "standby": self._standby(),
        }
        retired = {name: self._retired_addresses(observation) for name, observation in self.observations.items()}
        retired = {name: found for name, found in retired.items() if found["listed"] or found["dialled"]}
        return {**result, "retired_seeds": retired} if retired else result

    def _retired_among(self, addresses: t.Iterable[str], are_managed: bool) -> list[str]:
        return self.retired.among(addresses, {pin["address"] for pin in self.pins}, are_managed)

    def _retired_addresses(self, observation: Observation) -> RetiredAddresses:
        """Return the retired addresses in the lists that a run can rewrite, and in those of the running process."""
        lists, written, running = _lists_in_use(observation), observation["written"], observation["running"]
        argv = [str(word) for word in running["argv"] or ()]
        options = [*_option_addresses(argv, "--peers"), *_option_addresses(argv, "--relay-peers")]
        managed = _retired_seeds.managed_list(observation["seeds"]["environment"]) if running["generation"] else []
        dialled = self._retired_among(options, are_managed=False) + self._retired_among(managed, are_managed=True)
        if written["generation"]:
            listed = self._retired_among(_retired_seeds.managed_list(written["environment"]), are_managed=True)
        else:
            listed = self._retired_among([*lists["peers"], *lists["relay_peers"]], are_managed=False)
            # The node's own lists are only replaced for a risk.
            listed = _retired_seeds.are_public(listed)
        return {"listed": listed, "dialled": _retired_seeds.are_public(sorted(set(dialled)))}

    def _standby(self) -> str | None:
        """Choose a replacement for the preferred leader among the nodes that the run can restart."""
        changeable = {name: observation for name, observation in self.observations.items() if name in self.changeable}
        voters = [name for name in self.cluster["voters"] if name in self.members]
        needed = _needed_voters.find(voters, self.observations, changeable, first_leaders=voters)
        restartable = {name: observation for name, observation in changeable.items() if name not in needed}
        return _leader_succession.choose_standby(self.cluster, restartable, self.reach.blocked)

    def _kept_lists(self) -> dict[str, PeerLists]:
        """Return the seed and relay lists of working nodes that are good enough to keep."""
        minimum = min(self.settings["seeds_minimum"], len(self.members) - 1)
        kept = {}
        for name in sorted(self.working & self.observations.keys()):
            lists = _lists_in_use(self.observations[name])
            if self._retired_among([*lists["peers"], *lists["relay_peers"]], are_managed=True):
                continue
            only_tailscale = all(map(is_tailscale, lists["peers"])) and not lists["relay_peers"]
            if self.members[name]["tailscale_only"] and not only_tailscale:
                continue
            if self._are_lists_usable(lists, _reachability.node_class(self.members[name]), minimum):
                kept[name] = lists
        return kept

    def _keeps_relays(self, name: str) -> bool:
        """Return whether a node keeps its relays: it works with them, and none has been unreachable for long."""
        relays = set(self.members[name]["relays"])
        all_available = all(relay in self.working or relay in self.settings["away"] for relay in relays)
        are_usable = all_available and not relays.isdisjoint(self.working)
        return name in self.working and len(relays) > 1 and are_usable

    def _are_lists_usable(self, lists: PeerLists, node_class: NodeClass, minimum: int) -> bool:
        """Return whether enough seeds of two providers are live or only briefly away, and at least one relay is live.

        A node without relays needs no live relay.
        """
        verdicts = {address: self.reach.verdict(address, node_class) for address in lists["peers"]}
        live = {address for address, verdict in verdicts.items() if verdict in _reachability.LIVE}
        usable = live | {address for address, verdict in verdicts.items() if verdict == AddressStatus.AWAY}
        owners = {self.reach.owner(address) for address in usable}
        providers = {self.members[owner]["provider"] for owner in owners if owner and owner in self.members}
        if not live or len(usable) < minimum or len(providers) < min(MIN_SEED_PROVIDERS, minimum):
            return False
        return not lists["relay_peers"] or not live.isdisjoint(lists["relay_peers"])

    def _edits(self) -> Edits:
        """Return the corrections of the hosts file for the nodes that the run may change."""
        hosts, blocked = self.cluster["hosts"], sorted(self.reach.blocked)
        edits: Edits = {}
        corrections: list[Edits] = [
            self.cluster["gpu_edits"],
            self.relays.edits(),
            {name: {"nat_blocked": True} for name in blocked if not hosts[name]["nat_blocked"]},
            {name: {"relay_capable": True} for name in self.relays.added if self.settings["add_relays"]},
            _tailscale_addresses.missing_address_edits(hosts, self.observations),
        ]
        for correction in corrections:
            for name, values in correction.items():
                changed = {key: value for key, value in values.items() if hosts[name]["entry"].get(key) != value}
                if changed and name in self.changeable:
                    edits.setdefault(name, {}).update(changed)
        return edits

    def _coordinator(self) -> str | None:
        """Choose the only node that may start elections. Two would mean two leaders, and none means no leader."""
        return min(filter(self._is_managed, self._possible_coordinators()), default=None, key=self._drawbacks)

    def _leader(self) -> str | None:
        """Return the node that should lead RingRift's orchestrators. None if it is down and the run cannot start it."""
        name = self.coordinator or self.cluster["preferred_leader"]
        if not name:
            return None
        return name if self._can_lead(name) or self._may_lead_now(name) else None

    def _may_lead_now(self, name: str) -> bool:
        """Return whether a node leads, or is an unmanaged node that is alive but can't be queried for its role."""
        presence = _presence.presence_of(name, self.views)
        if presence is _presence.Presence.HEARTBEAT_ONLY and self._is_managed(name):
            return name in _presence.reported_leaders(self.views)
        return presence in _presence.MAY_LEAD

    def _drawbacks(self, name: str) -> tuple[int, ...]:
        """Return the sort key of a candidate for coordinator. The most important drawback comes first."""
        listed, host = self.cluster["coordinators"], self.members[name]
        return (
            not self._can_lead(name),
            # Other nodes can't connect to it.
            name in self.reach.blocked or host["gateway_only"],
            # Its place among `preferred_leader`, `coordinator_nodes` and `elo_sync.coordinator`.
            listed.index(name) if name in listed else len(listed),
            name not in self.current_coordinators,
            # Fewer nodes follow it than another current coordinator.
            -self.followers[name] if name in self.current_coordinators else 0,
            # Without the forced-leader flag, it has to wait for votes.
            not (name in self.observations and self.observations[name]["forced_leader"]),
            # Its GPU has other work.
            host["discrete_gpu"],
            # A stable tie-breaker.
            _reachability.stable_hash("coordinator", name),
        )

    def _possible_coordinators(self) -> t.Sequence[str]:
        """Return the candidates for coordinator. If none of them is managed, no managed node becomes coordinator."""
        preferred, voters = self.cluster["preferred_leader"], self.cluster["voters"]
        if _facts.unknown_preferred_leader(self.cluster, self.observations):
            # The preferred leader may be a machine that is off. The current coordinator stays until it is back.
            return self.current_coordinators
        unobserved = self._unobserved_leader()
        if preferred:
            # It makes itself leader, so no other node may be coordinator. While it can't lead, the current one stays.
            if self._can_lead(preferred) or self._may_lead_now(preferred):
                return [preferred]
            # If it follows another node, that is the current one, even if a limit excludes it from the check.
            follows = _presence.presence_of(preferred, self.views) is _presence.Presence.FOLLOWS
            followed = [unobserved] if follows and unobserved and self._is_managed(unobserved) else []
            return self.current_coordinators or followed or [preferred]
        if not {*self.current_coordinators} & {*voters} and (unobserved or self.settings.get("limited")):
            # The coordinator may be a node that could not be observed. With a new one, there would be two leaders.
            return [unobserved] if unobserved else []
        return voters

    def _is_managed(self, name: str) -> bool:
        return name in self.members and _providers.is_managed(self.members[name])

    def _can_lead(self, name: str) -> bool:
        """Return whether a node's orchestrator runs, even if it responds too late, or the run can start it."""
        if name == self.settings.get("taking_over"):
            return True
        observation = self.observations.get(name)
        runs = _reachability.responds_locally(observation) or name in self.working
        return bool(observation and (runs or (name in self.changeable and _facts.has_orchestrator(observation))))

    def _unobserved_leader(self) -> str | None:
        """Return the leader that nodes report and receive heartbeats from, if it could not be observed itself."""
        views = [observation["view"] for observation in self.observations.values() if observation["view"]]
        alive = {
            view["leader_id"] for view in views if view["leader_id"] and _facts.has_heartbeat(view, view["leader_id"])
        }
        return min(alive - set(self.observations), default=None)

    def _candidates(self) -> list[str]:
        """Return the addresses that every node probes, up to the limit: seeds, relays, then possible NAT nodes."""
        relays = {name for pair in self.relays.assignments.values() for name in pair if name in self.members}
        serving = sorted(relays, key=lambda name: _reachability.stable_hash("checked", name))
        checked_relays = [*serving[:MAX_RELAYS_PROBED], *self.relays.spare[:MAX_RELAYS_PROBED]]
        # If one machine of a provider is behind NAT, its others probably are, too.
        nat_providers = {host["provider"] for host in self.members.values() if host["nat_blocked"]}
        others = sorted(
            (host for name, host in self.members.items() if name not in self.relays.assignments),
            key=lambda host: (host["provider"] not in nat_providers, _reachability.stable_hash("nat", host["name"])),
        )
        addresses = [
            *_seeds.addresses_to_probe(self.ranked, self.pins),
            *(_reachability.public_address(self.members[name]) for name in checked_relays),
            *(address for host in others[: 2 * MAX_CANDIDATES] for address in _reachability.addresses(host)),
        ]
        return list(dict.fromkeys(filter(None, addresses)))[:MAX_CANDIDATES]

    def _node(self, name: str, host: Host) -> NodePlan:
        node_class = _reachability.node_class(host)
        assigned = self.relays.assignments.get(name, [])
        relay_peers = self.relays.addresses(name)
        voters, entry = self.cluster["voters"], host["entry"] | self.edits.get(name, {})
        coordinators, wrong = self._coordinators_for(name), self._wrong_address(host)
        # A working node keeps the address that it was started with, so a finding that comes and goes restarts nothing.
        kept_wrong = self._recorded_wrong_address(name) if name in self.working else wrong
        return {
            "class": node_class,
            "peers": self._peers(name, host, relay_peers),
            "relay_peers": relay_peers,
            "relays": list(assigned),
            "force_relay": bool(assigned),
            "nat_blocked": name in self.reach.blocked or host["gateway_only"],
            **self._advertised(host, entry, coordinators, wrong),
            "coordinator": name == self.coordinator,
            "voters": voters if name in voters or name == self.coordinator else [],
            "kept": self.kept_lists.get(name),
            "seeds_refused": self._seeds_of(host).refused,
            "before_probes": [self._advertised(host, entry, coordinators, kept_wrong)] if kept_wrong != wrong else [],
            "before_overlay": self._before_tailscale(host, entry, coordinators, kept_wrong),
            "before_failover": self._before_failover(host, entry, kept_wrong),
            "without_raft": False,
            "closes_raft": False,
            "steps_down": False,
        }

    def _coordinators_for(self, name: str) -> list[str]:
        """Return the coordinators that a node's process depends on. A new preferred leader restarts no other node."""
        if name == self.cluster["preferred_leader"]:
            return self.cluster["coordinators"]
        return self.declared_coordinators

    def _recorded_wrong_address(self, name: str) -> str | None:
        observation = self.observations.get(name)
        return observation["written"]["environment"].get(WRONG_ADDRESS_VARIABLE) if observation else None

    def _wrong_address(self, host: Host) -> str | None:
        """Return the node's public address if it is wrong. An earlier run's result holds until probes refute it."""
        address, is_wrong = _reachability.public_address(host), self.reach.is_public_address_wrong(host["name"])
        if is_wrong is None:
            is_wrong = address == self._recorded_wrong_address(host["name"])
        return address if is_wrong else None

    def _before_failover(self, host: Host, entry: t.Mapping[str, object], wrong: str | None) -> list[AdvertisedValues]:
        """Return the values that earlier releases may have started a node with. They covered the preferred leader."""
        name, preferred = host["name"], self.cluster["preferred_leader"]
        has_managed_files = name in self.observations and self.observations[name]["written"]["generation"]
        if not (has_managed_files and preferred) or name == preferred:
            return []
        variants = []
        for leader in dict.fromkeys([preferred, *self.unmanaged, *self.cluster["voters"]]):
            if leader != name:
                coordinators = list(dict.fromkeys([leader, *self.declared_coordinators]))
                variants += [
                    self._advertised(host, entry, coordinators, wrong),
                    *self._before_tailscale(host, entry, coordinators, wrong),
                ]
        return variants

    def _advertised(
        self, host: Host, entry: t.Mapping[str, object], coordinators: list[str], wrong: str | None
    ) -> AdvertisedValues:
        """Return what a node advertises. Without a usable address, its orchestrator chooses one itself."""
        name, public, tailscale = host["name"], host["public_address"], host["tailscale_address"]
        prefer_public = tailscale is None or (public is not None and name not in self.relays.assignments)
        prefer_public = prefer_public and not host["tailscale_only"]
        if wrong and public and prefer_public:
            without_public: Host = {**host, "public_address": None, "public_port": host["port"]}
            return {**self._advertised(without_public, entry, coordinators, None), "wrong_address": wrong}
        # The port that other nodes dial comes from the hosts file, or else from the provider's port mapping.
        mapped = self.observations[name]["mapped_port"]["port"] if name in self.observations else None
        ports = [port for port in (host["public_port"], mapped) if port and port != host["port"]]
        return {
            "prefer_public": prefer_public,
            "advertise_host": public if prefer_public else tailscale,
            "advertise_port": ports[0] if ports and prefer_public else None,
            "wrong_address": None,
            "hosts_digest": self._hosts_digest(entry, coordinators),
        }

    def _before_tailscale(
        self, host: Host, entry: t.Mapping[str, object], coordinators: list[str], wrong: str | None
    ) -> list[AdvertisedValues]:
        """Return the values with which a node was started before the hosts file had its Tailscale address."""
        if _tailscale_addresses.ADDRESS_KEY not in entry:
            return []
        ssh_host = host["ssh_host"]
        previous_host: Host = {**host, "tailscale_address": ssh_host if is_tailscale(ssh_host or "") else None}
        added_keys = (
            (_tailscale_addresses.ADDRESS_KEY,),
            (_tailscale_addresses.ADDRESS_KEY, _tailscale_addresses.USERSPACE_KEY),
        )
        return [
            self._advertised(
                previous_host, {key: value for key, value in entry.items() if key not in keys}, coordinators, wrong
            )
            for keys in added_keys
        ]

    def _peers(self, name: str, host: Host, relay_peers: list[str]) -> list[str]:
        """Return the seeds of one node, without its own addresses."""
        seeds = self._seeds_of(host)
        own_addresses = set(_reachability.addresses(host))
        peers = [seed.address for seed in seeds.seeds]
        if any(seed.node == name for seed in seeds.seeds) or not own_addresses.isdisjoint(peers):
            peers = [seed.address for seed in seeds.seeds_for(name) if seed.address not in own_addresses]
        if not relay_peers:
            return peers
        # Relays come first, because the first peer that responds ends the round, and only relays can admit this node.
        assigned = self.relays.assignments.get(name, [])
        other_seeds = [
            address for address in peers if address not in relay_peers and self.reach.owner(address) not in assigned
        ]
        return (relay_peers + other_seeds)[: self.settings["seeds_count"]]

    def _hosts_digest(self, entry: t.Mapping[str, object], coordinators: list[str]) -> str:
        """Return the digest of the parts of the hosts file that matter to the node's process."""
        content = {
            "entry": {key: value for key, value in entry.items() if value is not None and key not in _NOT_IN_DIGEST},
            "elo_sync": coordinators,
            "protocols": self.cluster["protocols"],
        }
        text = json.dumps(content, sort_keys=True, separators=(",", ":"), default=str)
        return hashlib.sha256(text.encode("utf-8", "surrogatepass")).hexdigest()


def _lists_in_use(observation: Observation) -> PeerLists:
    """Return the lists with which the node's service would start, or else those of the running process.

    New lists are written without a restart, so the process may still have older ones.
    """
    starts = [
        mechanism for mechanism in observation["start_mechanisms"] if mechanism["active"] and mechanism["arguments"]
    ]
    service_arguments = [
        mechanism["arguments"] for mechanism in starts if mechanism["name"] in (SERVICE_NAME, f"{SERVICE_NAME}.service")
    ]
    argv = [str(word) for word in (service_arguments or [observation["running"]["argv"]])[0] or ()]
    return {"peers": _option_addresses(argv, "--peers"), "relay_peers": _option_addresses(argv, "--relay-peers")}


def _option_addresses(argv: t.Sequence[str], option: str) -> list[str]:
    """Return the addresses in an option of the orchestrator's command line. Its last value counts."""
    for index, word in reversed(list(enumerate(argv))):
        name, equals, value = word.partition("=")
        if name == option:
            text = value if equals else argv[index + 1] if index + 1 < len(argv) else ""
            return [address.strip() for address in text.split(",") if address.strip()]
    return []
