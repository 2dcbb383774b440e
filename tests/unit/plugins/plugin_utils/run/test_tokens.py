# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All nodes use one token or none, the unmanaged leader included, and no run breaks that."""

from __future__ import annotations

import shlex
import subprocess

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import self_report
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.process import fingerprint
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis.cluster import _tokens
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _headline
from ansible_collections.ringrift.p2p.tests.support import untouched_cluster
from ansible_collections.ringrift.p2p.tests.support.failover_cluster import (
    MAC,
    VOTERS,
    WORKER,
    Cluster,
    hosts,
    report_of,
)

TOKEN = "the token of the cluster"


def cluster_with(mac, nodes):
    """Return a cluster in which the Mac requires a token or not, and the other nodes have this one."""
    cluster = Cluster()
    for seen in cluster.all():
        seen["requires_token"] = {MAC: mac, **dict.fromkeys(VOTERS, bool(nodes))}
        seen["token"] = {"configured": bool(nodes), "fingerprint": fingerprint(nodes)}
    return cluster


def judge(cluster, limit=None, **options):
    observed = {name: cluster.observed[name] for name in limit or cluster.observed}
    outside = {MAC: cluster.mac, **{name: cluster[name]["view"] for name in VOTERS if name not in observed}}
    return untouched_cluster.judge(observed, hosts(MAC), outside, **options)


def mismatches(judgement):
    return [finding for finding in judgement["before"]["findings"] if finding["code"] == "TOKEN_MISMATCH"]


@pytest.mark.parametrize("token", [TOKEN, None])
def test_a_cluster_with_one_token_or_none_has_no_finding(token):
    assert not mismatches(judge(cluster_with(bool(token), token)))


@pytest.mark.parametrize("limit", [None, [WORKER]])
def test_a_leader_that_alone_requires_a_token_is_the_headline(limit):
    judgement = judge(cluster_with(True, None), limit)
    (finding,) = mismatches(judgement)
    assert finding["severity"] == "critical" and f"token required: {MAC}" in finding["evidence"]
    assert _headline.lines(report_of(judgement))[0].startswith(f"The leader {MAC} requires a token")
    assert "cluster: TOKEN_MISMATCH" in judgement["before"]["problems"]


def test_a_leader_that_alone_lacks_the_token_has_to_be_changed_by_hand():
    judgement = judge(cluster_with(False, TOKEN), cluster_token=TOKEN)
    (finding,) = mismatches(judgement)
    assert not finding["repairable"] and f"Runs can't configure {MAC}" in finding["remedy"] and not judgement["act"]


def with_isolated_mac(uptime=3600.0, token=TOKEN):
    """Return a cluster whose Mac responds, but neither sends nor receives heartbeats."""
    cluster = cluster_with(bool(token), token).follow(None)
    cluster.mac["peers"] = {}
    for seen in cluster.all():
        seen["view"]["peers"][MAC] = {"moved": False, "silent": True, "quiet_for": None}
        seen["self_reports"] = {MAC: self_report.summarize({"uptime_seconds": uptime}, {}, None)}
    return cluster


def test_a_leader_that_exchanges_no_heartbeats_is_suspected_of_another_token():
    judgement = judge(with_isolated_mac())
    (finding,) = mismatches(judgement)
    assert finding["cause_name"] == "TOKEN_MISMATCH.unmanaged_differs"
    assert _headline.lines(report_of(judgement))[0].startswith(f"{MAC} responds, but exchanges no heartbeats")
    assert not judgement["act"]


def test_the_token_is_not_suspected_while_the_leader_starts_or_if_there_is_none():
    assert not mismatches(judge(with_isolated_mac(uptime=5.0)))
    assert not mismatches(judge(with_isolated_mac(token=None)))


def test_the_token_is_not_suspected_if_the_leader_receives_heartbeats():
    cluster = with_isolated_mac()
    cluster.mac["peers"] = {WORKER: {"moved": True, "silent": False, "quiet_for": 3.0}}
    assert not mismatches(judge(cluster))


def test_the_token_is_not_suspected_if_no_node_receives_heartbeats():
    cluster = with_isolated_mac()
    for seen in cluster.all():
        seen["view"]["peers"] = dict.fromkeys(seen["view"]["peers"], seen["view"]["peers"][MAC])
    assert not mismatches(judge(cluster))


@pytest.mark.parametrize(
    "options",
    [
        {"cluster_token": TOKEN},
        {"environment": {"RINGRIFT_CLUSTER_AUTH_TOKEN": TOKEN}},
        {"extra_args": ["--auth-token", TOKEN]},
    ],
)
@pytest.mark.parametrize("limit", [None, [WORKER]])
def test_no_node_gets_a_token_that_the_leader_does_not_use(options, limit):
    judgement = judge(cluster_with(False, None), limit, **options)
    assert judgement["touched"] == [] and "a token that the cluster does not use" in judgement["refused"][WORKER][0]


def test_all_nodes_get_the_leaders_token_together_or_not_at_all():
    cluster = cluster_with(True, None)
    assert judge(cluster, cluster_token=TOKEN)["configure"] == sorted(cluster.observed)
    assert judge(cluster, [WORKER], cluster_token=TOKEN)["touched"] == []
    cluster[WORKER]["jobs"] = {"training": 1}
    assert judge(cluster, cluster_token=TOKEN)["touched"] == []


@pytest.mark.parametrize("limit", [None, [WORKER]])
def test_a_node_gets_the_token_that_the_others_use(limit):
    cluster = cluster_with(True, TOKEN)
    cluster[WORKER]["token"] = {"configured": False, "fingerprint": None}
    assert judge(cluster, limit, cluster_token=TOKEN)["configure"] == [WORKER]


@pytest.mark.parametrize("limit", [None, [WORKER]])
def test_a_mistyped_token_reaches_no_node(limit):
    assert judge(cluster_with(True, TOKEN), limit, cluster_token="mistyped")["touched"] == []


def test_the_command_finds_a_stray_token_in_a_dotenv_file_without_printing_it(tmp_path, monkeypatch):
    monkeypatch.setattr(_tokens, "STARTUP_FOLDERS", [str(tmp_path / "absent")])
    (tmp_path / ".env.local").write_text(f"RINGRIFT_CLUSTER_AUTH_TOKEN={TOKEN}\n")
    cluster = cluster_with(False, None)
    cluster[WORKER]["token"] = {"configured": True, "fingerprint": fingerprint(TOKEN)}
    cluster[WORKER]["orchestrator"]["path"] = str(tmp_path)
    script = shlex.split(mismatches(judge(cluster))[0]["first"])[-1]
    assert subprocess.check_output(["sh", "-c", script], text=True) == f"{tmp_path}/.env.local\n"
