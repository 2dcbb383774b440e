# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turn `--tags` and `--skip-tags` into a selection of repairs. Pure.

Tags can't simply skip tasks here: every repair needs the same diagnosis, leases and verification, and a node's files
are written as a whole. So the tags select which nodes a run repairs, and which keys of the hosts file it corrects.
"""

from __future__ import annotations

import enum
import typing as t

from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from .._hosts_file._hosts_edit import Edits


class RepairKind(enum.Enum):
    """A kind of repair. The values are the tags, except for OTHER, which only runs without `--tags`."""

    LOCKS = "locks"
    SEEDS = "seeds"
    GPU_ROLES = "gpu_roles"
    RELAYS = "relays"
    # Pending restarts. Skipping this tag does more: it forbids all restarts, like `orchestrator_restart=false`.
    RESTART = "restart"
    OTHER = "other"


_BY_FINDING = {
    "STALE_LOCK": RepairKind.LOCKS,
    "SEEDS_OVERLAY_ONLY": RepairKind.SEEDS,
    "SEEDS_UNREACHABLE": RepairKind.SEEDS,
    "GPU_COORDINATOR": RepairKind.GPU_ROLES,
    "COORDINATOR_ENV": RepairKind.GPU_ROLES,
    "NAT_WITHOUT_RELAY": RepairKind.RELAYS,
    "RESTART_PENDING": RepairKind.RESTART,
}


def chosen_repairs(run_tags: t.Collection[str], skip_tags: t.Collection[str]) -> list[str] | None:
    """Return the names of the repairs that the tags select, or None if they select all.

    Unknown tags belong to the operator's own playbook, and select nothing here.
    """
    tagged = [repair.value for repair in RepairKind if repair is not RepairKind.OTHER]
    requested = [] if "all" in run_tags else [name for name in tagged if name in run_tags]
    skipped = [name for name in tagged if name in skip_tags and name != RepairKind.RESTART.value]
    if not (requested or skipped):
        return None
    return [name for name in requested or [repair.value for repair in RepairKind] if name not in skipped]


def as_options(run_tags: t.Collection[str], skip_tags: t.Collection[str]) -> list[str]:
    """Return the command-line options that select the same repairs, without the tags of the operator's playbook."""
    options = []
    for option, tags in (("--tags", () if "all" in run_tags else run_tags), ("--skip-tags", skip_tags)):
        names = [repair.value for repair in RepairKind if repair is not RepairKind.OTHER and repair.value in tags]
        options += [option, ",".join(names)] if names else []
    return options


def _repair_of_key(key: str) -> RepairKind:
    """Return the repair that corrects this key of a host's entry."""
    if key in ("role", "training_enabled"):
        return RepairKind.GPU_ROLES
    return RepairKind.RELAYS if "relay" in key or key == "nat_blocked" else RepairKind.OTHER


class RepairSelection:
    """The repairs that a run makes."""

    def __init__(self, names: t.Iterable[str] | None) -> None:
        self.repairs = set(RepairKind) if names is None else set(map(RepairKind, names))
        self.is_partial = self.repairs != set(RepairKind)

    def edits(self, edits: Edits) -> Edits:
        """Return the chosen corrections of the hosts file."""
        chosen: Edits = {}
        for name, values in edits.items():
            for key, value in values.items():
                if _repair_of_key(key) in self.repairs:
                    chosen.setdefault(name, {})[key] = value
        return chosen

    def file_findings(self, findings: t.Iterable[Finding]) -> list[Finding]:
        """Return the findings about the hosts file, with those that this run won't correct marked as such."""
        return [
            finding
            if _BY_FINDING.get(finding["code"], RepairKind.OTHER) in self.repairs
            else _findings.without_repair(finding)
            for finding in findings
        ]

    def nodes(self, scope: t.Iterable[str], findings: t.Iterable[Finding], edits: Edits) -> list[str]:
        """Return the nodes to repair. `findings` and `edits` are those of a run that makes all repairs."""
        tagged = [(finding, _BY_FINDING[finding["code"]]) for finding in findings if finding["code"] in _BY_FINDING]
        if RepairKind.OTHER in self.repairs:
            # Any change of a node's files would also make the repair that the operator has skipped.
            skipped = {
                finding["node"]
                for finding, repair in tagged
                if repair not in self.repairs and finding["repair"] == _catalogue.STAGE_CONFIGURE
            }
            return [name for name in scope if name not in skipped]
        chosen = {*self.edits(edits), *(finding["node"] for finding, repair in tagged if repair in self.repairs)}
        return [name for name in scope if name in chosen]
