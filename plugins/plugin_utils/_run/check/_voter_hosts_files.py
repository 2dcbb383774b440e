# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide when a limited run compares its hosts file with those of the voters outside its limit. Pure.

RingRift's gossip copies the newest hosts file to all nodes. So a run that gives one node an outdated file replaces the
file of the whole cluster, and the nodes within a small limit can't show that it is outdated.
"""

import typing as t

from ....module_utils._cluster.view import View
from ....module_utils._observation.schema import HostsFile
from ..._base._task_results import ObserveResult
from ..._facts import _facts, _failure_detector
from ..._records._run_types import ProbePlan
from ..request import _inputs

# The voters are queried one after the other. One more than needed allows for a voter that SSH does not reach.
MAX_QUERIED_VOTERS = _failure_detector.MIN_WITNESSES + 1


def voters_to_query(
    setup: ProbePlan, observed: t.Mapping[str, ObserveResult], views: t.Mapping[str, View | None], digest: str | None
) -> list[str]:
    """Return the voters outside the limit whose hosts files the run needs. `digest` is that of the run's file.

    It needs none if it has checked enough voters, or if all nodes with RingRift's orchestrator have the run's file.
    """
    observations = _inputs.observations(observed)
    if sum(name in observations for name in setup["voters"]) >= _failure_detector.MIN_WITNESSES:
        return []
    if not any(_facts.has_code(item) and item["hosts_file"]["sha256"] != digest for item in observations.values()):
        return []
    # The other voters are queried over SSH anyway. If they are down, a second query would wait for another timeout.
    responding = [name for name in setup["voters_outside"] if (view := views.get(name)) and view["answers"]]
    return responding[:MAX_QUERIED_VOTERS]


def reported_files(voter_results: t.Iterable[ObserveResult]) -> dict[str, HostsFile]:
    """Return the hosts file of each queried voter that has reported one."""
    observations = _inputs.observations({result["item"]: result for result in voter_results})
    return {name: item["hosts_file"] for name, item in observations.items() if item["hosts_file"]["sha256"]}
