# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which of the repaired faults the plan of an uninstall lists as returning."""

import json

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _findings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings._catalogue import CAUSES
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _report_files
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _uninstall_text
from ansible_collections.ringrift.p2p.tests.support import healthy

NODE = "lambda-3"


def run_id(number):
    return f"20260101T00000{number}.000000Z"


def returning(folder, causes, first_run=0, **target):
    """Return the lines about a node on which each of these causes was repaired by one run."""
    for number, cause in enumerate(causes):
        report = {
            "run": {"id": run_id(number), "playbook": "stabilize", "lasting": [NODE]},
            "changes": {NODE: ["restarted"]},
            "before": {"findings": [_findings.make(cause, NODE, [])]},
        }
        (folder / run_id(number)).mkdir()
        (folder / run_id(number) / "report.json").write_text(json.dumps(report))
    run_plan = {
        "nodes": {NODE: {"back": {"connected": True, **target}, "ran": True}},
        "before": {"state": {"leader": "hetzner-0"}},
    }
    previews = {NODE: {"runs": [run_id(first_run), run_id(len(causes))]}}
    past_runs = _report_files.runs_with_changes(str(folder), run_id(9))
    lines = _uninstall_text.lines(run_plan, previews, past_runs, {NODE: healthy.observation(NODE, [], NODE)})
    return [line.partition(": ")[2] for line in lines if line.startswith("returns")]


@pytest.mark.parametrize(
    ("causes", "expected"),
    [
        (["SEEDS_OVERLAY_ONLY", "RIVAL_MANAGER.watchdog"], ["SEEDS_OVERLAY_ONLY", "RIVAL_MANAGER.watchdog"]),
        (["NO_ORCHESTRATOR.new"], []),
        (["NO_WORK.other_branch", "STALE_LOCK"], []),
        (["COORDINATOR_ENV.missing", "COORDINATOR_ENV.wrong_node"], []),
        # The second run has corrected the seeds that the first one wrote.
        (["NAT_WITHOUT_RELAY", "SEED_RETIRED.listed"], ["NAT_WITHOUT_RELAY"]),
    ],
)
def test_only_the_faults_of_the_original_files_return(tmp_path, causes, expected):
    assert returning(tmp_path, causes) == [CAUSES[cause].summary for cause in expected]


def test_the_faults_from_before_an_earlier_uninstall_do_not_return(tmp_path):
    lines = returning(tmp_path, ["RIVAL_MANAGER.watchdog", "NAT_WITHOUT_RELAY"], first_run=1)
    assert lines == [CAUSES["NAT_WITHOUT_RELAY"].summary]


def test_no_fault_returns_on_a_node_without_an_original_startup(tmp_path):
    assert not returning(tmp_path, ["SEEDS_OVERLAY_ONLY"], connected=False, loses_startup=True)
