# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A worker had a copy of the coordinator's `.env.local`, which makes the earliest RingRift a second leader."""

from __future__ import annotations

import json
import os
import sys
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.environ["LAB"]))

import containers

import inventory

WORKER, PATH = "hetzner-cpu3", "/root/ringrift/ai-service/.env.local"


def test_the_first_run_has_reported_the_variable():
    first = min(Path(inventory.REPORTS).glob("2*/report.json"))
    findings = json.loads(first.read_text(encoding="utf-8"))["before"]["findings"]
    reported = [(item["node"], item["evidence"]) for item in findings if item["code"] == "COORDINATOR_ENV"]
    assert reported == [(WORKER, [f"{PATH}:1 sets RINGRIFT_IS_COORDINATOR=true"])]


def test_the_variable_is_disabled_and_the_other_line_is_kept():
    lines = containers.execute(WORKER, "cat", PATH).splitlines()
    assert lines == ["# ringrift.p2p disabled: RINGRIFT_IS_COORDINATOR=true", "RINGRIFT_LOG_LEVEL=INFO"]
