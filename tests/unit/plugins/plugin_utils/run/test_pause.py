# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pauses of all runs, and the maintenance of single nodes."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _booleans
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _pause
from ansible_collections.ringrift.p2p.tests.support import partial

ANNA = {"who": "anna on ctl", "why": "changing disks", "since": "2026-01-25T03:00:00Z"}
VOTERS = ["a", "b", "c", "d", "e"]
GONE = {"unreachable": True, "msg": "timed out"}


@pytest.mark.parametrize(
    ("value", "why"),
    [
        (None, None),
        (False, None),
        ("false", None),
        ("", None),
        ("0", None),
        ("disabled", None),
        (True, _booleans.NO_REASON),
        (1, _booleans.NO_REASON),
        ("True", _booleans.NO_REASON),
        (" a new disk ", "a new disk"),
    ],
)
def test_p2p_paused_is_true_or_a_reason(value, why):
    assert _booleans.enabled_reason("p2p_paused", value) == why and _pause.validate({"p2p_paused": value}) == []


@pytest.mark.parametrize("value", [7, 2.5, ["a"], {"why": "a"}])
def test_other_values_of_p2p_paused_are_refused(value):
    (fault,) = _pause.validate({"p2p_paused": value})
    assert fault.startswith("p2p_paused is ") and "a text with the reason" in fault


def results(**answers):
    """Return the voters' responses about pauses. Voters that are not listed have none."""
    return [{"item": name, **answers.get(name, {"pause": None})} for name in VOTERS]


def has_all(text, *facts):
    return [fact for fact in facts if fact not in text] == []


def test_during_a_change_of_voters_a_quorum_of_both_lists_must_respond_about_pauses():
    changing = {**judgement([["a"]]), "former_voters": ["a", "x", "y"]}
    answered = results()
    assert has_all(_pause.refusal_reason(False, answered, changing, True), "5 of 7", "former list")
    assert _pause.refusal_reason(False, [*answered, {"item": "x", "pause": None}], changing, True) is None


def judgement(waves=(), alive=True):
    state = {"quorum": {"ok": alive}}
    return partial.judgement({"voters": VOTERS, "waves": waves, "before": {"state": state}})


def test_a_pause_on_one_voter_stops_a_run():
    message = _pause.refusal_reason(False, results(e={"pause": ANNA}), judgement(), False)
    assert has_all(message, ANNA["who"], ANNA["since"], ANNA["why"], "(on e)", "ansible-playbook ringrift.p2p.resume")
    assert _pause.refusal_reason(False, results(), judgement(), False) is None
    assert "exams" in _pause.refusal_reason("exams", results(), judgement(), True)


def test_every_pause_is_reported_once():
    bert = {**ANNA, "who": "bert", "since": ""}
    setting, first, second = _pause.pause_reasons(True, {"a": ANNA, "b": bert, "c": ANNA, "d": None})
    assert has_all(setting, "p2p_paused", _booleans.NO_REASON)
    assert has_all(first, ANNA["who"], ANNA["since"], ANNA["why"], "(on a, c)")
    assert has_all(second, "bert", ANNA["why"], "(on b)") and "since" not in second
    # The text is shown on a terminal.
    assert _pause.pause_reasons(False, {"a": {**ANNA, "why": "x\n\x1b[2J"}})[0].endswith(": x \\x1b[2J (on a)")


@pytest.mark.parametrize(
    ("lost", "waves", "alive", "at_work", "goes_on"),
    [
        ("", [["a"]], True, True, True),
        ("de", [["a"]], True, True, True),
        # The three voters that don't respond may have the pause.
        ("cde", [["a"]], True, True, False),
        # As with leases, workers can be repaired while the voters have quorum.
        ("cde", [["w"]], True, True, True),
        ("cde", [["w"]], False, True, False),
        # Before a run holds leases, acquiring them checks this.
        ("cde", [["a"]], True, False, True),
    ],
)
def test_a_run_with_leases_has_to_see_as_many_voters_as_it_needs_leases(lost, waves, alive, at_work, goes_on):
    answered = results(**dict.fromkeys(lost, GONE))
    assert (_pause.refusal_reason(False, answered, judgement(waves, alive), at_work) is None) == goes_on


def answers(pause, *lost):
    return {name: GONE if name in lost else {"pause": pause} for name in VOTERS}


def test_a_pause_needs_a_quorum_of_the_voters():
    enough, message = _pause.summarize_change("paused", answers(ANNA))
    assert enough and has_all(message, ANNA["who"], ANNA["why"], "(on a, b, c, d, e)")
    enough, message = _pause.summarize_change("paused", answers(ANNA, "d", "e"))
    assert enough and has_all(message, "(on a, b, c)", "d: timed out", "e: timed out")
    enough, message = _pause.summarize_change("paused", {**answers(ANNA, "d", "e"), "c": None})
    assert not enough and has_all(message, "2 of 5", "3 are needed", "c: ", "limit")


def test_resuming_needs_a_quorum_and_lists_the_unreachable_voters():
    enough, message = _pause.summarize_change("resumed", answers(None))
    assert enough and "5 of 5" in message and "Not reached" not in message
    enough, message = _pause.summarize_change("resumed", answers(None, "e"), "exams")
    assert enough and has_all(message, "e: timed out", "p2p_paused")
    enough, message = _pause.summarize_change("resumed", answers(None, "c", "d", "e"))
    assert not enough and has_all(message, "2 of 5", "3 are needed")


def test_every_quorum_has_a_voter_with_the_pause():
    for number in range(2 ** len(VOTERS)):
        paused = {name for bit, name in enumerate(VOTERS) if number >> bit & 1}
        if not _pause.summarize_change(
            "paused", {name: {"pause": ANNA if name in paused else None} for name in VOTERS}
        )[0]:
            continue
        for other in range(2 ** len(VOTERS)):
            lost = [name for bit, name in enumerate(VOTERS) if other >> bit & 1]
            answered = [
                {"item": name, **(GONE if name in lost else {"pause": ANNA if name in paused else None})}
                for name in VOTERS
            ]
            assert _pause.refusal_reason(False, answered, judgement([["a"]]), True), (paused, lost)


def test_p2p_maintenance_overrides_the_hosts_file_and_all_errors_are_reported():
    hosts = {
        "a": {"belongs": True, "maintenance": "a disk"},
        "b": {"belongs": True, "maintenance": None},
        "c": {"belongs": True, "maintenance": "a fan"},
        "d": {"belongs": False, "maintenance": "gone"},
    }
    assert _pause.in_maintenance({"hosts": hosts}, {"b": True, "c": False}) == (
        {"a": "a disk", "b": _booleans.NO_REASON},
        [],
    )
    faults = _pause.in_maintenance({"hosts": hosts}, {"b": 3, "c": []})[1]
    assert [fault.partition("; expected")[0] for fault in faults] == [
        "b: p2p_maintenance is 3",
        "c: p2p_maintenance is []",
    ]
