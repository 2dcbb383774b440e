# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reports state nothing false about empty machines, stopped Macs and values from a vault."""

import pytest
from ansible.module_utils.secrets import register_secret
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _node_table, _plan_text, _report, _verdict
from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases
from ansible_collections.ringrift.p2p.tests.support.any_finding import any_finding
from ansible_collections.ringrift.p2p.tests.support.broken_nodes import empty

MAC = cases.names(8)[-1]


def role_of_stopped_mac(findings):
    cluster = cases.cluster(8)
    cluster["hosts"][MAC]["provider"] = "mac"
    report = _report.build(cases.diagnosis(8, [MAC], findings), None, {}, cases.RUN, cluster=cluster)
    return _node_table.rows_by_node(report["after"], _verdict.coverage_of(report))[MAC][1]


def test_a_stopped_mac_is_no_worker():
    assert role_of_stopped_mac([]) == "-"
    assert role_of_stopped_mac([{**any_finding("LEADER_DOWN.exited"), "dead_leader": MAC}]) == "leader"


@pytest.mark.parametrize(("loops", "width"), [(1, None), (1, 80), (1, 60), (3, None)])
def test_the_table_never_hides_an_unsaved_network(loops, width):
    report = _report.build(cases.diagnosis(8, [], []), None, {}, cases.RUN)
    name = cases.names(8)[0]
    report["after"]["nodes"][name]["vitals"] = {
        "running": True,
        "uptime": 86400,
        "jobs": {"training": loops},
        "disk_percent": 31,
        "revision": "4b61345",
        "loops": ["iteration 41, evaluation"] * loops,
        "unsaved": ["/data/lane"],
    }
    lines = _node_table.lines(report["after"], _verdict.coverage_of(report), width)
    (line,) = [line for line in lines if "NOT SAVED" in line]
    assert name in line


def test_a_repository_from_the_vault_is_described():
    item = {"revision": "main", "repository": register_secret("git@vault.invalid:r.git"), "omits_credential": False}
    lines = _plan_text.installations({"installations": {"a": item}})
    assert lines == ["install  a: RingRift main from the repository in your vault"]


def test_an_empty_machine_has_no_other_token():
    text = healthy.hosts_file(9)
    observed = healthy.cluster(text)
    for name, item in empty(observed, "nebius-6").items():
        if name == "nebius-6":
            machine = {"missing_programs": [], "is_unfinished": False}
            python = {"version": "3.11", "torch_folder": None, "path": "/usr/bin/python3"}
            item["observation"]["orchestrator"]["empty_machine"] = {**machine, "python": python}
        else:
            item["observation"]["token"].update(fingerprint="0123", configured=True)
            origin = {"url": "https://example.invalid/r.git", "has_credential": False, "subfolder": "ai-service"}
            item["observation"]["orchestrator"]["origin"] = origin
    findings = healthy.judge(text, list(observed), observed)["before"]["findings"]
    assert "TOKEN_MISMATCH" not in {finding["code"] for finding in findings}
