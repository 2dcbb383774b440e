# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every change fails on one node, with the real ansible-playbook, which adds its own objects to a failed result."""

from __future__ import annotations

import contextlib
import json

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.records import empty_record
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import Protection
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _paths
from ansible_collections.ringrift.p2p.tests.support import checkout_updates, healthy
from ansible_collections.ringrift.p2p.tests.support import untouched_cluster as original_startup
from ansible_collections.ringrift.p2p.tools.bench import fake_nodes

pytestmark = pytest.mark.slow

WORKING, WORKING_NAME, FAILING, FAILING_NAME = 5, "vultr-5", 6, "nebius-6"
REASON = "No space left on device"
RUN = "20260101T000000.000000Z"
MODULES = ("node_config", "orchestrator_checkout", "orchestrator_service", "orchestrator_watch", "stale_locks")


@pytest.fixture(scope="module", autouse=True)
def modules_built_once(tmp_path_factory):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("RECORDED_MODULES", str(tmp_path_factory.mktemp("built")))
        yield


@contextlib.contextmanager
def edited_observation(nodes, number):
    path = nodes.folder / "answers" / healthy.address(number)
    answer = json.loads(path.read_text())
    yield answer["observation"]
    path.write_text(json.dumps(answer))


@pytest.fixture
def nodes(tmp_path):
    """Return five voters, and two workers that need new files."""
    nodes = fake_nodes.Nodes(tmp_path, 7)
    for number in (WORKING, FAILING):
        with edited_observation(nodes, number) as observation:
            # Other differences can wait while a node is connected.
            observation["written"]["files"][_paths.KEEPER] = observation["files"][_paths.KEEPER]["sha256"]
            observation["files"][_paths.KEEPER]["sha256"] = "0" * 64
    nodes.says("restart_lease", {"held": True, "run_id": "r"})
    nodes.says("orchestrator_service", {"changed": True, "joined_after": 1.0, "done": ["restarted it"]})
    for module in MODULES:
        nodes.says(module, {"failed": True, "msg": REASON, "exception": "OSError: 28"}, FAILING)
    return nodes


def play(nodes, playbook, *words):
    """Run a playbook, check that it reports the failure, and return its report."""
    done = nodes.run("playbook", f"playbooks/{playbook}.yml", *words, "-e", "p2p_timeout=1 p2p_stable_for=0 p2p_soak=0")
    output = " ".join(done["output"].split())
    assert REASON in output
    assert done["status"] != 0, output
    report = json.loads((nodes.folder / "reports/latest/report.json").read_text())
    assert report["result"]["status"] in ("failed", "unfinished"), output
    assert any(FAILING_NAME in problem and REASON in problem for problem in report["problems"]), output
    return report


@pytest.mark.parametrize("line", ["stabilize", "setup", f"restart -l {WORKING_NAME},{FAILING_NAME}"])
def test_a_change_reports_the_node_and_its_reason(nodes, line):
    play(nodes, *line.split())


def test_an_update_reports_the_node_and_its_reason(nodes):
    for number in range(7):
        with edited_observation(nodes, number) as observation:
            observation["orchestrator"].update(revision=checkout_updates.OLD, running_revision=checkout_updates.OLD)
            checkout_updates.offered({"node": {"observation": observation}})
    play(nodes, "update")


def test_a_protection_reports_the_node_and_its_reason(nodes):
    for number, item in enumerate(original_startup.untouched(healthy.hosts_file(7)).values()):
        with edited_observation(nodes, number) as observation:
            observation.update(item["observation"], protection=empty_record(Protection))
    play(nodes, "protect", "-e", "orchestrator_cluster_token=")


def test_a_recovery_reports_the_node_and_its_reason(nodes):
    gone = {2: "nebius-2", 3: "lambda-3", 4: "hetzner-4"}
    for number in gone:
        (nodes.folder / "answers" / healthy.address(number)).unlink()
    for number in (0, 1, WORKING, FAILING):
        with edited_observation(nodes, number) as observation:
            for name in gone.values():
                observation["view"]["peers"].pop(name, None)
    play(nodes, "recover", "-e", f"p2p_survivors=hetzner-0,vultr-1 p2p_gone={','.join(gone.values())}")


@pytest.mark.parametrize("playbook", ["rollback", "uninstall"])
def test_the_other_nodes_go_back_and_the_failure_is_not_stored(nodes, playbook):
    back = {"changed": True, "previous": "n", "generation": "o", "runs": [RUN, RUN], "done": ["rolled back"]}
    nodes.says("node_config", back, WORKING)
    with edited_observation(nodes, WORKING) as observation:
        observation["orchestrator"]["release"] = None
    assert WORKING_NAME in play(nodes, playbook)["changes"]
    assert REASON not in (nodes.folder / "reports/rollback.json").read_text()


def test_a_preview_of_the_set_up_that_reaches_no_node_says_why(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, 3, dead=(0, 1, 2))
    nodes.run("playbook", "playbooks/setup.yml", "--check")
    report = json.loads((tmp_path / "reports/latest/report.json").read_text())
    assert report["next"]["why"].startswith(("UNREACHABLE", "CONTROLLER_OFFLINE"))
