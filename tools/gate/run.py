# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the parts of `make test`, or with --all those of `make test-all`, and report how long each took.

Several parts run at a time, because scenarios spend much of their time waiting. Each part writes its own log to
.work/gate/. If a part fails, the end of its log is printed and the others continue. A part only passes if its log also
shows a minimum number of successes, so a run that did nothing can't look like one that found nothing. No test may be
skipped for lack of privileges.
"""

import contextlib
import os
import re
import subprocess
import sys
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LOGS = ROOT / ".work" / "gate"
SHOWN_LINES = 120
PASSED = r"\b(\d+) passed"
COLOUR = re.compile(r"\x1b\[[0-9;]*m")
SKIPPED = re.compile(r"^SKIPPED \[\d+\] (.+)$", re.MULTILINE)
# The failure message of a test or a task, also inside the frame that molecule draws.
FAILURE = re.compile(r"^[│ ]*((?:E  |FAILED |ERROR |fatal: |msg: |stderr: ).+)$", re.MULTILINE)
SHOWN_FAILURES = 12
# Gives a part its own PID namespace.
ISOLATE = ("unshare", "--pid", "--fork", "--kill-child", "--mount-proc")
# Beside a busy process, this niceness leaves a quarter of a core. A niceness of 19 leaves 1.5%, which stalls a linter.
NICE = ("nice", "-n", "5")
# Tests may be skipped if these tools are missing, because other tests cover the same behaviour.
MAY_LACK = ("chromium", "ssh-keygen", "localedef")


class Part(t.NamedTuple):
    """One part of the gate: its make target, and the minimum that its log must show.

    `proof` is a pattern. The sum of the numbers that it captures, or else the number of matches, must be at least
    `least`. An `isolated` part only sees its own processes, and not those of a lab that runs at the same time.
    """

    name: str
    command: tuple[str, ...]
    proof: str
    least: int = 1
    isolated: bool = False
    # It runs with a lower priority, so that it does not delay the scenarios, which mostly wait for one step at a time.
    in_background: bool = False
    # It gets a lab that no other running part uses.
    needs_lab: bool = False


def make(name: str, proof: str, least: int = 1, *words: str) -> Part:
    return Part(name, ("make", "--no-print-directory", *(words or (name,))), proof, least)


def scenario(name: str, least: int) -> Part:
    """Return a molecule scenario."""
    return make(f"molecule {name}", PASSED, least, "molecule", f"SCENARIOS={name}")._replace(needs_lab=True)


class Run(t.NamedTuple):
    """The parts of one call: some run in parallel, the long ones first, and then the others run one at a time.

    The `fillers` run one at a time beside the parallel parts, and use the processor while those wait. The summary
    warns if the total time exceeds `limit` seconds, which assumes two cores.
    """

    side_by_side: tuple[Part, ...]
    alone: tuple[Part, ...]
    limit: int
    at_a_time: int = 2
    fillers: tuple[Part, ...] = ()

    @property
    def parts(self) -> tuple[Part, ...]:
        """Return all parts in order."""
        return (*self.side_by_side, *self.fillers, *self.alone)


IN_EVERY_RUN = (scenario("quick", 4), make("unit-quick", PASSED, 2500)._replace(isolated=True, in_background=True))
WITHOUT_PROC = make("unit-without-proc", PASSED, 2500)._replace(isolated=True)
LINT = (
    make("lint-ansible", r"Passed: 0 failure")._replace(in_background=True),
    make("lint-python", r"no issues found in (\d+) source files", 200)._replace(in_background=True),
)
TEST = Run(
    (*IN_EVERY_RUN, *LINT, make("sanity-quick", r"Running sanity test", 20)._replace(in_background=True)),
    (),
    10 * 60,
    # The linters use the processor while the tests wait.
    at_a_time=5,
)
# The slow unit tests run alone, because they use both cores.
TEST_ALL = Run(
    (scenario("leader", 21), scenario("one_run", 7), scenario("upgrade", 5), scenario("new_cluster", 5), *IN_EVERY_RUN),
    (make("unit-slow", PASSED, 300)._replace(isolated=True), WITHOUT_PROC),
    90 * 60,
    fillers=(*LINT, make("sanity", r"Running sanity test", 20)._replace(in_background=True)),
)
# The numbers of the labs that are not in use. The last one that was freed is used first.
FREE_LABS = list(range(9, 0, -1))


@contextlib.contextmanager
def lab_arguments(part: Part) -> t.Iterator[list[str]]:
    """Reserve a lab for a part that needs one, and yield the arguments of make that select it."""
    if not part.needs_lab:
        yield []
        return
    number = FREE_LABS.pop()
    try:
        yield [f"RINGRIFT_LAB={number}"]
    finally:
        FREE_LABS.append(number)


def shortcoming(part: Part, status: int, log: str) -> str | None:
    """Return why a part failed, according to its exit status and its log, or None if it passed."""
    if status:
        return f"it exited with {status}"
    log = COLOUR.sub("", log)
    matches = re.findall(part.proof, log)
    count = sum(int(number) for number in matches) if re.compile(part.proof).groups else len(matches)
    if count < part.least:
        return f"it exited with 0, but its log shows {part.proof!r} {count} times instead of at least {part.least}"
    skipped = [reason for reason in SKIPPED.findall(log) if not any(tool in reason for tool in MAY_LACK)]
    return f"it skipped required tests: {'; '.join(skipped)}" if skipped else None


def log_of(part: Part) -> Path:
    return LOGS / f"{part.name.replace(' ', '-')}.log"


def run(part: Part) -> tuple[bool, float]:
    """Run one part. Return whether it passed, and how many seconds it took."""
    log = log_of(part)
    begun = time.monotonic()
    with open(log, "wb") as stream, lab_arguments(part) as lab:
        status = subprocess.run(
            [*(NICE if part.in_background else ()), *(ISOLATE if part.isolated else ()), *part.command, *lab],
            cwd=ROOT,
            stdin=subprocess.DEVNULL,
            stdout=stream,
            stderr=subprocess.STDOUT,
            check=False,
        ).returncode
    text = log.read_text(encoding="utf-8", errors="replace")
    why = shortcoming(part, status, text)
    seconds = time.monotonic() - begun
    print(f"{'FAILED' if why else 'passed'}  {part.name} ({seconds:.0f} s){': ' + why if why else ''}", flush=True)
    if why:
        print("\n".join(text.splitlines()[-SHOWN_LINES:]), flush=True)
    return not why, seconds


def failures(log: str) -> list[str]:
    """Return the last failure messages of a log, which contain the names of the tests."""
    return [line[:300] for line in FAILURE.findall(COLOUR.sub("", log))][-SHOWN_FAILURES:]


def not_run(log: str) -> list[str]:
    """Return the tests that a part could not run on this machine, each with its reason."""
    return re.findall(r"^NOT RUN: (.+)$", log, re.MULTILINE)


def summary(selection: Run, results: dict[str, tuple[bool, float]], seconds: float) -> tuple[list[str], bool]:
    """Return the closing lines, and whether every part ran and passed."""
    lines, good = [f"All parts, {seconds:.0f} s:"], True
    for part in selection.parts:
        passed, took = results.get(part.name, (False, 0.0))
        good = good and passed
        state = "did not run" if part.name not in results else "passed" if passed else "FAILED"
        lines.append(f"  {state:<11} {part.name:<20} {took:5.0f} s")
    if seconds > selection.limit:
        lines.append(f"this took longer than {selection.limit / 60:.0f} minutes; check the longest parts")
    return lines, good


def main(selection: Run) -> int:
    """Run all parts. Return 1 if one failed or did not run."""
    LOGS.mkdir(parents=True, exist_ok=True)
    for old in LOGS.glob("*.log"):
        old.unlink()
    begun = time.monotonic()
    with ThreadPoolExecutor(selection.at_a_time) as parallel, ThreadPoolExecutor(1) as beside:
        started = {part.name: parallel.submit(run, part) for part in selection.side_by_side}
        started.update({part.name: beside.submit(run, part) for part in selection.fillers})
    results = {name: future.result() for name, future in started.items()}
    results.update({part.name: run(part) for part in selection.alone})
    lines, good = summary(selection, results, time.monotonic() - begun)
    print("\n" + "\n".join(lines))
    for part in selection.parts:
        for reason in not_run(log_of(part).read_text("utf-8", "replace")):
            print(f"  not run     {reason}")
    for part in selection.parts:
        if part.name in results and not results[part.name][0]:
            print(
                "\n".join(
                    [f"{part.name}:", *(f"  {line}" for line in failures(log_of(part).read_text("utf-8", "replace")))]
                )
            )
    # The closing line of the unit tests comes last, because it has their number.
    for part in selection.parts:
        if part.name.startswith("unit"):
            print((log_of(part).read_text("utf-8", "replace").splitlines() or ["the unit tests printed nothing"])[-1])
    return int(not good)


if __name__ == "__main__":
    os.environ.setdefault("PYTHONUNBUFFERED", "1")
    sys.exit(main(TEST_ALL if "--all" in sys.argv[1:] else TEST))
