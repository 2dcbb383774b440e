# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A token is judged by what the running orchestrator does. The stand-in for RingRift's software runs for real."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import probe_runner, process
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import TOKEN_VARIABLE
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import tokens
from ansible_collections.ringrift.p2p.tests.support import stand_in_lab

pytestmark = pytest.mark.slow
lab = stand_in_lab.lab
TOKEN = "the-token-in-use"


def observe(lab, **more):
    parameters = {"node_id": "a", "port": lab.ports["a"], "service": "of-this-test", "window": 1}
    return probe_runner.observe({**parameters, "probes": ["view", "token"], **more})


def test_a_leftover_token_file_that_the_process_ignores_does_not_count(lab, tmp_path):
    (tmp_path / ".ringrift").mkdir()
    (tmp_path / ".ringrift/cluster_auth_token").write_text("forgotten\n")
    lab.start("a", HOME=str(tmp_path))
    seen = observe(lab)
    assert seen["token"] == {"configured": False, "fingerprint": None} and seen["requires_token"] == {"a": False}


@pytest.mark.parametrize("source", ["variable", "file", "dotenv"])
def test_the_token_that_the_process_accepts_is_found(lab, tmp_path, source):
    (tmp_path / "token").write_text(f"{TOKEN}\n")
    variables = {"variable": {TOKEN_VARIABLE: TOKEN}, "file": {f"{TOKEN_VARIABLE}_FILE": str(tmp_path / "token")}}
    if source == "dotenv":
        (lab.root("a") / ".env.local").write_text(f"{TOKEN_VARIABLE}={TOKEN}\n")
    lab.start("a", **variables.get(source, {}))
    assert observe(lab)["token"] == {"configured": True, "fingerprint": process.fingerprint(TOKEN)}
    assert tokens.of_running_orchestrator(lab.ports["a"]) == TOKEN


@pytest.mark.parametrize("at_start", [TOKEN, ""])
def test_a_token_file_that_has_changed_since_the_start_does_not_count(lab, tmp_path, at_start):
    (tmp_path / "token").write_text(at_start)
    lab.start("a", **{f"{TOKEN_VARIABLE}_FILE": str(tmp_path / "token")})
    (tmp_path / "token").write_text("written later")
    assert observe(lab)["token"] == {"configured": bool(at_start), "fingerprint": None}


def test_another_node_is_probed_without_a_token(lab):
    lab.start("a")
    lab.start("b", **{TOKEN_VARIABLE: TOKEN})
    seen = observe(lab, others={"b": [f"127.0.0.1:{lab.ports['b']}"], "c": ["127.0.0.1:1"]})
    assert seen["requires_token"] == {"a": False, "b": True}
