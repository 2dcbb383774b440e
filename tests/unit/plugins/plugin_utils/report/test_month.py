# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the chat gets from a cluster that a Mac leads, compared with the simulated truth.

`pytest -s` prints the month's messages.
"""

from __future__ import annotations

import collections
import re
import time

import pytest
from ansible_collections.ringrift.p2p.tests.simulation import month
from ansible_collections.ringrift.p2p.tests.simulation.monitored_cluster import (
    BOARD_ERROR,
    DAY,
    GAUNTLET_ERROR,
    HOUR,
    INTERVAL,
    MAC,
    START,
    TRAINING_ERROR,
    VOTERS,
    WORKERS,
    Incident,
    MonitoredCluster,
)
from hypothesis import Phase, example, given, settings
from hypothesis import strategies as st

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("utc")]
FEW_WORKERS = WORKERS[:3]
# For each kind of incident: after how many checks its alert is due, and a part of its evidence.
ALERTS = {
    "stale_lock": (2, "PID 23817 does not exist"),
    "stopped": (2, "no orchestrator process"),
    "machine_off": (2, "Operation timed out"),
    "unheard": (3, "no other node received a heartbeat"),
    # An idle GPU is reported after `p2p_idle_limit`.
    "idle": (4, "no job lasted"),
    "trainings_fail": (3, TRAINING_ERROR),
    "gauntlets_fail": (2, GAUNTLET_ERROR),
    # A share of failures counts once they are an hour apart.
    "board_fails": (4, BOARD_ERROR),
    "most_gauntlets_fail": (4, GAUNTLET_ERROR),
    "selfplay_hangs": (2, "15 of its 16 jobs"),
    "checkout_lost": (2, "no orchestrator was found"),
    "leader_port_closed": (2, "responds, but not to this node"),
    "mac_dead": (1, "does not respond"),
    "stall": (2, "requests time out"),
}
COSTLY = ("stale_lock", "stopped", "machine_off", "unheard", "idle", "trainings_fail")


def alerts(cluster):
    return [(moment, text) for moment, text in cluster.messages if "🔴" in text]


def lasting(kind, node, first_check, checks, offset):
    """Return an incident that begins some time before a check, and that this many checks see."""
    subject = MAC if kind in ("mac_dead", "stall") else node
    return Incident(kind, subject, first_check * INTERVAL - offset, checks * INTERVAL)


offsets = st.floats(1, INTERVAL - 1)
# Each of these is seen by one check at most, except that a stall stays in the log.
blips = st.tuples(
    st.sampled_from(["stall", "unheard", "ssh_fails", "gpu_probe_fails", "stopped"]),
    st.sampled_from(FEW_WORKERS),
    st.floats(0, INTERVAL),
    st.floats(20, 1200),
)
examples = settings(max_examples=25, deadline=None, phases=[Phase.explicit, Phase.reuse, Phase.generate])


def spread(chosen, first_check):
    """Return brief incidents with two hours between them."""
    return [
        Incident(kind, MAC if kind == "stall" else node, (first_check + 5 * number) * INTERVAL - before, seconds)
        for number, (kind, node, before, seconds) in enumerate(chosen)
    ]


@examples
@given(st.lists(blips, min_size=1, max_size=5))
def test_no_single_stall_or_failed_probe_sends_a_message(chosen):
    cluster = MonitoredCluster(spread(chosen, 2), FEW_WORKERS).play((5 * len(chosen) + 2) * INTERVAL)
    assert cluster.messages[1:] == []


@pytest.mark.parametrize("kind", ALERTS)
@settings(examples, max_examples=6)
@given(st.lists(blips, max_size=3), st.sampled_from(FEW_WORKERS), offsets)
def test_every_problem_that_lasts_arrives_with_its_evidence_whatever_came_before(kind, chosen, node, offset):
    (due, evidence), first = ALERTS[kind], 5 * len(chosen) + 3
    incident = lasting(kind, node, first, 6, offset)
    cluster = MonitoredCluster([*spread(chosen, 2), incident], FEW_WORKERS).play((first + 11) * INTERVAL)
    moment, text = alerts(cluster)[0]
    assert first * INTERVAL <= moment < (first + due) * INTERVAL
    assert evidence in text
    assert incident.node in text or kind == "gauntlets_fail"
    assert "🟢" not in "".join(text for moment, text in cluster.messages if moment < (first + 6) * INTERVAL)
    assert cluster.state["told"] == []


@examples
@given(st.sampled_from(["stopped", "unheard", "stale_lock"]), st.lists(st.booleans(), min_size=12, max_size=24))
def test_a_flapping_node_has_an_open_alert_whenever_its_problem_lasts(kind, pattern):
    node, needed = FEW_WORKERS[0], ALERTS[kind][0]
    incidents = [Incident(kind, node, number * INTERVAL, 60) for number, is_out in enumerate(pattern, 1) if is_out]
    cluster = MonitoredCluster(incidents, FEW_WORKERS).play(0)
    for number, is_out in enumerate(pattern, 1):
        text, seen = cluster.check(number * INTERVAL), pattern[:number]
        lasts = is_out and (seen[-needed:] == [True] * needed or sum(seen[-12:]) >= 6)
        assert cluster.state["told"] or not lasts
        assert lasts or "🔴" not in text


@settings(examples, max_examples=15)
@given(
    st.lists(
        st.tuples(st.sampled_from(COSTLY), st.integers(2, 20), st.integers(6, 12), offsets), min_size=1, max_size=3
    ),
    st.one_of(st.none(), st.tuples(st.integers(35, 40), st.integers(3, 7), offsets)),
)
@example([("trainings_fail", 14, 11, 50.0)], None)
def test_the_hours_of_the_daily_message_are_those_of_the_truth(outages, sleep):
    incidents = [lasting(kind, node, *times) for (kind, *times), node in zip(outages, FEW_WORKERS)]
    asleep = [lasting("mac_asleep", MAC, *sleep)] if sleep else []
    daily = MonitoredCluster([*incidents, *asleep], FEW_WORKERS).play(DAY).messages[-1][1]
    worked, checked = map(float, re.search(r"worked for ([\d.]+) of ([\d.]+) hours", daily).groups())
    unknown = float(re.search(r"Unknown: ([\d.]+) h", daily)[1]) if sleep else 0.0
    lost = collections.Counter()
    for hours, numbers in re.findall(r"([\d.]+) h (?:each )?on lambda-gh200-(\S+) ", daily):
        lost.update(
            {f"lambda-gh200-{number}": float(hours) for number in re.findall(r"\d", numbers.replace("..", "2"))}
        )
    interval = INTERVAL / HOUR
    assert checked == 24 * len(FEW_WORKERS) - unknown == worked + sum(lost.values())
    assert unknown == pytest.approx(sum(item.seconds for item in asleep) / HOUR * len(FEW_WORKERS), abs=3 * interval)
    assert lost == pytest.approx({item.node: item.seconds / HOUR for item in incidents}, abs=interval)


def kind_of(moment, text):
    if not moment:
        return "greeting"
    about = "stalls" if "LOOP_BLOCKED" in text.partition("\n")[0] else "an outage"
    return f"alert about {about}" if text[0] == "🔴" else f"end of {about}" if text[0] in "🟢🟡" else "daily"


def test_a_month_has_its_outages_and_little_else():
    cluster = MonitoredCluster([*month.noise(30), *month.OUTAGES, *month.SLOW_FAULTS]).play(30 * DAY)
    for moment, text in cluster.messages:
        print(time.strftime("--- %a %d %b %H:%M", time.gmtime(START + moment)), text, sep="\n")
    counts = collections.Counter(kind_of(*message) for message in cluster.messages)
    print(dict(counts))
    assert len(cluster.messages) <= 45
    assert (counts["daily"], counts["alert about an outage"], counts["end of an outage"]) == (30, 5, 5)
    # Two long stalls may happen to precede two checks in a row.
    assert counts["alert about stalls"] <= 3
    for outage in month.OUTAGES:
        assert any(outage.node in text and 0 <= moment - outage.start <= 2 * HOUR for moment, text in alerts(cluster))
    chat = "\n".join(text for _moment, text in cluster.messages)
    assert f"Watch: {MAC}" in chat and f"Watch: {VOTERS[1]}" in chat
