# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks of earlier releases run: their own ones, copied by users, and others after their documentation."""

from __future__ import annotations

import json
import shutil
import sys

import pytest
from ansible_collections.ringrift.p2p.tests.fixtures.released import source
from ansible_collections.ringrift.p2p.tests.fixtures.released.releases import RECORDED, recorded_since
from ansible_collections.ringrift.p2p.tests.unit.ansible_run import run_ansible
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import healthy
from ansible_collections.ringrift.p2p.tests.unit.roles import test_flow
from ansible_collections.ringrift.p2p.tools.bench import fake_nodes

pytestmark = pytest.mark.slow

RELEASED = fake_nodes.ROOT / "tests" / "fixtures" / "released"
# Any test may ask for the playbooks of another release.
FIRST = RECORDED[0]
ALL = pytest.mark.parametrize("release", RECORDED)
WROTE = {"changed": True, "previous": "n", "generation": "o", "runs": ["20260101T030000.000000Z"] * 2}
PAUSE = {"who": "alice", "why": "moving the rack", "since": "2026-01-25T03:00:00Z"}
# Of the five nodes, the one of Lambda.
LAMBDA = 3
modules_built_once = test_flow.modules_built_once


@pytest.fixture
def release():
    return FIRST


@pytest.fixture
def cluster(tmp_path, release):
    """Five nodes, one with other files than it should have, and the playbooks beside the collection."""
    nodes = test_flow.with_outdated_node(tmp_path, LAMBDA, changed_files=["/etc/ringrift/start"])
    nodes.says("node_config", {**WROTE, "done": ["wrote it"]})
    source.extract(release, tmp_path, ":(glob)playbooks/*.yml")
    shutil.copytree(RELEASED / FIRST, tmp_path / "playbooks", dirs_exist_ok=True)
    (tmp_path / "playbooks" / "collections").symlink_to(fake_nodes.ROOT / "playbooks" / "collections")
    return nodes


def run(nodes, playbook):
    done = nodes.run("playbook", str(nodes.folder / "playbooks" / f"{playbook}.yml"), "-e", "p2p_timeout=1")
    acted = [
        module for host, module in nodes.remote() if host == healthy.address(LAMBDA) and module not in ("other", "ping")
    ]
    return done, acted


def report(nodes):
    return json.loads((nodes.folder / "reports" / "latest" / "report.json").read_text())


@ALL
def test_diagnose_reports_and_touches_nothing(cluster):
    done, acted = run(cluster, "diagnose")
    assert done["status"] == 0 and acted == ["node_info"], done["output"]
    assert report(cluster)["after"]["nodes"]["lambda-3"]["findings"] == ["CONFIG_DRIFT"]


@ALL
def test_stabilize_configures_and_restarts_what_needs_it(cluster):
    done, acted = run(cluster, "stabilize")
    assert report(cluster)["changes"] == {"lambda-3": ["wrote it", "restarted it"]}, done["output"]
    assert acted.index("node_config") < acted.index("orchestrator_service")


@ALL
def test_rollback_takes_nodes_back(cluster):
    done, _acted = run(cluster, "rollback")
    assert sorted(report(cluster)["changes"]) == sorted(report(cluster)["before"]["nodes"]), done["output"]
    assert report(cluster)["run"]["rollback"]


@pytest.mark.parametrize("release", recorded_since("3074bc2"))
def test_runs_are_paused_as_the_manuals_say(cluster):
    """Each as its release printed it. 30be9b4 refused the first one."""
    cluster.says("run_pause", {"changed": True, "pause": PAUSE, "done": ["paused the runs"]})
    playbook = str(cluster.folder / "playbooks" / "pause.yml")
    for reason in ("p2p_pause_reason=moving the rack", "p2p_pause_reason='moving the rack'"):
        done = cluster.run("playbook", playbook, "-e", reason)
        assert done["status"] == 0 and "Runs are paused by alice" in done["output"], done["output"]
    cluster.says("run_pause", {"changed": True, "pause": None, "done": ["removed the pause"]})
    assert cluster.run("playbook", str(cluster.folder / "playbooks" / "resume.yml"))["status"] == 0


@pytest.mark.parametrize(
    "release, playbook, options",
    [
        ("b07dc504", "stabilize", ["--tags", "seeds"]),
        # These releases already asked for the setting in any playbook outside the collection.
        *(
            (commit, "stabilize", ["--tags", "seeds", "-e", "p2p_use_tags=true"])
            for commit in recorded_since("d022365e")
        ),
        *((commit, "protect", []) for commit in recorded_since("b07dc504")),
    ],
)
def test_a_copied_playbook_makes_no_repair_that_it_was_not_asked_for(cluster, playbook, options):
    done = cluster.run("playbook", str(cluster.folder / "playbooks" / f"{playbook}.yml"), *options)
    assert report(cluster)["after"]["nodes"]["lambda-3"]["findings"] == ["CONFIG_DRIFT"], done["output"]
    assert report(cluster)["changes"] == {} and "p2p_use_tags" not in done["output"], done["output"]


def test_the_variables_of_users_are_accepted(cluster):
    shutil.copy(RELEASED / "group_vars" / "p2p.yml", cluster.folder / "inventory" / "group_vars")
    done, acted = run(cluster, "diagnose")
    assert done["status"] == 0 and acted == ["node_info"], done["output"]


def test_stages_of_ones_own_configure_and_do_not_restart(cluster):
    done, acted = run(cluster, "own_stages")
    assert done["status"] == 0 and "CONFIG_DRIFT" in done["output"], done["output"]
    assert "order: hetzner-4 lambda-3 nebius-2 vultr-1 hetzner-0" in done["output"]
    assert "node_config" in acted and "orchestrator_service" not in acted


def test_the_variables_of_the_stage_wanted_are_set_on_healthy_nodes_too(cluster):
    done, acted = run(cluster, "wanted")
    assert done["status"] == 0 and {*acted} <= {"node_info"}, done["output"]


def test_one_generation_back_is_the_one_before(tmp_path):
    """c23ed4a leaves `first` in the file."""
    playbook = str(RELEASED / FIRST / "generations.yml")
    variables = f"folder={tmp_path} ansible_python_interpreter={sys.executable}"
    done = run_ansible(tmp_path, "playbook", playbook, "-i", "localhost,", "-c", "local", "-e", variables)
    assert done.returncode == 0 and "now first" in done.stdout, done.stdout + done.stderr
    assert (tmp_path / "service.conf").read_text() == "first\n"


def test_filters_and_modules_make_a_report_of_ones_own(cluster):
    done, acted = run(cluster, "own_filters")
    assert done["status"] == 0 and acted == ["node_info"], done["output"]
    assert report(cluster)["run"]["id"] == "mine"
    # 90 % are free, and 95 were asked for.
    assert "DISK_LOW" in report(cluster)["after"]["nodes"]["hetzner-0"]["findings"]
    assert '"run": "mine"' in (cluster.folder / "reports" / "audit.jsonl").read_text()
