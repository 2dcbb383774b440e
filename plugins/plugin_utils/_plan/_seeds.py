# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which addresses a node dials first, for each class of nodes. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._node.address import is_overlay
from .._base._host import Host
from .._base._node_plan import NodeClass
from . import _reach
from ._reach import Verdict
from ._shapes import LeftOut, LeftOutCause, Pin, Seeds

# The orchestrator tries at most this many addresses in a round.
SEEDS_TRIED = 6
PER_PROVIDER = 2
PUBLIC_PROVIDERS = 3
# With fewer seeds, a node would depend on a single machine, so they are not written.
MINIMUM_SEEDS = 2
# Machines of these providers come and go with their price.
NEVER_PROVIDERS = frozenset(("vast", "runpod"))
# How many hosts every node tries as seeds: enough to replace those that fail.
SEEDS_CHECKED = 12


class Seed(t.NamedTuple):
    """An address that may be a seed."""

    address: str
    node: str | None
    provider: str
    overlay: bool


def rank(host: Host) -> tuple[bool, bool, int]:
    """The order of possible seeds: voters, then machines without a discrete GPU (which are always on), then by hash."""
    return not host["voter"], host["discrete_gpu"], _reach.weight("seed", host["name"])


def unfit_reason(host: Host, blocked: t.Container[str]) -> str | None:
    """Why a host can't be a seed. None if it can."""
    if not host["belongs"]:
        return "it is not in the cluster"
    if host["name"] in blocked:
        return "it is behind NAT"
    if host["gateway_only"] or host["force_relay"]:
        return "it is reached through a relay only"
    if host["provider"] in NEVER_PROVIDERS or host["ephemeral"]:
        return "its provider or its kind is ephemeral"
    return None


class SeedPlan:
    """The seeds of one class of nodes."""

    def __init__(
        self,
        kind: NodeClass,
        reach: _reach.Reach,
        all_hosts: t.Mapping[str, Host],
        ranked: t.Sequence[Host],
        pins: t.Sequence[Pin],
        count: int,
        minimum: int,
    ) -> None:
        """`ranked`: the possible seeds, as `ranked_hosts` returns them."""
        self._kind, self._reach, self._count = kind, reach, count
        self.left_out: list[LeftOut] = []
        self._pinned = [seed for item in pins for seed in self._usable_pin(item, all_hosts)]
        pinned = {item["address"] for item in pins}
        self._public: list[Seed] = []
        self._overlay: list[Seed] = []
        self._other: list[Seed] = []
        for host in ranked:
            usable = [
                Seed(address, host["name"], host["provider"], is_overlay(address))
                for address in _reach.addresses(host)
                if (kind == _reach.OVERLAY or not is_overlay(address))
                and address not in pinned
                and self._is_usable(address, host["name"], f"{host['name']} of the file")
            ]
            self._public += [seed for seed in usable if not seed.overlay]
            # After the public seeds come overlay addresses, which work where the public network does not.
            self._overlay += usable[-1:]
            self._other += usable[:-1]
        self.seeds = self.seeds_for(None)
        for seed in self._pinned:
            if seed not in self.seeds:
                self._leave_out(
                    seed.address, "surplus", f"pinned: enough seeds of {seed.node or seed.provider} come before it"
                )
        self.refused = self._refusal(ranked, min(minimum, len(reach.hosts) - 1, MINIMUM_SEEDS))

    def _is_usable(self, address: str, node: str | None, what: str) -> bool:
        """Whether an address may be a seed. If not, it is added to those that are left out."""
        if self._reach.verdict(address, self._kind, node) != Verdict.UNREACHED:
            return True
        results = self._reach.results(address, self._kind)
        errors = ", ".join(sorted({str(item["error"] or "no healthy answer") for item in results.values()}))
        reason = f"{what}: no node of this class gets an answer there ({errors})"
        self._leave_out(address, "unreached", reason, sorted(results))
        return False

    def _leave_out(self, address: str, cause: LeftOutCause, reason: str, tried_by: t.Sequence[str] = ()) -> None:
        self.left_out.append({"address": address, "cause": cause, "reason": reason, "tried_by": list(tried_by)})

    def _usable_pin(self, pin: Pin, all_hosts: t.Mapping[str, Host]) -> list[Seed]:
        """The pinned seed. Empty if it can't be used."""
        address = pin["address"]
        node = self._reach.owner(address) or pin["node"]
        host = all_hosts.get(node) if node else None
        why = unfit_reason(host, self._reach.blocked) if host else None
        if is_overlay(address) and self._kind == _reach.OUTSIDE:
            self._leave_out(address, "overlay_only", "pinned: an overlay address, which this class of node cannot dial")
        elif host and why:
            cause: LeftOutCause = "unfit" if host["belongs"] else "not_member"
            self._leave_out(address, cause, f"pinned: {node} may not be a seed: {why}")
        elif self._is_usable(address, node, "pinned"):
            # The provider of an unknown machine is unknown, so it counts as one of its own.
            return [Seed(address, node, host["provider"] if host else f"address {address}", is_overlay(address))]
        return []

    def seeds_for(self, node: str | None) -> list[Seed]:
        """The seeds of one node, which never has its own address. None: the seeds of the class.

        A machine that is only away stays a seed, as long as another seed is live.
        """
        chosen = self._choose(node)
        if any(self._reach.verdict(seed.address, self._kind, seed.node) in _reach.LIVE for seed in chosen):
            return chosen
        return self._choose(node, only_present=True) or chosen

    def _choose(self, node: str | None, only_present: bool = False) -> list[Seed]:
        """The seeds by the rules in `docs/seeds.md`. `only_present`: without machines that are away."""
        chosen: list[Seed] = []

        def add(seeds: t.Iterable[Seed], again: bool = False) -> None:
            """Adds the seeds that the rules allow. `again`: also second addresses of nodes."""
            for seed in seeds:
                if len(chosen) >= self._count:
                    return
                nodes = {node, *(() if again else (other.node for other in chosen))} - {None}
                of_provider = sum(other.provider == seed.provider for other in chosen)
                if seed in chosen or seed.node in nodes or of_provider >= PER_PROVIDER:
                    continue
                if only_present and self._reach.verdict(seed.address, self._kind, seed.node) == Verdict.AWAY:
                    continue
                chosen.append(seed)

        add(self._pinned)
        for seed in self._public:
            covered = {other.provider for other in chosen if not other.overlay}
            if len(covered) >= PUBLIC_PROVIDERS:
                break
            if seed.provider not in covered:
                add([seed])
        add(self._overlay)
        add([*self._overlay, *self._other], again=True)
        return chosen

    def _refusal(self, ranked: t.Sequence[Host], minimum: int) -> str | None:
        """Why there are too few seeds, and what to do. None if there are enough."""
        nodes = [host for host in self._reach.hosts.values() if _reach.node_class(host) == self._kind]
        remaining = len({seed.node or seed.address for seed in self.seeds})
        if not nodes or remaining >= minimum:
            return None
        where = "in the overlay" if self._kind == _reach.OVERLAY else "outside the overlay"
        without_public = sorted(host["name"] for host in ranked if not _reach.public_address(host))
        if self.left_out:
            why = "; ".join(f"{item['address']} ({item['reason']})" for item in self.left_out)
            why = f"; left out: {why}"
        elif self._kind == _reach.OUTSIDE and without_public:
            why = (
                ": a public address is missing; set p2p_public_host (and p2p_public_port) for at least "
                f"{minimum - remaining} of {', '.join(without_public[:10])}"
            )
        else:
            never = " or ".join(sorted(NEVER_PROVIDERS))
            why = (
                f": the file has no more hosts that may be seeds (in the cluster, dialable, not {never}, not ephemeral)"
            )
        return f"{remaining} of at least {minimum} seeds remain for the {len(nodes)} nodes {where}{why}"

    def result(self) -> Seeds:
        return {
            "addresses": [seed.address for seed in self.seeds],
            "owners": {seed.address: seed.node for seed in self.seeds},
            "left_out": self.left_out,
            "refused": self.refused,
        }


def ranked_hosts(hosts: t.Mapping[str, Host], blocked: t.Container[str]) -> list[Host]:
    """The hosts that may be seeds, the best first."""
    return sorted((host for host in hosts.values() if unfit_reason(host, blocked) is None), key=rank)


def addresses_to_check(ranked: t.Sequence[Host], pins: t.Sequence[Pin]) -> list[str]:
    """The addresses that every node tries before seeds are written: the pinned ones, and those of the best hosts."""
    chosen: list[Host] = []
    for host in ranked:
        if len(chosen) == SEEDS_CHECKED:
            break
        # More than may be chosen, to have replacements.
        if sum(other["provider"] == host["provider"] for other in chosen) < 2 * PER_PROVIDER:
            chosen.append(host)
    return [item["address"] for item in pins] + [address for host in chosen for address in _reach.addresses(host)]
