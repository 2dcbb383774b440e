# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the parts of `make test`, or with --all those of `make test-all`, and says how long each took.

Two run at a time: a scenario waits at times, and then what runs beside it has the processor. Each part
writes a log of its own below .work/gate/; a part that fails shows its end, and the others go on. A part passes only if
its log also shows at least as many successes as it must have: a run that did nothing must not look like one that found
nothing. Nothing is skipped for want of rights.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
LOGS = ROOT / ".work" / "gate"
SHOWN_LINES = 120
PASSED = r"\b(\d+) passed"
COLOUR = re.compile(r"\x1b\[[0-9;]*m")
SKIPPED = re.compile(r"^SKIPPED \[\d+\] (.+)$", re.MULTILINE)
# What a test or a task says of its failure, also within the frame that molecule draws.
FAILURE = re.compile(r"^[│ ]*((?:E  |FAILED |ERROR |fatal: |msg: |stderr: ).+)$", re.MULTILINE)
SHOWN_FAILURES = 12
# Processes of its own, for a part that is `apart`.
APART = ("unshare", "--pid", "--fork", "--kill-child", "--mount-proc")
NICE = ("nice", "-n", "19")
# Tools that a machine of the gate may lack; what is shown with them is shown without them, too.
MAY_LACK = ("chromium", "ssh-keygen", "Java", "localedef")


class Part(NamedTuple):
    """One part of the gate: its target of the Makefile, and the least that its log must show.

    `proof` is a pattern: the sum of the numbers that it captures, or how often it is found, is at least `least`. One
    that is `apart` sees no processes but its own: those of a lab beside it are no business of its.
    """

    name: str
    command: tuple[str, ...]
    proof: str
    least: int = 1
    apart: bool = False
    # A part that keeps no time runs with the lowest priority.
    in_background: bool = False


def make(name: str, proof: str, least: int = 1, *words: str) -> Part:
    return Part(name, ("make", "--no-print-directory", *(words or (name,))), proof, least)


def scenario(name: str, lab: int, least: int) -> Part:
    """A scenario of molecule, in the lab of this number."""
    return make(f"molecule {name}", PASSED, least, "molecule", f"SCENARIOS={name}", f"RINGRIFT_LAB={lab}")


class Run(NamedTuple):
    """What one call runs: parts that go `at_a_time`, the longest first, and then others alone, one after the other.

    The summary says where all of it took longer than `limit` seconds on two cores.
    """

    side_by_side: tuple[Part, ...]
    alone: tuple[Part, ...]
    limit: int
    at_a_time: int = 2

    @property
    def parts(self) -> tuple[Part, ...]:
        """All of them, in their order."""
        return (*self.side_by_side, *self.alone)


# Each scenario has a lab of its own beside the others.
TEST = Run(
    (
        scenario("quick", 1, 4),
        make("unit-quick", PASSED, 2500)._replace(apart=True),
        make("lint", r"Passed: 0 failure")._replace(in_background=True),
    ),
    (),
    10 * 60,
    # The linters use the processor while the tests wait.
    at_a_time=3,
)
# Alone are real processes that have to keep time, and observers that count tenths of seconds. The chaos test is last:
# its lab stays up, for whoever wants to look.
TEST_ALL = Run(
    (
        # It has ended long before quick, the last scenario, which has the same lab.
        scenario("one_run", 1, 7),
        scenario("field", 2, 11),
        scenario("cluster", 3, 12),
        scenario("sources", 4, 3),
        make("sanity", r"Running sanity test", 20),
        scenario("nat", 5, 6),
        make("matrix-short", r"ansible-core \S+ +passed", 2)._replace(apart=True),
        make("faults", PASSED, 20000),
        scenario("seeds", 6, 6),
        scenario("default", 7, 51),
        scenario("roles", 8, 3),
        scenario("upgrade", 9, 5),
        *TEST.side_by_side,
    ),
    (
        make("unit-slow", PASSED, 300)._replace(apart=True),
        scenario("voters", 1, 5),
        scenario("voters_field", 1, 3),
        scenario("lost_voters", 1, 3),
        scenario("rotation", 1, 2),
        scenario("leader", 1, 12),
        make("chaos-short", r"Without a majority \| 0 s \|"),
    ),
    90 * 60,
)


def shortcoming(part: Part, status: int, log: str) -> str | None:
    """Why a part did not pass, from its exit status and its log; None if it did."""
    if status:
        return f"it ended with {status}"
    log = COLOUR.sub("", log)
    found = re.findall(part.proof, log)
    count = sum(int(number) for number in found) if re.compile(part.proof).groups else len(found)
    if count < part.least:
        return f"it ended well, but its log shows {part.proof!r} {count} times, {part.least} are the least"
    skipped = [reason for reason in SKIPPED.findall(log) if not any(tool in reason for tool in MAY_LACK)]
    return f"it skipped what the gate must try: {'; '.join(skipped)}" if skipped else None


def log_of(part: Part) -> Path:
    return LOGS / f"{part.name.replace(' ', '-')}.log"


def run(part: Part) -> tuple[bool, float]:
    """Runs one part; returns whether it passed, and its seconds."""
    log = log_of(part)
    begun = time.monotonic()
    with open(log, "wb") as stream:
        status = subprocess.run(
            [*(NICE if part.in_background else ()), *(APART if part.apart else ()), *part.command],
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
    """The lines of a log that say what failed: the last, for they name the tests."""
    return [line[:300] for line in FAILURE.findall(COLOUR.sub("", log))][-SHOWN_FAILURES:]


def summary(wanted: Run, results: dict[str, tuple[bool, float]], seconds: float) -> tuple[list[str], bool]:
    """The closing lines, and whether every part ran and passed."""
    lines, good = [f"All parts, {seconds:.0f} s:"], True
    for part in wanted.parts:
        passed, took = results.get(part.name, (False, 0.0))
        good = good and passed
        state = "did not run" if part.name not in results else "passed" if passed else "FAILED"
        lines.append(f"  {state:<11} {part.name:<20} {took:5.0f} s")
    if seconds > wanted.limit:
        lines.append(f"longer than {wanted.limit / 60:.0f} minutes: look at the longest parts")
    return lines, good


def main(wanted: Run) -> int:
    """Runs all parts; returns 1 if one failed or did not run."""
    LOGS.mkdir(parents=True, exist_ok=True)
    for old in LOGS.glob("*.log"):
        old.unlink()
    results: dict[str, tuple[bool, float]] = {}

    begun = time.monotonic()
    for parts, at_a_time in ((wanted.side_by_side, wanted.at_a_time), (wanted.alone, 1)):
        with ThreadPoolExecutor(at_a_time) as pool:
            results.update(zip((part.name for part in parts), pool.map(run, parts)))
    lines, good = summary(wanted, results, time.monotonic() - begun)
    print("\n" + "\n".join(lines))
    for part in wanted.parts:
        if part.name in results and not results[part.name][0]:
            print(
                "\n".join(
                    [f"{part.name}:", *(f"  {line}" for line in failures(log_of(part).read_text("utf-8", "replace")))]
                )
            )
    # The unit tests last: their closing line tells how many there were.
    for part in wanted.parts:
        if part.name.startswith("unit"):
            print((log_of(part).read_text("utf-8", "replace").splitlines() or ["the unit tests said nothing"])[-1])
    return int(not good)


if __name__ == "__main__":
    os.environ.setdefault("PYTHONUNBUFFERED", "1")
    sys.exit(main(TEST_ALL if "--all" in sys.argv[1:] else TEST))
