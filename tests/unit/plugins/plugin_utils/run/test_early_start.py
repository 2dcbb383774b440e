# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which workers start during the heartbeat wait, and what happens to the rest of the run's work."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.evaluate import _early_start
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.execute import _waves
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import healthy
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.run import acts

TEXT = healthy.hosts_file(9)
VOTERS = ["hetzner-0", "vultr-1", "nebius-2", "lambda-3", "hetzner-4"]
BEHIND_NAT = "  nebius-6:\n    nat_blocked: true\n    force_relay_mode: true\n"
RELAYS = "    relay_primary: vultr-1\n    relay_secondary: nebius-2\n"
WITH_RELAYS = TEXT.replace("  nebius-6:\n", BEHIND_NAT + RELAYS).replace(
    "    p2p_voter: true\n", "    p2p_voter: true\n    relay_capable: true\n"
)


def early(observed, text=TEXT):
    return _early_start.early_work_only(healthy.judge(text, list(observed), observed, early=True))


def test_only_the_workers_that_are_down_start_early():
    observed = healthy.unheard(healthy.down(healthy.cluster(TEXT), "vultr-1", "nebius-6"), "lambda-7")
    assert healthy.judge(TEXT, list(observed), observed)["touched"] == ["lambda-7", "nebius-6", "vultr-1"]
    judgement = early(observed)
    assert judgement["waves"] == [["nebius-6"]] and judgement["touched"] == list(judgement["nodes"]) == ["nebius-6"]


def test_no_worker_starts_early_without_quorum():
    assert not early(healthy.down(healthy.cluster(TEXT), *VOTERS[2:], "nebius-6"))["act"]


def test_a_worker_with_jobs_does_not_start_early():
    observed = healthy.down(healthy.cluster(TEXT), "nebius-6")
    observed["nebius-6"]["observation"]["jobs"] = {"training": 1, "selfplay": 0}
    assert not early(observed)["act"]


@pytest.mark.parametrize(("unheard", "starts"), [("vultr-1", False), ("lambda-3", True)])
def test_a_worker_only_starts_early_if_its_relays_are_connected(unheard, starts):
    observed = healthy.unheard(healthy.down(healthy.cluster(WITH_RELAYS), "nebius-6"), unheard)
    assert early(observed, WITH_RELAYS)["act"] is starts


def test_the_hosts_file_is_not_corrected_before_the_heartbeat_wait():
    text = TEXT.replace("role: gpu_selfplay", "role: coordinator", 1)
    observed = healthy.down(healthy.cluster(TEXT), "vultr-5", "nebius-6")
    assert "vultr-5" in healthy.judge(text, list(observed), observed)["edits"]
    judgement = early(observed, text)
    assert judgement["early"] == ["nebius-6"] and judgement["edits"] == {}
    copies = [item for item in judgement["nodes"]["nebius-6"].get("files", ()) if item["path"].endswith("hosts.yaml")]
    assert all(item["content"] == text for item in copies)


@pytest.mark.parametrize(
    ("down", "patience", "settings", "worthwhile"),
    [
        ("nebius-6", 180.0, {}, True),
        ("vultr-1", 180.0, {}, False),
        ("nebius-6", 20.0, {}, False),
        ("nebius-6", 180.0, {"p2p_plan": "plan.json"}, False),
        ("nebius-6", 180.0, {"p2p_gone": ["lambda-7"]}, False),
    ],
)
def test_when_a_run_considers_an_early_start(down, patience, settings, worthwhile):
    setup = {"voters": VOTERS, "settings": {**healthy.SETTINGS, **settings}}
    observed = healthy.down(healthy.cluster(TEXT), down)
    assert _early_start.is_worthwhile(setup, observed, {"patience": patience}) is worthwhile


def test_the_waves_after_an_early_start_use_the_result_of_the_heartbeat_wait():
    observed = healthy.down(healthy.cluster(TEXT), "nebius-6")
    first = early(observed)
    wave = _waves.next_wave(acts.state(first), 0.0)
    later = healthy.down(healthy.cluster(TEXT, leader="nebius-2"), "nebius-6", "vultr-1")
    whole = _early_start.merge_plans(first, _early_start.remaining_work(healthy.judge(TEXT, list(later), later), first))
    assert whole["waves"] == [["nebius-6"], ["vultr-1"]] and whole["touched"] == ["nebius-6", "vultr-1"]
    results = {"nebius-6": acts.restarted(joined_after=1.0)}
    wave = _waves.next_wave(acts.state(whole, results, wave), 1.0)
    assert wave["rolled"] == whole["waves"] and wave["leader"] == "nebius-2" and "vultr-1" not in wave["alive"]
