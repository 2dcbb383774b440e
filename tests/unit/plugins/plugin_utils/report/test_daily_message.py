# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The daily message accounts for the GPU hours, and names brief episodes and lasting minor findings."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _catalogue
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _alerts
from ansible_collections.ringrift.p2p.tests.support import scheduled_checks
from ansible_collections.ringrift.p2p.tests.support.scheduled_checks import LEADER, NODES, A, B, down, finding

pytestmark = pytest.mark.usefixtures("utc")
BUSY = {A: (1, 0), B: (4, 0)}


@pytest.fixture
def check():
    return scheduled_checks.greeted(gpus=BUSY)


def daily_after(check, count, *findings, **more):
    """Return the lines of the daily message after some checks with these findings, and good ones for the rest."""
    for _check in range(count):
        check(*findings, **{"gpus": BUSY, **more})
    return check.until_daily(gpus=BUSY).splitlines()


def test_a_flawless_day_is_short(check):
    assert daily_after(check, 0)[:-1] == ["Last 24 h: the GPUs worked for 120 of 120 hours.", "The cluster is healthy."]


@pytest.mark.parametrize(
    ("findings", "more", "lost"),
    [
        ([*down(B), finding("STALE_LOCK", B)], {}, f"12 h on {B} (STALE_LOCK)"),
        ([], {"lost": [B]}, f"12 h on {B} (UNREACHABLE.silent)"),
        ([], {"gpus": {A: (1, 0), B: (4, 1)}}, f"3 h on {B} (no job)"),
        ([finding("NO_WORK.trainings_fail", A)], {}, f"3 h on {A} (NO_WORK.trainings_fail)"),
        ([finding("NO_WORK.hung_job", A)], {}, f"3 h on {A} (NO_WORK.hung_job)"),
        ([finding("NOT_CONNECTED", A)], {}, f"3 h on {A} (NOT_CONNECTED)"),
        (
            [finding("WORK_STUCK.database_locked")],
            {"gpus": {A: (1, 1), B: (4, 1)}},
            f"3 h each on {A}, {B} (WORK_STUCK.",
        ),
    ],
)
def test_lost_hours_have_their_node_and_their_cause(check, findings, more, lost):
    lines = daily_after(check, 6, *findings, **more)
    assert lines[1].startswith(f"Lost: {lost}")
    hours = int(lost.split()[0]) * (2 if "each" in lost else 1)
    assert lines[0] == f"Last 24 h: the GPUs worked for {120 - hours} of 120 hours."


def test_a_loss_of_a_minute_is_not_listed(check):
    check(*down(A), gpus=BUSY)
    check.now -= 1800 - 60
    assert not [line for line in daily_after(check, 0) if line.startswith("Lost")]


def test_the_hours_before_a_finding_get_its_cause(check):
    idle = {**BUSY, A: (1, 1)}
    check(gpus=idle)
    assert (
        daily_after(check, 3, finding("NO_WORK.idle_gpu", A), gpus=idle)[1] == f"Lost: 2 h on {A} (NO_WORK.idle_gpu)."
    )


def test_hours_without_a_check_are_unknown_even_between_two_that_saw_an_outage(check):
    check(*down(A), gpus=BUSY)
    check.now += 9.5 * 3600
    assert daily_after(check, 1, *down(A))[:3] == [
        "Last 24 h: the GPUs worked for 69.5 of 70 hours that were checked.",
        f"Lost: 0.5 h on {A} (SERVICE_DOWN).",
        "Unknown: 50 h; no check ran from 03:30 to 13:30.",
    ]


def with_unknown_gpu(diagnosis):
    diagnosis["nodes"][A]["gpus"].update(ready=0, unknown=1)


def only_ssh_fails(diagnosis):
    diagnosis["nodes"][A].update(connected=True, status="ok")


@pytest.mark.parametrize(
    ("findings", "more", "hours"),
    [
        ([], {"change": with_unknown_gpu}, 2),
        ([], {"lost": [A], "change": only_ssh_fails}, 2),
        ([finding("MAINTENANCE", A)], {}, 2),
        ([finding("CONTROLLER_OFFLINE")], {"alive": 0}, 10),
    ],
)
def test_hours_in_which_a_check_did_not_see_a_gpu_are_unknown(check, findings, more, hours):
    lines = daily_after(check, 4, *findings, **more)
    assert lines[0] == f"Last 24 h: the GPUs worked for {120 - hours} of {120 - hours} hours that were checked."
    assert lines[1].startswith(f"Unknown: {hours} h")


def test_a_check_with_a_limit_changes_no_hours(check):
    check.now -= 900
    check(limit=NODES[0])
    check.now -= 900
    assert daily_after(check, 0)[0] == "Last 24 h: the GPUs worked for 120 of 120 hours."


def test_a_slower_schedule_is_not_taken_for_missing_checks(check):
    for interval in [300] * 100 + [3600] * 15:
        check.now += interval - 1800
        check(gpus=BUSY)
    assert not [line for line in daily_after(check, 0) if line.startswith("Unknown")]


def test_brief_episodes_are_listed_and_cost_no_hours(check):
    def stall(began, seconds):
        return finding("LOOP_BLOCKED.long_stalls", LEADER, stall={"node": LEADER, "began": began, "seconds": seconds})

    began, seen = check.now, finding("LEADER_DOWN.stalled", stall={"node": LEADER, "began": None, "seconds": 15})
    episodes = [[seen], [stall(began, 240)], [stall(began, 240)], [], [stall(began + 7000, 100)]]
    episodes += [[finding("NOT_CONNECTED", A)]] * 2 + [[finding("DISK_LOW.read_only", NODES[1])]]
    assert [check(*findings, gpus=BUSY) for findings in episodes] == [""] * len(episodes)
    assert not check.decide(_alerts.failed_check(""))
    assert daily_after(check, 0)[:2] == [
        "Last 24 h: the GPUs worked for 120 of 120 hours.",
        f"Brief: {LEADER} stalled twice, for up to 4 min; heartbeats were missing twice, from {A}; "
        f"DISK_LOW.read_only on {NODES[1]}, once; 1 check could not run.",
    ]


def test_a_problem_that_has_just_appeared_is_neither_brief_nor_the_verdict(check):
    check.now += 23.5 * 3600
    text = check(finding("NOT_CONNECTED", A), gpus=BUSY)
    assert f"Just seen, and not confirmed yet: NOT_CONNECTED on {A}." in text
    assert "Brief" not in text and "disconnected" not in text


def test_a_medium_finding_that_has_lasted_has_its_latest_figure(check):
    check(finding("CLOCK_SKEW", B), gpus=BUSY)
    check(finding("MEMORY_KILLS.leader_low", LEADER, ["91 % in use"]), gpus=BUSY)
    text = check.until_daily(finding("MEMORY_KILLS.leader_low", LEADER, ["97 % in use"]), finding("ZOMBIES.some", A))
    assert f"Watch: {LEADER}, since Sun 04:00: The leader is running out of memory." in text
    assert "97 % in use" in text
    assert "CLOCK_SKEW" not in text and "ZOMBIES" not in text


def test_a_medium_finding_that_has_ended_is_still_named(check):
    text = "\n".join(daily_after(check, 40, finding("MEMORY_KILLS.leader_low", LEADER, ["97 % in use"])))
    assert f"Watch: {LEADER}, from Sun 03:30 to Sun 23:30" in text and "97 % in use" in text


def test_each_node_with_a_medium_finding_has_its_own_figure(check):
    disks = [finding("DISK_LOW.almost_full", name, [f"{70 + number} % used"]) for number, name in enumerate(NODES)]
    text = check.until_daily(*disks, gpus=BUSY)
    assert all(f"{name}, since Sun 03:30: {70 + number} % used" in text for number, name in enumerate(NODES))


def test_a_crowded_daily_message_fits(check):
    causes = [cause for cause, entry in _catalogue.CAUSES.items() if entry.severity == "medium"]
    findings = [finding(cause, name, ["w" * 999]) for cause in causes for name in (A, B)]
    check(*findings)
    check(*findings)
    check.now += 22.5 * 3600
    text = check(*findings)
    assert "Watch: " in text and len(text) <= 2000


def test_a_daily_message_that_does_not_fit_beside_an_alert_comes_with_the_next_check(check):
    causes = ("GPU_UNUSABLE.failed", "DISK_LOW.full", "PORT_TAKEN")
    findings = [finding(cause, A, [f"{number} {'w' * 200}" for number in range(3)]) for cause in causes]
    findings += [finding("DISK_LOW.almost_full", name, ["w" * 100]) for name in NODES]
    check.now += 23 * 3600
    texts = [check(*findings, gpus=BUSY) for _check in range(3)]
    assert [("🔴" in text, "Last 24 h" in text) for text in texts] == [(False, False), (True, False), (False, True)]


def test_a_severe_problem_that_has_cost_no_gpu_hours_is_listed(check):
    assert f"Alerted: DISK_LOW.full on {A}, for 10 h." in daily_after(check, 20, finding("DISK_LOW.full", A))


def test_a_problem_that_has_cost_gpu_hours_is_listed_once(check):
    assert "".join(daily_after(check, 6, *down(B), finding("STALE_LOCK", B))).count("STALE_LOCK") == 1
