# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The gate itself: what did nothing, or skipped what it must try, does not pass."""

from __future__ import annotations

import os
import pathlib
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.tools.gate import run as gate
from ansible_collections.ringrift.p2p.tools.matrix import run as matrix
from ansible_collections.ringrift.p2p.tools.sanity import run as sanity

TESTS = pathlib.Path(__file__).parents[2]


PART = gate.make("unit", gate.PASSED, 20)


def test_a_part_passes_by_what_its_log_shows():
    assert gate.shortcoming(PART, 0, "21 passed in 3 s") is None
    assert gate.shortcoming(PART, 0, "9 passed in 3 s\n12 passed, 1 warning in 3 s") is None
    assert "exited with 2" in gate.shortcoming(PART, 2, "21 passed")


@pytest.mark.parametrize("log", ["", "no tests ran", "19 passed"])
def test_a_part_that_did_less_than_it_must_fails(log):
    assert "instead of at least 20" in gate.shortcoming(PART, 0, log)


def test_a_log_may_be_coloured():
    lint = next(part for part in gate.TEST.parts if part.name == "lint-ansible")
    assert gate.shortcoming(lint, 0, "\x1b[32mPassed\x1b[0m: 0 failure(s), 0 warning(s)") is None


def test_nothing_is_skipped_for_want_of_rights():
    said = "30 passed, 1 skipped in 3 s"
    lacking = "SKIPPED [1] tests/unit/x.py:3: there is no chromium\n"
    assert gate.shortcoming(PART, 0, lacking + said) is None
    assert "needs root" in gate.shortcoming(PART, 0, lacking + "SKIPPED [2] tests/unit/y.py:3: needs root\n" + said)


def test_what_did_not_run_is_named():
    names = [part.name for part in gate.TEST.parts]
    lines, good = gate.summary(gate.TEST, dict.fromkeys(names, (True, 1.0)), 60.0)
    assert good and len(lines) == len(names) + 1
    lines, good = gate.summary(gate.TEST, dict.fromkeys(names[1:], (True, 1.0)), 60.0)
    assert not good and [line for line in lines if "did not run" in line and names[0] in line]


def test_every_part_is_a_target_of_the_makefile():
    text = (TESTS.parent / "Makefile").read_text(encoding="utf-8")
    targets = {part.command[2] for run in (gate.TEST, gate.TEST_ALL) for part in run.parts}
    assert not [name for name in targets if f"\n{name}: " not in text]


def test_scenarios_that_run_at_the_same_time_get_different_labs():
    scenario = gate.scenario("quick", 1)
    with gate.lab_arguments(scenario) as first:
        with gate.lab_arguments(scenario) as second, gate.lab_arguments(gate.make("lint", "")) as none:
            assert (first, second, none) == (["RINGRIFT_LAB=1"], ["RINGRIFT_LAB=2"], [])
        with gate.lab_arguments(scenario) as third:
            assert third == second


def test_a_background_part_yields_to_the_tests_but_is_not_starved(tmp_path, monkeypatch):
    """Linux divides a process's share of a busy core by 1.25 for each step of niceness."""
    monkeypatch.setattr(gate, "LOGS", tmp_path)
    part = gate.Part("niceness", (sys.executable, "-c", "import os; print(os.nice(0))"), r"\d", in_background=True)
    passed, _seconds = gate.run(part)
    assert passed
    own = os.nice(0)
    assert min(own + 1, 19) <= int(gate.log_of(part).read_text(encoding="utf-8")) <= own + 5


def test_no_scenario_at_all_is_a_fault():
    done = subprocess.run(
        ["make", "--silent", "-o", "setup", "molecule", "SCENARIOS="],
        cwd=TESTS.parent,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode != 0 and "SCENARIOS" in done.stderr


def test_a_check_of_the_matrix_has_no_way_out():
    """One that used the network of this test would fail it."""
    dial = "import socket; socket.create_connection(('203.0.113.6', 8770), 5)"
    assert not matrix.run("a dial", [sys.executable, "-c", dial], {})


@pytest.mark.parametrize(
    ("results", "short"),
    [
        ({"old controller": "passed", "node, Python 3.10": "passed"}, False),
        ({"old controller": "not run: no Python", "node, Python 3.15": "passed"}, True),
        ({"node, Python 3.10": "not run: no Python", "node, Python 3.15": "passed"}, True),
        ({"node, Python 3.12": "not run: no Python"}, True),
        ({"node, Python 3.10": "passed", "node, Python 3.12": "not run: no Python"}, False),
    ],
)
def test_a_matrix_whose_cells_lack_their_python_is_not_green(results, short):
    assert bool(matrix.shortage(results)) == short


def test_a_test_that_could_not_run_is_repeated_in_the_summary():
    assert gate.not_run("Running sanity test\nNOT RUN: pylint, for a reason\n") == ["pylint, for a reason"]


@pytest.mark.parametrize(("in_workflow", "is_skipped"), [("", True), ("true", False)])
def test_pylint_is_only_left_out_beside_the_workflow(monkeypatch, in_workflow, is_skipped):
    def refuse(*_arguments):
        raise OSError("no route")

    monkeypatch.setattr(sanity.socket, "create_connection", refuse)
    monkeypatch.setenv("GITHUB_ACTIONS", in_workflow)
    assert ("no route" in (sanity.pylint_obstacle() or "")) == is_skipped


def test_the_summary_repeats_what_a_test_said_of_its_failure():
    log = "\n".join(
        [
            "\x1b[2m│\x1b[0m     assert run.returncode == 0",
            "\x1b[2m│\x1b[0m \x1b[31mE   assert 2 == 0\x1b[0m",
            "\x1b[2m│\x1b[0m \x1b[31mFAILED\x1b[0m tests/test_cluster.py::test_one - assert 2 == 0",
            "Executed: Failed",
            "fatal: [localhost]: FAILED! => ",
            "    rc: 1",
            "    stderr: 'lab: docker network rm: it has active endpoints'",
        ]
    )
    assert gate.failures(log) == [
        "E   assert 2 == 0",
        "FAILED tests/test_cluster.py::test_one - assert 2 == 0",
        "fatal: [localhost]: FAILED! => ",
        "stderr: 'lab: docker network rm: it has active endpoints'",
    ]
