# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The real playbook updates the checkouts of simulated nodes."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.tests.support import checkout_updates as updates
from ansible_collections.ringrift.p2p.tests.support import planned_runs as flow
from ansible_collections.ringrift.p2p.tests.support import stage_runs as stages

pytestmark = pytest.mark.slow


def test_revisions_are_fetched_before_the_first_restart(tmp_path, monkeypatch):
    observed = updates.checkouts(monkeypatch)
    updates.offered(observed)
    (tmp_path / "hosts.yaml").write_text(updates.TEXT, encoding="utf-8")
    broken = "lambda-3"
    answers = {
        **stages.scene(),
        "node_info": {name: {"changed": False, **item} for name, item in observed.items()},
        "orchestrator_checkout": {
            broken: {"failed": True, "msg": "its requirements are not met: new_package is missing"}
        },
    }
    settings = {
        "p2p_reports_directory": str(tmp_path / "reports"),
        "p2p_window": 2,
        "p2p_host": {},
        "orchestrator_source": "present",
    }
    play = stages.Stages(tmp_path, (*flow.ACTING, "orchestrator_checkout"))
    text = (stages.ROOT / "playbooks" / "stabilize.yml").read_text(encoding="utf-8")
    text = text.replace("\n- name: Observe\n", "\n- name: Observe\n  vars: {__p2p_task: update}\n")
    done, calls = play(None, list(observed), answers, text=text, **settings)

    def asked(module):
        return [(number, node, given) for number, (node, name, given, _check) in enumerate(calls) if name == module]

    # The remotes are only asked once.
    assert [given.get("revision") for _number, _node, given in asked("node_info")] == ["main"] * 6 + [None] * 6
    fetched, written, restarted = map(asked, ("orchestrator_checkout", "node_config", "orchestrator_service"))
    assert {node for _number, node, _given in fetched} == set(observed), done.stdout
    moved = {node: given["files"][0]["revision"] for _number, node, given in written if given.get("files")}
    assert moved == dict.fromkeys(set(observed) - {broken}, updates.NEWER)
    assert {node for _number, node, _given in restarted} == set(moved) and restarted[0][0] > fetched[-1][0]
    assert {given["state"] for _number, _node, given in restarted} == {"restarted"}
    order = [node for _number, node, _given in restarted]
    # The second worker restarts during the first voter's soak.
    assert [node in ("hetzner-0", "vultr-1", "nebius-2") for node in order] == [False, True, False, True, True]
    assert "its requirements are not met: new_package is missing" in " ".join(done.stdout.split())
