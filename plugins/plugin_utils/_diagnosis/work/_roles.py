# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report GPUs that RingRift keeps from work, by its own list of roles or for lack of a role. Pure."""

import typing as t

from ....module_utils._ringrift.layout import ROLES_FILE
from ..._base._host import Host
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from ..._hosts_file import _gpu_roles
from ..._topology import _leader_succession
from .._view import ClusterView
from ._workers import can_do, work_of


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report each such node, by the capabilities that it reports. One that is busy with other work loses nothing."""
    work = work_of(view)
    for name, node in work.nodes.items():
        host, entry = view.cluster["hosts"][name], node["orchestrator"]["role_override"]
        capabilities = node["view"]["capabilities"] if node["view"] else None
        if capabilities is None or _leader_succession.runs_as_coordinator(node):
            continue
        if name == work.leader or not (_gpu_roles.should_work(host) and work.has_room(name)):
            continue
        if entry is None:
            if _gpu_roles.lacks_role(host) and not can_do(node, "training"):
                yield _findings.make("NO_WORK.no_role", name, ["its entry has neither role nor training_enabled"])
            continue
        is_useless = {"training", "selfplay"}.isdisjoint(capabilities)
        if is_useless or not _enabled_work(host) <= set(capabilities):
            cause: Cause = "NO_WORK.role_overridden" if is_useless else "NO_WORK.role_narrowed"
            reported = ", ".join(capabilities) or "none"
            evidence = [f"the entry {entry} in {ROLES_FILE} applies to it", f"its capabilities: {reported}"]
            yield _findings.make(cause, name, evidence, {"entry": entry})


def _enabled_work(host: Host) -> set[str]:
    """Return the kinds of work that an entry asks for, with a flag or else in the name of its role."""
    flags = {"training": host["training_enabled"], "selfplay": host["selfplay_enabled"]}
    return {kind for kind, flag in flags.items() if (kind in (host["role"] or "") if flag is None else flag)}
