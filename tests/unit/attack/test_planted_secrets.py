# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Secrets of the operator and of a node, looked for in everything that two playbooks tell."""

from __future__ import annotations

import base64
import json
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.tests.unit.isolation import isolated

ATTACK = Path(__file__).resolve().parents[2] / "lab" / "attack"
sys.path.append(str(ATTACK))
import planted

pytestmark = pytest.mark.slow


def test_forty_planted_secrets_are_told_nowhere(tmp_path):
    words = [*isolated(), sys.executable, str(ATTACK / "planted.py"), str(tmp_path)]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    found = json.loads(done.stdout)
    told = found["told"]
    # It was written about, and looked at, as far as it goes without a change.
    assert "/etc/ringrift/secrets.conf" in told["stabilize"] and "(sensitive, desired)" in told["stabilize"]
    assert "/etc/ringrift/node.conf" in told["stabilize"] and "here-1" in told["diagnose"]
    assert found["planted"] >= 40 and len(found["searched"]) >= 6
    assert found["hits"] == []


def test_a_secret_would_be_found_in_any_quoting():
    value = "abcdefgh'ijk\"lmn<opqrstuvwx"
    for text in (f"x {value}", json.dumps({"a": json.dumps([value])}), repr([value]), f"{value[:12]}…", "…opqrstuvwx"):
        assert any(form in text for form in planted.forms(value)), text
    for before in range(4):
        text = base64.b64encode(b"y" * before + value.encode() + b"zz").decode()
        assert any(form in text for form in planted.forms(value)), text
