# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A pytest plugin that tests each of mutmut's mutants in a fork of one session. `run.py` loads it.

`mutmut run` starts a pytest session for each mutant, which takes longer than these tests. It also counts a wall-clock
timeout as a catch, so a busy machine would raise the score. Here, only CPU time can exceed a limit.

The plugin reads `pending.json`, and appends a verdict for each mutant to `verdicts.txt`:

- `failed`: a test has failed;
- `endless`: a test has used far more CPU time than without the mutant;
- `survived`: anything else, including a mutant that no test reaches, and one that blocks.
"""

import collections
import gc
import json
import multiprocessing
import os
import signal
import time
from pathlib import Path

import pytest
from mutmut.configuration import config as mutmut_config
from mutmut.mutation.trampoline import set_mutant_under_test
from mutmut.state import state

# A test may use this many CPU seconds, plus this multiple of what it uses without a mutant.
CPU_CONSTANT, CPU_FACTOR = 1.0, 10.0
BLOCKED_SECONDS = 120
# The exit status of a fork in which a test has failed.
TEST_FAILED = 70
VERDICTS = {TEST_FAILED: "failed", -signal.SIGPROF: "endless"}
SESSION_PID = os.getpid()


def pytest_configure(config):
    """Register the marker, and make mutmut read its settings before a test changes the working directory."""
    config.addinivalue_line("markers", "slow: not run against mutants")
    mutmut_config()


def pytest_collection_modifyitems(items):
    """Leave out slow tests and property tests, which every survivor would have to run."""
    items[:] = [
        item for item in items if not (item.get_closest_marker("slow") or hasattr(item.function, "is_hypothesis_test"))
    ]


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_makereport(call):
    """End a fork at its first failure, before pytest formats a traceback."""
    if os.getpid() != SESSION_PID and call.excinfo and not call.excinfo.errisinstance(pytest.skip.Exception):
        os._exit(TEST_FAILED)


def run_test(item):
    """Run one test with its setup and teardown."""
    item.ihook.pytest_runtest_protocol(item=item, nextitem=None)


def measure(items):
    """Run all tests without a mutant. Return the CPU time of each, and the tests that reach each function."""
    seconds, tests_by_function = [], collections.defaultdict(list)
    set_mutant_under_test("stats")
    for number, item in enumerate(items):
        state()._stats.clear()
        began = time.process_time()
        run_test(item)
        seconds.append(time.process_time() - began)
        for function in state()._stats:
            tests_by_function[function].append(number)
    set_mutant_under_test("")
    return seconds, tests_by_function


def try_mutant(mutant, numbers, items, seconds):
    """Run tests against a mutant in a fork. Return the verdict, and the number of the last test that ran."""
    current = multiprocessing.RawValue("i")
    pid = os.fork()
    if pid == 0:
        try:
            os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
            os.dup2(1, 2)
            set_mutant_under_test(mutant)
            signal.alarm(BLOCKED_SECONDS)
            for number in numbers:
                current.value = number
                signal.setitimer(signal.ITIMER_PROF, CPU_CONSTANT + CPU_FACTOR * seconds[number])
                run_test(items[number])
        finally:
            os._exit(0)
    return VERDICTS.get(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), "survived"), current.value


@pytest.hookimpl(tryfirst=True)
def pytest_runtestloop(session):
    """Replace pytest's loop over the tests with one over the mutants."""
    seconds, tests_by_function = measure(session.items)
    if session.testsfailed:
        return True
    for numbers in tests_by_function.values():
        numbers.sort(key=seconds.__getitem__)
    gc.freeze()
    with open("verdicts.txt", "a", buffering=1) as log:
        # Any change to the tests' surroundings in a fork would look like a catch of every mutant.
        assert try_mutant("", range(len(seconds)), session.items, seconds)[0] == "survived", "tests fail in a fork"
        for mutant, digest in json.loads(Path("pending.json").read_text()).items():
            numbers = tests_by_function[mutant.rpartition("__mutmut_")[0]]
            verdict, last = try_mutant(mutant, numbers, session.items, seconds)
            print(digest, verdict, file=log)
            if verdict == "failed":
                # The same test is likely to catch the next mutant of this function.
                numbers.insert(0, numbers.pop(numbers.index(last)))
    return True
