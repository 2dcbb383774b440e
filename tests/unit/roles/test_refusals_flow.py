# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run that can't do what was typed ends with the whole reason, through the real ansible-playbook."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.tools.bench import fake_nodes

pytestmark = pytest.mark.slow

UNMANAGED = """\
  mac-studio:
    ssh_host: 100.64.9.9
    role: coordinator
  vast-1:
    ssh_host: 10.9.9.9
    status: terminated
"""


@pytest.fixture(scope="module")
def play(tmp_path_factory):
    nodes = fake_nodes.Nodes(tmp_path_factory.mktemp("nodes"), 6)
    hosts = nodes.folder / "inventory" / "distributed_hosts.yaml"
    hosts.write_text(hosts.read_text() + UNMANAGED)

    def play(playbook, *words):
        done = nodes.run("playbook", f"playbooks/{playbook}.yml", *words)
        assert "PLAY RECAP" not in done["output"] and "p2p: " not in done["output"], done["output"]
        return done["status"] != 0, " ".join(done["output"].split())

    return play


@pytest.mark.parametrize("playbook", ["status", "pause", "resume", "schedule", "diagnose", "update"])
def test_every_playbook_prints_the_whole_reason(play, playbook):
    reason = ["-e", "p2p_pause_reason=test"] if playbook == "pause" else []
    failed, output = play(playbook, "--check", "-e", "p2p_busy=keep_training", "-e", "p2p_batch=0", *reason)
    assert failed and "did you mean keep_trainings?" in output and "p2p_batch is 0" in output


@pytest.mark.parametrize(
    ("words", "text"),
    [
        (["restart"], "restart needs -l with the nodes to restart: `ansible-playbook playbooks/restart.yml -l <node>`"),
        (["stabilize", "-e", "p2p_update=true"], "run `ansible-playbook playbooks/update.yml`"),
        (["update", "-e", "ticket=17"], "ticket is neither a setting"),
        (["stabilize", "-e", "p2p_preferred_leader=hetzner-0"], "playbooks/stabilize.yml -e p2p_leader=<node>`"),
        (["fetch_hosts_file", "-l", "hetzner-0", "-e", "ticket=17"], "ticket is neither a setting"),
        (["update", "--tags", "seeds"], "Tags only select repairs"),
        (["stabilize", "-l", "p2p:!hetzner-00"], "Did you mean hetzner-0?"),
        (["update", "-l", "vast"], "vast-1 is not in the cluster"),
    ],
)
def test_a_refusal_names_the_way_out(play, words, text):
    failed, output = play(*words)
    assert failed and "Nothing was changed." in output and text in output


@pytest.mark.parametrize(("playbook", "limit"), [("stabilize", "vast"), ("diagnose", "mac"), ("status", "vast-1")])
def test_a_released_playbook_explains_a_limit_without_nodes_and_succeeds(play, playbook, limit):
    failed, output = play(playbook, "-l", limit)
    assert not failed and f"-l {limit} selects no node to work on" in output
