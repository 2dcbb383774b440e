# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A worker whose version text differs from that of today's leader gets no work."""

import pytest
from ansible_collections.ringrift.p2p.tests.support.working_cluster import HOUR, MAC, WORKER, WorkingCluster

OLD, NEW = "5e1f00d3a".ljust(40, "0"), "7eddfab01".ljust(40, "0")
OTHER = "NO_WORK.other_version"


def running(workers, others, leaders, is_today=True):
    cluster = WorkingCluster().today() if is_today else WorkingCluster()
    for node in cluster.all():
        commit = workers if node is cluster.worker else others
        node["view"]["version"] = text = f"main@{commit[:9]}"
        node["orchestrator"].update(revision=commit, version=text, revision_time=1.0 + (commit == NEW))
    cluster.mac["version"] = f"main@{leaders[:9]}"
    return cluster


@pytest.mark.parametrize(
    ("commits", "command"),
    [
        ((OLD, NEW, NEW), f"update -l NODE -e orchestrator_revision={NEW[:9]}"),
        ((NEW, OLD, OLD), f"update -e orchestrator_revision={NEW[:12]}"),
        ((NEW, NEW, OLD), f"update -l {MAC}"),
    ],
)
def test_the_step_updates_whoever_is_behind(commits, command):
    cluster = running(*commits)
    assert set(cluster.check()) == {OTHER}
    assert {(item["severity"], item["first"].partition("p2p.")[2]) for item in cluster.findings} == {("high", command)}


def test_it_is_the_only_finding_about_the_idle_gpu():
    cluster = running(OLD, NEW, NEW)
    cluster.idle()
    cluster.keep_queue_moving()
    cluster.worker["journal"]["unaccepted_seconds"] = 5 * HOUR
    assert cluster.watch(8) == [OTHER]


@pytest.mark.parametrize(("update_age", "causes"), [(600.0, []), (60.0, [OTHER]), (None, [OTHER])])
def test_a_running_update_only_explains_the_restarts_since_its_beginning(update_age, causes):
    cluster = running(NEW, OLD, OLD)
    cluster.worker["processes"][0]["started_at"] = cluster.now - 300
    cluster.worker["running"]["started_at"] = cluster.now - 300
    assert cluster.check(update_age=update_age) == causes


def test_the_earlier_version_has_no_such_rule():
    assert running(OLD, NEW, NEW, is_today=False).check() == []


@pytest.mark.parametrize(("text", "variables"), [("unknown", {}), ("main@abcdef0", {"RINGRIFT_BUILD_VERSION": "x"})])
def test_a_text_that_does_not_come_from_git_is_never_repaired(text, variables):
    cluster = running(OLD, OLD, OLD)
    cluster.worker["view"]["version"] = text
    cluster.worker["running"]["environment"].update(variables)
    assert cluster.check() == ["NO_WORK.version_without_git"]
    assert WORKER not in cluster.report["work"]["restart"]
