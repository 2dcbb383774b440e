# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report workers that get no work from today's leader, because their version text differs from its own. Pure."""

import typing as t

from ....module_utils._ringrift.launch import VERSION_VARIABLE
from ..._base._command import Command
from ..._facts import _facts, _services, _version_text
from ..._facts._version_text import VersionText
from ..._findings import _catalogue, _findings
from ..._findings._findings import Finding
from .. import _mac_commands
from .._view import ClusterView
from ._workers import Work, takes_work, work_of


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report each such worker with the step that ends it, unless a running update explains the difference."""
    work = work_of(view)
    for name, node in work.nodes.items():
        if not (work.has_other_version(name) and takes_work(node, view.cluster["hosts"][name])):
            continue
        text, names = _version_text.of_process(node), {"leader": str(work.leader)}
        own, leaders = _version_text.parse(text), _version_text.parse(work.leaders_version)
        evidence = [f"it runs {text}, and the leader {work.leader} runs {work.leaders_version}"]
        target = view.context.targets.get(name)
        if target and target.get("version") and not target["revision"]:
            yield _findings.make("NO_WORK.other_branch", name, evidence, names)
        elif services := _services.holding_code(node):
            finding = _findings.make("NO_WORK.other_version", name, evidence, names)
            first = _step(view, work, name, leaders) if leaders else None
            names["service"] = _services.NAMES[services[0]["role"]]
            yield _findings.with_obstacle(finding, "service_holds_code", names, first)
        elif _is_being_updated(view, work, name):
            continue
        elif own and leaders and not node["running"]["environment"].get(VERSION_VARIABLE):
            yield _findings.make("NO_WORK.other_version", name, evidence, names, first=_step(view, work, name, leaders))
        else:
            yield _findings.make("NO_WORK.version_without_git", name, evidence, names)


def _is_being_updated(view: ClusterView, work: Work, name: str) -> bool:
    """Return whether a running update has restarted the worker or the leader, or waits for the worker's jobs."""
    leaders_view = view.views.get(work.leader or "")
    ages = [_facts.process_age(work.nodes[name]), leaders_view["uptime_seconds"] if leaders_view else None]
    has_restarted = any(age is not None and age <= (view.context.update_age or -1.0) for age in ages)
    return has_restarted or work.nodes[name]["is_cordoned"]


def _step(view: ClusterView, work: Work, name: str, leaders: VersionText) -> Command:
    """Return the update that brings the older of the two to the other one's commit."""
    own, leader = work.nodes[name]["orchestrator"], str(work.leader)
    carriers = [
        node["orchestrator"] for node in view.observed.values() if leaders.names(node["orchestrator"]["revision"])
    ]
    if not carriers and _mac_commands.is_mac(leader, view.cluster):
        # Only the Mac knows whether it is ahead. A run there replaces this step then.
        return _mac_commands.update(leader)
    is_ahead = any((own["revision_time"] or 0.0) > (other["revision_time"] or 0.0) for other in carriers)
    if is_ahead and own["revision"]:
        return _catalogue.UPDATE_ALL.with_variables(orchestrator_revision=own["revision"][:12])
    return _catalogue.UPDATE.with_variables(orchestrator_revision=leaders.short_id)
