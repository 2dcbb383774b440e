# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report that today's RingRift starts no work, unless the operator has chosen that. Pure.

Each worker's own switch decides about its self-play. It takes a queued training whatever its switch is, so only the
leader's counts for training.
"""

import typing as t

from ....module_utils._ringrift.launch import SELFPLAY_SWITCH, TRAINING_SWITCH, WORK_SWITCHES, is_switched_on
from ..._base import _text
from ..._facts import _features, _work_switches
from ..._findings import _findings
from ..._findings._findings import Finding
from .. import _mac_commands
from .._view import ClusterView
from ._workers import Work, can_do, disabled_work, takes_work, work_of


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report switches that nobody has set, and a Mac that lacks the operator's setting."""
    work, hosts, settings = work_of(view), view.cluster["hosts"], view.context.autostart
    workers = [name for name, node in work.nodes.items() if takes_work(node, hosts[name])]
    if not (work.leader and _features.of_cluster(view.observed).has_work_switches):
        return
    usual, leaders = _work_switches.for_unmanaged(settings.values()), _switches_of_leader(view, work)
    if usual is not None and leaders is not None and _mac_commands.is_mac(work.leader, view.cluster):
        wrong = [name for name in WORK_SWITCHES if is_switched_on(leaders.get(name)) != usual]
        if wrong:
            evidence = [f"{name} is {'off' if usual else 'on'}" for name in wrong]
            yield _findings.make("NO_WORK.mac_switch", work.leader, evidence, first=_mac_commands.restart(work.leader))
    players = [name for name in workers if _may(view, "selfplay", name)]
    unset = [
        name
        for name in players
        if settings.get(name, usual) is None
        and not (work.starts_selfplay(name) or SELFPLAY_SWITCH in _work_switches.of(work.nodes[name]))
    ]
    may_train = any(_may(view, "training", name) for name in workers)
    is_undecided = may_train and settings.get(work.leader, usual) is None
    lacks_training = is_undecided and leaders is not None and not leaders.get(TRAINING_SWITCH)
    evidence = [f"{SELFPLAY_SWITCH} is not set on {_text.join_names(unset, 3)}"] if unset else []
    if lacks_training:
        evidence.append(f"{TRAINING_SWITCH} is not set on the leader {work.leader}")
    elif unset and is_undecided and leaders is None:
        evidence.append(f"training needs {TRAINING_SWITCH} on {work.leader}, which this check can't read")
    if evidence:
        where = "" if unset == players else f" on {_text.join_names(unset, 3)}"
        effect = f"self-play is switched off{where}" if unset else "training is switched off"
        if unset and lacks_training:
            effect = (
                f"{effect}, and so is training" if where else "starts no work: self-play and training are switched off"
            )
        yield _findings.make("NO_WORK.switched_off", None, evidence, {"effect": effect})


def _may(view: ClusterView, kind: str, name: str) -> bool:
    return kind not in disabled_work(view.cluster["hosts"][name]) and can_do(view.observed[name], kind)


def _switches_of_leader(view: ClusterView, work: Work) -> t.Mapping[str, str] | None:
    """Return the switches that are set for the leader's process, or None if they are unknown."""
    if work.leader and work.leader in work.nodes:
        return _work_switches.of(work.nodes[work.leader])
    local = view.context.local_logs.get(work.leader or "")
    if local is None or local.switches is None or not view.report_of(work.leader):
        return None
    # Its agent may have been edited since it was loaded.
    is_outdated = view.leader_log.is_training_off and is_switched_on(local.switches.get(TRAINING_SWITCH))
    return {**local.switches, TRAINING_SWITCH: ""} if is_outdated else local.switches
