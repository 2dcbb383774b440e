# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller finds an orchestrator on its own Mac by the rule that nodes use."""

from __future__ import annotations

import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import command
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import _local_logs
from ansible_collections.ringrift.p2p.tests.support.command_lines import LINES


@pytest.mark.parametrize(("line", "is_orchestrator"), LINES)
def test_only_the_script_that_python_runs_counts(monkeypatch, line, is_orchestrator):
    monkeypatch.setattr(command, "run", lambda *_: command.CommandResult(0, f"/sbin/launchd\n{line}\n", ""))
    monkeypatch.setattr(sys, "platform", "darwin")
    assert _local_logs._is_running("mac", _local_logs._command_lines()) is is_orchestrator
