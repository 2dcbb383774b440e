# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Complete records from the few keys that a test cares about."""

from __future__ import annotations

import typing as t

from ansible_collections.ringrift.p2p.plugins.module_utils._cluster.view import ClusterState, View
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import CandidateResult, Observation
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._host import Host
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._node_plan import NodePlan
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis._types import DiagnosisSummary
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file._types import Cluster
from ansible_collections.ringrift.p2p.plugins.plugin_utils._records._run_types import RunPlan
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology import _wave_order
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology._types import ClusterPlan
from ansible_collections.ringrift.p2p.tests.support.completion import complete


def _completer(record: t.Any) -> t.Callable[..., t.Any]:
    return lambda given=None: complete(record, given)


candidate = _completer(CandidateResult)
cluster = _completer(Cluster)
diagnosis = _completer(DiagnosisSummary)
host = _completer(Host)
node_plan = _completer(NodePlan)
observation = _completer(Observation)
view = _completer(View)


def judgement(given: t.Any) -> t.Any:
    return complete(RunPlan, {"before": {"quorum_status": "ok"}, **given})


def waves(names: t.Iterable[str], hosts: t.Any, plan: t.Any, state: t.Any, options: t.Any) -> list[list[str]]:
    """Return the order of restarts for a partial cluster, plan and state."""
    given = _wave_order.WaveOptions(**{name: value for name, value in options.items() if value is not None})
    return _wave_order.waves(names, cluster(hosts), complete(ClusterPlan, plan), complete(ClusterState, state), given)
