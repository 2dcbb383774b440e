# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The effect of an advised command is the one that its creator has stated, whatever its text is."""

from __future__ import annotations

import copy
import json

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _command
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._command import Command
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _advice, _catalogue, _findings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _report, _report_files
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases

NODE = cases.names(6)[5]


def stored_next_step(folder, findings=(), **run):
    diagnosis = json.loads(json.dumps(cases.diagnosis(6, [NODE], findings)))
    report = _report.build(diagnosis, None, {}, json.loads(json.dumps({**cases.RUN, "diagnose_only": True, **run})))
    settings = {"p2p_reports_directory": str(folder), "p2p_muted_findings": [], "p2p_fail_on": "none"}
    _report_files.write(report, [], settings)
    return json.loads((folder / "latest/report.json").read_text())["next"]


@pytest.mark.parametrize(
    ("effect", "changes"), [("reads", False), ("reads_elsewhere", False), ("has_preview", True), ("changes", True)]
)
@pytest.mark.parametrize("line", ["ansible NODE -m ping", "rm /x"])
def test_the_report_has_the_stated_effect(tmp_path, line, effect, changes):
    command = Command(line, effect)
    finding = _findings.make("PORT_TAKEN", NODE, first=command)
    assert stored_next_step(tmp_path, [finding], given="-i lab.yml")["changes"] is changes
    assert stored_next_step(tmp_path, required_step=_command.required_step("Run", command))["changes"] is changes


def test_a_stored_command_without_an_effect_counts_as_a_change(tmp_path):
    finding = {**_findings.make("PORT_TAKEN", NODE), "first": "df -h"}
    assert stored_next_step(tmp_path, [finding])["changes"]


@pytest.mark.parametrize(
    ("run", "changes"),
    [({}, True), ({"diagnose_only": False, "check_mode": True, "refused": True}, False), ({"other_run": "x"}, False)],
)
def test_a_command_that_continues_a_run_has_the_effect_of_its_playbook(tmp_path, run, changes):
    assert stored_next_step(tmp_path, [_findings.make("SERVICE_DOWN", NODE)], **run)["changes"] is changes


def test_only_playbooks_have_a_preview():
    commands = [entry.first for entry in (*_catalogue.CAUSES.values(), *_advice.OBSTACLES.values()) if entry.first]
    previewed = [command.previewed() for command in commands if command.effect == "has_preview"]
    assert len(previewed) > 20
    assert all(command.startswith("ansible-playbook ") and command.endswith(" --check --diff") for command in previewed)


def test_a_copy_keeps_the_effect():
    assert copy.deepcopy(_catalogue.ROLLBACK).effect == "has_preview"
