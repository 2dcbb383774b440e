# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An unmanaged leader that runs other code than the nodes."""

from __future__ import annotations

import subprocess

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster.view import view_from_samples
from ansible_collections.ringrift.p2p.tests.support import clusters
from ansible_collections.ringrift.p2p.tests.support.git_checkouts import commit, git

OLD, NEW = "0a1b2c3d4e" * 4, "5f6a7b8c9d" * 4
MAC = "mac-studio"


def find(version, running, requested=None, *, responds=True, heard=True, scope=tuple(clusters.NODES), **entry):
    """Return the findings about the revision of a leader that reports `version` as RingRift's orchestrator does."""
    status = {"node_id": MAC, "role": "leader", "leader_id": MAC, "self": {"version": version}}
    leader_view = view_from_samples(MAC, [{"time": 0.0, "status": status if responds else None, "health": None}])
    cluster = {**clusters.cluster(), "preferred_leader": MAC}
    cluster["hosts"][MAC] = {"name": MAC, "belongs": False, "provider": "mac", "path": "~/RingRift", **entry}
    observations = {}
    for name in scope:
        view = clusters.view(name, MAC)
        view["peers"][MAC] = {"moved": heard, "silent": not heard}
        software = {"revision": requested or running, "running_revision": running}
        observations[name] = clusters.field(name, orchestrator=software, view=view, others={MAC: leader_view})
    targets = {name: {"revision": requested} for name in scope}
    findings = clusters.diagnose_only(observations, the_cluster=cluster, targets=targets)["findings"]
    return [finding for finding in findings if finding["code"] == "REVISION_SKEW"]


def test_after_an_update_the_leader_is_reported_with_the_command_to_run_there():
    (finding,) = find(f"main@{OLD[:9]}", NEW, NEW)
    assert (finding["node"], finding["severity"]) == (MAC, "medium") and "old code" in finding["summary"]
    assert f"main@{OLD[:9]}" in finding["evidence"][0] and NEW[:12] in finding["evidence"][0]
    assert finding["first"] == f"ansible-playbook ringrift.p2p.update -l {MAC}"


@pytest.mark.parametrize("running, scope", [(OLD, clusters.NODES), (NEW, ["gpu1"])], ids=["preview", "one-node"])
def test_the_leader_is_not_the_next_step_while_nodes_still_need_the_update(running, scope):
    (finding,) = find(f"main@{OLD[:9]}", running, NEW, scope=scope)
    assert finding["severity"] == "low"


def test_a_later_diagnosis_still_reports_the_leader():
    (finding,) = find(OLD[:7], NEW)
    assert finding["severity"] == "low" and "ringrift.p2p.update" in finding["remedy"]


@pytest.mark.parametrize("version", [f"main@{NEW[:9]}", f"HEAD@{NEW[:7]}", f"fix/a@b@{NEW[:9]}", NEW[:9]])
@pytest.mark.parametrize("requested", [NEW, None])
def test_a_leader_with_the_same_revision_is_not_reported(version, requested):
    assert not find(version, NEW, requested)


@pytest.mark.parametrize("version, responds", [("unknown", True), ("build-7", True), (None, False)])
def test_an_unknown_revision_is_only_reported_by_an_update(version, responds):
    assert not find(version, NEW, responds=responds)
    (finding,) = find(version, NEW, NEW, responds=responds)
    assert finding["severity"] == "low" and finding["cause_name"] == "REVISION_SKEW.leader_not_updated"


def test_a_leader_that_is_down_or_managed_is_not_reported():
    assert not find(None, NEW, NEW, responds=False, heard=False)
    assert not find(f"main@{OLD[:9]}", NEW, NEW, provider="hetzner", belongs=True)


def test_the_command_moves_the_leaders_checkout_to_the_revision_of_the_nodes(tmp_path):
    remote, leader = tmp_path / "remote", tmp_path / "leader's checkout"
    git(tmp_path, "init", "--quiet", str(remote))
    old = commit(remote, "1")
    git(tmp_path, "clone", "--quiet", str(remote), str(leader))
    new = commit(remote, "2")
    commit(remote, "3")
    (finding,) = find(f"main@{old[:9]}", new, new, provider="local", path=str(leader))
    assert "restart its orchestrator" in finding["remedy"]
    subprocess.run(["sh", "-c", finding["first"]], check=True)
    assert git(leader, "rev-parse", "HEAD") == new
