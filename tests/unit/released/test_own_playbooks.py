# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks that import ours or apply the roles keep their own variables and tags."""

from __future__ import annotations

import json
import os

import pytest
from ansible_collections.ringrift.p2p.tests.fixtures.released import source
from ansible_collections.ringrift.p2p.tests.support import healthy, recorded_runs
from ansible_collections.ringrift.p2p.tools.bench import fake_nodes

pytestmark = pytest.mark.slow

PLAYBOOKS = source.HERE / "own"
modules_built_once = recorded_runs.modules_built_once


def run(nodes, *words, place=None):
    done = nodes.run("playbook", *map(str, words), place=place or nodes.folder)
    return done["status"], " ".join(done["output"].split())


def assert_warned(output, name):
    assert f"[WARNING]: {name} is not a setting of ringrift.p2p" in output, output


def test_an_own_playbook_may_have_a_switch_named_dry_run(tmp_path):
    status, output = run(fake_nodes.Nodes(tmp_path, 3), PLAYBOOKS / "switch.yml", "-e", "dry_run=true")
    assert status == 0 and "own switch is True" in output, output
    assert_warned(output, "dry_run")


def test_an_own_playbook_may_choose_its_hosts_with_a_variable(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, 5)
    status, output = run(nodes, PLAYBOOKS / "target.yml", "-e", "p2p_hosts=hetzner", "--check")
    assert status == 0 and "ok: [hetzner-0]" in output and "ok: [lambda-3]" not in output, output
    assert_warned(output, "p2p_hosts")


@pytest.mark.parametrize("playbook", ["ringrift.p2p.stabilize", source.ROOT / "playbooks" / "rollback.yml"])
def test_dry_run_is_rejected_where_our_own_playbook_would_change_something(tmp_path, playbook):
    nodes = fake_nodes.Nodes(tmp_path, 3)
    status, output = run(nodes, playbook, "-e", "dry_run=true")
    assert status == 2 and "Use --check --diff instead" in output, output
    assert nodes.remote() == []


def test_a_job_in_an_empty_folder_finds_the_latest_report_there(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path / "project", 3)
    variables = nodes.folder / "inventory" / "group_vars" / "all.yml"
    settings = json.loads(variables.read_text())
    del settings["p2p_reports_directory"]
    variables.write_text(json.dumps(settings))
    job = tmp_path / "job"
    job.mkdir()
    run_ids = set()
    for _run in range(2):
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("PWD", str(job))
            status, output = run(nodes, "ringrift.p2p.diagnose", place=job)
        assert status == 0, output
        run_ids.add(json.loads((job / "reports" / "latest" / "report.json").read_text())["run"]["id"])
    assert len(run_ids) == 2
    # The history stays in one place, so that a rollback from another folder finds it.
    assert run_ids <= set(os.listdir(nodes.folder / "reports"))


LAMBDA = 3


@pytest.fixture
def outdated(tmp_path):
    """Return five nodes, of which the Lambda node runs with old settings and needs a restart."""
    return recorded_runs.with_outdated_node(tmp_path, LAMBDA)


def restarts(nodes):
    return [healthy.address(LAMBDA), "orchestrator_service"] in nodes.remote()


def set_own_variables(nodes, **variables):
    (nodes.folder / "inventory" / "group_vars" / "p2p.yml").write_text(json.dumps(variables))


def test_own_tags_run_only_the_own_tasks(outdated):
    status, output = run(outdated, PLAYBOOKS / "site.yml", "--tags", "restart")
    assert status == 0 and "the log shipper was restarted" in output and outdated.remote() == [], output
    assert output.count("To choose repairs, add -e p2p_use_tags=true") == 1, output


def test_a_role_with_an_own_tag_makes_every_repair(outdated):
    status, output = run(outdated, PLAYBOOKS / "tagged_role.yml", "--tags", "seeds", "--check")
    assert status == 0 and restarts(outdated), output
    assert "stabilize --tags" not in output and "lambda-3 --tags" not in output, output


@pytest.mark.parametrize(
    "playbook, options, expected",
    [
        ("site.yml", "--tags restart -e p2p_use_tags=true", True),
        ("site.yml", "--tags seeds -e p2p_use_tags=true", False),
        ("site.yml", "--skip-tags restart -e p2p_use_tags=false", True),
        ("tagged_role.yml", "--tags seeds -e p2p_use_tags=true", False),
    ],
)
def test_a_setting_decides_whether_tags_choose_repairs(outdated, playbook, options, expected):
    status, output = run(outdated, PLAYBOOKS / playbook, "--check", *options.split())
    assert status == 0 and "RESTART_PENDING" in output and restarts(outdated) == expected, output
    # `next` repeats the option, but no warning asks for it.
    assert "p2p_use_tags" not in output.replace(options.partition(" -e ")[2] + " -i ", ""), output


def test_a_providers_role_changes_nothing_that_the_playbook_has_written(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, 5)
    status, output = run(nodes, PLAYBOOKS / "tagged_role.yml")
    assert status == 0 and "CONFIG_DRIFT" not in output and " changed=0 " in output, output


def test_skipping_the_tag_restart_still_restarts_nothing(outdated):
    status, output = run(outdated, PLAYBOOKS / "site.yml", "--skip-tags", "restart", "--check")
    assert status == 0 and "RESTART_PENDING" in output and not restarts(outdated), output
    assert "If the tags are only for your own tasks, add -e p2p_use_tags=false" in output, output


def test_tags_choose_no_repairs_beside_a_second_playbook(outdated):
    status, output = run(outdated, "ringrift.p2p.stabilize", PLAYBOOKS / "site.yml", "--tags", "restart")
    assert status == 0 and outdated.remote() == [], output


def test_a_stored_setting_never_widens_the_choice_on_the_command_line(outdated):
    set_own_variables(outdated, p2p_use_tags=False)
    status, output = run(outdated, "ringrift.p2p.stabilize", "--tags", "seeds", "--check")
    assert status == 0 and "RESTART_PENDING" in output and not restarts(outdated), output


def test_an_own_variable_does_not_move_the_leader(outdated):
    set_own_variables(outdated, p2p_leader="nebius-2")
    status, output = run(outdated, "ringrift.p2p.stabilize", "--check")
    report = json.loads((outdated.folder / "reports" / "latest" / "report.json").read_text())
    assert status == 0 and not report["run"].get("leader") and restarts(outdated), output
    assert "run `ansible-playbook ringrift.p2p.stabilize -e p2p_leader=nebius-2`" in output, output


@pytest.mark.parametrize("source_of_node", ["git", "present"])
def test_a_removed_setting_is_refused_even_as_a_template_outside_the_limit(tmp_path, source_of_node):
    nodes = fake_nodes.Nodes(tmp_path, 3)
    template = f"{{{{ '{source_of_node}' if inventory_hostname == 'vultr-1' else 'present' }}}}"
    set_own_variables(nodes, orchestrator_source=template)
    status, output = run(nodes, "ringrift.p2p.stabilize", "-l", "hetzner-0")
    if source_of_node == "present":
        assert status == 0, output
    else:
        assert status == 2 and "orchestrator_source is no longer a setting" in output, output
        assert nodes.remote() == []
