# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A limited run compares its hosts file with those of the voters outside its limit."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _probe_plan, _voter_hosts_files
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _inputs
from ansible_collections.ringrift.p2p.tests.support import healthy

TEXT = healthy.hosts_file(9)
VOTERS = ["hetzner-0", "vultr-1", "nebius-2", "lambda-3", "hetzner-4"]
WORKER, FOLDER = "nebius-6", "/root/ringrift/ai-service"
MINE, THEIRS = "0" * 64, "1" * 64


@pytest.fixture
def observed():
    """Return a cluster with RingRift's orchestrator, in which every node has another hosts file than the run."""
    found = healthy.cluster(TEXT)
    for item in found.values():
        seen = item["observation"]
        seen["files"] = {}
        seen["orchestrator"].update(kind="field", release=None, path=FOLDER, folder=FOLDER, interpreter="python3")
        seen["running"].update(generation=None, user="root", directory=FOLDER, environment={})
        seen["hosts_file"].update(exists=True, sha256=THEIRS, modified=healthy.NOW)
    return found


def to_query(observed, scope, digest=MINE):
    setup = _probe_plan.plan_probes(TEXT.encode(), "hosts.yaml", healthy.SETTINGS, scope)
    in_scope = {name: observed[name] for name in scope}
    return _voter_hosts_files.voters_to_query(setup, in_scope, _inputs.views(observed), digest)


def test_only_a_run_that_could_spread_its_file_unchecked_queries_voters(observed):
    assert to_query(observed, [WORKER]) == VOTERS[:3]
    assert to_query(observed, VOTERS[:1]) == VOTERS[1:4]
    assert to_query(observed, [*VOTERS[:2], WORKER]) == []
    assert to_query(observed, [WORKER], THEIRS) == []
    observed[WORKER]["observation"]["orchestrator"]["kind"] = None
    assert to_query(observed, [WORKER]) == []


def test_a_node_without_a_hosts_file_needs_the_comparison_too(observed):
    observed[WORKER]["observation"]["hosts_file"].update(exists=False, sha256=None, modified=None)
    assert to_query(observed, [WORKER], THEIRS) == VOTERS[:3]


def test_voters_that_do_not_respond_are_not_queried_twice(observed):
    observed[VOTERS[0]] = {"unreachable": True}
    observed[VOTERS[1]]["observation"]["view"]["answers"] = False
    assert to_query(observed, [WORKER]) == VOTERS[2:]


def test_a_voter_whose_file_is_unknown_is_no_witness(observed):
    observed[VOTERS[0]] = {"unreachable": True}
    observed[VOTERS[1]]["observation"]["hosts_file"]["sha256"] = None
    results = [{**observed[name], "item": name} for name in VOTERS[:3]]
    assert list(_voter_hosts_files.reported_files(results)) == [VOTERS[2]]


@pytest.mark.parametrize(
    ("witnesses", "theirs", "age", "is_older"),
    [(2, THEIRS, 3600, True), (1, THEIRS, 3600, False), (2, THEIRS, 0, False), (2, MINE, 3600, False)],
)
def test_a_run_on_one_worker_repairs_it_without_an_outdated_hosts_file(observed, witnesses, theirs, age, is_older):
    files = {name: {**observed[name]["observation"]["hosts_file"], "sha256": theirs} for name in VOTERS[:witnesses]}
    # The worker was down while the voters got their file.
    observed[WORKER]["observation"]["hosts_file"].update(sha256="2" * 64, modified=healthy.NOW - 7200)
    healthy.unheard(observed, WORKER)
    run_plan = healthy.judge(
        TEXT,
        [WORKER],
        {WORKER: observed[WORKER]},
        given=healthy.given,
        outside={name: item["observation"]["view"] for name, item in observed.items() if name != WORKER},
        outside_files=files,
        saved=(MINE, healthy.NOW - age),
    )
    commands = [item["first"] for item in run_plan["before"]["findings"] if item["code"] == "HOSTS_FILE_OLDER"]
    assert commands == [f"ansible-playbook ringrift.p2p.fetch_hosts_file -l {VOTERS[0]}"] * is_older
    paths = [entry["path"] for entry in run_plan["nodes"][WORKER]["files"]]
    assert (f"{FOLDER}/config/distributed_hosts.yaml" in paths) != is_older and run_plan["waves"] == [[WORKER]]
