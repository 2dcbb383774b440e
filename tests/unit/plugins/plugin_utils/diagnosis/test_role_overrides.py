# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""RingRift's own list of roles overrides the hosts file, so a GPU is judged by the capabilities that it reports."""

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import node_roles
from ansible_collections.ringrift.p2p.tests.support import failover_cluster
from ansible_collections.ringrift.p2p.tests.support.working_cluster import WORKER, WorkingCluster

ROLES = """version: 1
# nodes: are below
nodes:
  gh200-8:
    role: trainer

  # A comment.
  "gh200-11":
    role: selfplay-worker
  lambda-gh200-110: {role: trainer}
other:
  lambda: 1
"""


@pytest.mark.parametrize(
    ("names", "entry"),
    [
        (["lambda-gh200-11", "ip-10"], "gh200-11"),
        (["lambda-gh200-110"], "lambda-gh200-110"),
        (["lambda-gh200-1"], "lambda-gh200-110"),
        (["vast-1", "GH200_8"], "gh200-8"),
        (["lambda-a100-1", ""], None),
        (["role"], None),
    ],
)
def test_part_of_a_name_is_enough(names, entry):
    assert node_roles.matching_entry(ROLES, names) == entry


def overridden(capabilities, entry="gh200-11"):
    cluster = WorkingCluster().today()
    cluster.worker["orchestrator"]["role_override"] = entry
    cluster.worker["view"]["capabilities"] = capabilities
    cluster.idle()
    return cluster


@pytest.mark.parametrize("capabilities", [[], ["gauntlet", "tournament"]])
def test_a_useless_gpu_has_one_finding_with_its_entry_and_is_not_restarted(capabilities):
    cluster = overridden(capabilities)
    assert cluster.watch(8) == ["NO_WORK.role_overridden"]
    assert "`gh200-11` in RingRift's config/node_roles.yaml" in cluster.findings[0]["remedy"]
    assert WORKER not in cluster.report["work"]["restart"]


@pytest.mark.parametrize(("capabilities", "causes"), [(["training"], ["NO_WORK.role_narrowed"]), (["selfplay"], [])])
def test_only_work_that_the_hosts_file_asks_for_is_missed(capabilities, causes):
    assert overridden(capabilities).check() == causes


def test_a_gpu_that_works_for_another_service_is_no_fault():
    cluster = overridden([])
    cluster.gpu.update(used_mib=9000, utilization=90)
    assert cluster.check() == []


def test_a_node_that_only_trains_may_be_idle_while_self_play_waits():
    cluster = overridden(["training"], entry=None)
    cluster.keep_queue_moving()
    assert cluster.watch(8) == []


@pytest.mark.parametrize(
    ("line", "capabilities", "causes"),
    [
        ("", ["selfplay"], ["NO_WORK.no_role"]),
        ("", ["selfplay", "training"], []),
        ("training_enabled: false", ["selfplay"], []),
        ("role: gpu_selfplay", ["selfplay"], []),
    ],
)
def test_a_gpu_that_does_not_train_for_lack_of_a_role_is_reported(monkeypatch, line, capabilities, causes):
    monkeypatch.setattr(failover_cluster, "HOSTS", failover_cluster.HOSTS.replace("role: gpu_selfplay", line))
    assert overridden(capabilities, entry=None).check() == causes
