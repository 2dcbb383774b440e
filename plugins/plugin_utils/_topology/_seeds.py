# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the seeds, which are the addresses that a node dials first, for each class of nodes.

All functions are pure.
"""

import typing as t

from ...module_utils._node.address import is_tailscale
from .._base import _text
from .._base._host import Host, ProviderName
from .._base._node_plan import NodeClass
from .._base._settings import PinnedSeed
from . import _reachability
from ._reachability import AddressStatus
from ._types import ExcludedSeed, ExclusionCause, Seeds

# The orchestrator tries at most this many addresses in a round.
MAX_SEEDS = 6
MAX_PER_PROVIDER = 2
PUBLIC_PROVIDERS = 3
# With fewer seeds, a node would depend on a single machine, so they are not written.
MINIMUM_SEEDS = 2
# Machines of these providers come and go as prices change.
EPHEMERAL_PROVIDERS: frozenset[ProviderName] = frozenset(("vast", "runpod"))
# How many hosts every node probes as possible seeds. This leaves enough to replace those that fail.
MAX_HOSTS_PROBED = 12


class Seed(t.NamedTuple):
    """An address that may be a seed."""

    address: str
    node: str | None
    provider: str
    overlay: bool


def rank(host: Host) -> tuple[bool, bool, bool, int]:
    """Return the sort key of a possible seed.

    Voters come first, then machines without a discrete GPU, which are always on. A stable hash breaks ties.
    """
    return not host["voter"], _is_ephemeral(host), host["discrete_gpu"], _reachability.stable_hash("seed", host["name"])


def _is_ephemeral(host: Host) -> bool:
    return host["provider"] in EPHEMERAL_PROVIDERS or host["ephemeral"]


def unfit_reason(host: Host, blocked: t.Container[str]) -> str | None:
    """Return why a host can't be a seed, or None if it can."""
    if not host["belongs"]:
        return "it is not in the cluster"
    if host["name"] in blocked:
        return "it is behind NAT"
    if host["gateway_only"] or host["force_relay"]:
        return "it is only reachable through a relay"
    # No stranger can get the Tailscale address of a machine that has gone.
    if _is_ephemeral(host) and not host["tailscale_only"]:
        return "it is ephemeral, or at a provider whose machines are"
    return None


class SeedPlan:
    """The seeds of one class of nodes."""

    def __init__(
        self,
        node_class: NodeClass,
        reach: _reachability.Reachability,
        all_hosts: t.Mapping[str, Host],
        ranked: t.Sequence[Host],
        pins: t.Sequence[PinnedSeed],
        count: int,
        minimum: int,
    ) -> None:
        """Choose the seeds. `ranked` has the possible seeds, as `ranked_hosts` returns them."""
        self._node_class, self._reach, self._count = node_class, reach, count
        self.left_out: list[ExcludedSeed] = []
        self._pinned = [seed for pin in pins for seed in self._usable_pin(pin, all_hosts)]
        pinned = {pin["address"] for pin in pins}
        self._public: list[Seed] = []
        self._tailscale: list[Seed] = []
        self._other: list[Seed] = []
        for host in ranked:
            usable = [
                Seed(address, host["name"], host["provider"], is_tailscale(address))
                for address in _reachability.addresses(host)
                if (node_class == _reachability.ON_TAILSCALE or not is_tailscale(address))
                and address not in pinned
                and self._is_usable(address, host["name"], f"{host['name']} in the hosts file")
            ]
            self._public += [seed for seed in usable if not seed.overlay]
            # Tailscale addresses follow the public seeds, because they work where the public network does not.
            self._tailscale += usable[-1:]
            self._other += usable[:-1]
        self.seeds = self.seeds_for(None)
        for seed in self._pinned:
            if seed not in self.seeds:
                self._leave_out(
                    seed.address, "surplus", f"pinned: {seed.node or seed.provider} already has enough seeds"
                )
        self.refused = self._refusal(ranked, min(minimum, len(reach.hosts) - 1, MINIMUM_SEEDS))

    def _is_usable(self, address: str, node: str | None, origin: str) -> bool:
        """Return whether an address may be a seed. If not, record why it is left out."""
        if self._reach.verdict(address, self._node_class, node) != AddressStatus.UNREACHED:
            return True
        results = self._reach.results(address, self._node_class)
        errors = ", ".join(sorted({str(result["error"] or "no healthy response") for result in results.values()}))
        reason = f"{origin}: no node of this class gets a response from it ({errors})"
        self._leave_out(address, "unreached", reason, sorted(results))
        return False

    def _leave_out(self, address: str, cause: ExclusionCause, reason: str, tried_by: t.Sequence[str] = ()) -> None:
        self.left_out.append({"address": address, "cause": cause, "reason": reason, "tried_by": list(tried_by)})

    def _usable_pin(self, pin: PinnedSeed, all_hosts: t.Mapping[str, Host]) -> list[Seed]:
        """Return the pinned seed in a list, which is empty if the seed can't be used."""
        address = pin["address"]
        node = self._reach.owner(address) or pin["node"]
        host = all_hosts.get(node) if node else None
        reason = unfit_reason(host, self._reach.blocked) if host else None
        if is_tailscale(address) and self._node_class == _reachability.OFF_TAILSCALE:
            self._leave_out(address, "overlay_only", "pinned: a Tailscale address, which these nodes cannot dial")
        elif host and reason:
            cause: ExclusionCause = "unfit" if host["belongs"] else "not_member"
            self._leave_out(address, cause, f"pinned: {node} cannot be a seed: {reason}")
        elif self._is_usable(address, node, "pinned"):
            # The provider of an unknown machine is unknown, so the machine counts as its own provider.
            return [Seed(address, node, host["provider"] if host else f"address {address}", is_tailscale(address))]
        return []

    def seeds_for(self, node: str | None) -> list[Seed]:
        """Return the seeds of one node, which never include its own address. Pass None for the seeds of the class.

        A machine that is briefly away remains a seed as long as another seed is live.
        """
        chosen = self._choose(node)
        if any(self._reach.verdict(seed.address, self._node_class, seed.node) in _reachability.LIVE for seed in chosen):
            return chosen
        return self._choose(node, skip_away=True) or chosen

    def _choose(self, node: str | None, skip_away: bool = False) -> list[Seed]:
        """Choose seeds by the rules in `docs/dev/seeds.md`. `skip_away` leaves out machines that are briefly away."""
        chosen: list[Seed] = []

        def add(seeds: t.Iterable[Seed], allow_second_address: bool = False) -> None:
            """Add the seeds that the rules allow."""
            for seed in seeds:
                if len(chosen) >= self._count:
                    return
                excluded_nodes = {node, *(() if allow_second_address else (other.node for other in chosen))} - {None}
                provider_count = sum(other.provider == seed.provider for other in chosen)
                if seed in chosen or seed.node in excluded_nodes or provider_count >= MAX_PER_PROVIDER:
                    continue
                if skip_away and self._reach.verdict(seed.address, self._node_class, seed.node) == AddressStatus.AWAY:
                    continue
                chosen.append(seed)

        add(self._pinned)
        for seed in self._public:
            covered = {other.provider for other in chosen if not other.overlay}
            if len(covered) >= PUBLIC_PROVIDERS:
                break
            if seed.provider not in covered:
                add([seed])
        add(self._tailscale)
        add([*self._tailscale, *self._other], allow_second_address=True)
        return chosen

    def _refusal(self, ranked: t.Sequence[Host], minimum: int) -> str | None:
        """Return why there are too few seeds and what to do about it, or None if there are enough."""
        nodes = [host for host in self._reach.hosts.values() if _reachability.node_class(host) == self._node_class]
        remaining = len({seed.node or seed.address for seed in self.seeds})
        if not nodes or remaining >= minimum:
            return None
        where = "on Tailscale" if self._node_class == _reachability.ON_TAILSCALE else "without Tailscale"
        without_public = sorted(host["name"] for host in ranked if not _reachability.public_address(host))
        if self.left_out:
            details = "; ".join(f"{excluded['address']} ({excluded['reason']})" for excluded in self.left_out)
            details = f"; left out: {details}"
        elif self._node_class == _reachability.OFF_TAILSCALE and without_public:
            details = (
                ": a public address is missing; set p2p_public_host (and p2p_public_port) for at least "
                f"{minimum - remaining} of {', '.join(without_public[:10])}"
            )
        else:
            excluded_providers = " or ".join(sorted(EPHEMERAL_PROVIDERS))
            details = (
                ": no other host can be a seed. A seed must be a member that accepts connections, and be neither "
                f"ephemeral nor at {excluded_providers}"
            )
        affected = f"{_text.pluralize(len(nodes), 'node')} {where}"
        count = f"only {remaining}" if remaining else "0"
        return f"{count} of the required {minimum} seeds remain for {affected}{details}"

    def result(self) -> Seeds:
        """Return the seed plan as plain data."""
        return {
            "addresses": [seed.address for seed in self.seeds],
            "owners": {seed.address: seed.node for seed in self.seeds},
            "left_out": self.left_out,
            "refused": self.refused,
        }


def ranked_hosts(hosts: t.Mapping[str, Host], blocked: t.Container[str]) -> list[Host]:
    """Return the hosts that may be seeds, the best first."""
    return sorted((host for host in hosts.values() if unfit_reason(host, blocked) is None), key=rank)


def addresses_to_probe(ranked: t.Sequence[Host], pins: t.Sequence[PinnedSeed]) -> list[str]:
    """Return the addresses that every node probes before seeds are written: the pinned ones and the best hosts'."""
    chosen: list[Host] = []
    for host in ranked:
        if len(chosen) == MAX_HOSTS_PROBED:
            break
        # Probe more hosts than can be chosen, to have replacements.
        if sum(other["provider"] == host["provider"] for other in chosen) < 2 * MAX_PER_PROVIDER:
            chosen.append(host)
    return [pin["address"] for pin in pins] + [address for host in chosen for address in _reachability.addresses(host)]
