# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Seeded faults of the guard, the leases and the order of restarts, each of which something must notice.

    python tests/model/mutants.py [--table] [NUMBER ...]

A mutant is a copy of the collection with one text exchanged. The exploration, or the unit tests that are named, must
fail on it. `--table` prints what README.md beside it holds.
"""

from __future__ import annotations

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import typing as t
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
UTILS = "plugins/module_utils/_cluster"
GUARD, VIEW, LEASE, ORDER = (
    f"{UTILS}/guard.py",
    f"{UTILS}/view.py",
    f"{UTILS}/lease.py",
    "plugins/plugin_utils/_plan/_wave_order.py",
)
# Of three voters, with every probe; of five, since among three the guard finds no witness once one is lost.
EXPLORATION, OF_FIVE = "exploration", "exploration of five voters"
WORLDS = {
    EXPLORATION: ("--voters", "3", "--workers", "0", "--faults", "1", "--runs", "2", "--seconds", "3600"),
    OF_FIVE: ("--voters", "5", "--workers", "0", "--faults", "2", "--runs", "1", "--no-probes", "--seconds", "300"),
}
TESTS = {
    "test_guard": "tests/unit/plugins/module_utils/test_guard.py",
    "test_lease": "tests/unit/plugins/module_utils/test_lease.py",
    "test_cluster_view": "tests/unit/plugins/module_utils/test_cluster_view.py",
    "test_wave_order": "tests/unit/plugins/plugin_utils/plan/test_wave_order.py",
}


class Mutant(t.NamedTuple):
    """What is wrong with it, in words; the text that is exchanged; and who must notice."""

    fault: str
    path: str
    old: str
    new: str
    killer: str


MUTANTS = (
    Mutant(
        "the guard asks for one voter less than a majority",
        GUARD,
        "if len({*alive, *assumed_alive}) < needed:",
        "if len({*alive, *assumed_alive}) < needed - 1:",
        OF_FIVE,
    ),
    Mutant(
        "the candidate is a witness for the others",
        GUARD,
        "state_without_candidate = evaluate_cluster(all_views, voters, voters, [candidate])",
        "state_without_candidate = evaluate_cluster(all_views, voters, voters)",
        "test_guard",
    ),
    Mutant(
        "a majority is half of the voters",
        VIEW,
        "return len(set(voters)) // 2 + 1",
        "return len(set(voters)) // 2",
        OF_FIVE,
    ),
    Mutant(
        "the guard counts voters that did not answer",
        GUARD,
        'if view is None or name not in proof["quorum"]["alive_ids"]:',
        "if view is None:",
        EXPLORATION,
    ),
    Mutant(
        "a voter counts as alive though nobody hears of it",
        VIEW,
        "and bool(seen_by[name] or (answers and len(names) == 1)),",
        "and bool(seen_by[name] or answers),",
        "test_cluster_view",
    ),
    Mutant(
        "a lease that has not expired is taken over",
        LEASE,
        "if expires_in(current, clock) <= 0:",
        "if expires_in(current, clock) >= 0:",
        EXPLORATION,
    ),
    Mutant(
        "a lease of another run is taken all the same",
        LEASE,
        'return {"decision": "refuse", "reason": f"held by {describe(current, clock)}"}',
        'return {"decision": "take_over", "reason": ""}',
        EXPLORATION,
    ),
    Mutant(
        "another run's lease is given back, the own one kept",
        LEASE,
        '    if other != run_id:\n        return {"decision": "keep"',
        '    if other == run_id:\n        return {"decision": "keep"',
        EXPLORATION,
    ),
    Mutant(
        "the lease of a dead run never expires",
        LEASE,
        'return float(lease.get("time_to_live") or 0) - float(age)',
        'return float(lease.get("time_to_live") or 0) + float(age)',
        EXPLORATION,
    ),
    Mutant(
        "one lease is enough", LEASE, "return len(held) > len(voters) // 2 or", "return len(held) > 0 or", "test_lease"
    ),
    Mutant(
        "whoever leads is never restarted",
        ORDER,
        "last = [[leader]] if leader and leader in remaining else []",
        "last = []",
        EXPLORATION,
    ),
    Mutant(
        "voters are never restarted",
        ORDER,
        "    voting = [[name] for name in remaining if name in voters and name != leader]\n",
        "    voting = []\n",
        EXPLORATION,
    ),
    Mutant(
        "an answer that was missed within the window does not count",
        GUARD,
        '    if view["failures"]:\n',
        "    if False:\n",
        "test_guard",
    ),
    Mutant("one sample is a window", GUARD, "MINIMUM_SAMPLES = 2", "MINIMUM_SAMPLES = 1", "test_guard"),
    Mutant(
        "several leaders are no obstacle", GUARD, 'if not current_state["leader_agreed"]:', "if False:", "test_guard"
    ),
    Mutant(
        "a leader that changed within the window is no obstacle",
        GUARD,
        "elif len(leaders) > 1:",
        "elif False:",
        "test_guard",
    ),
    Mutant("different terms are no obstacle", GUARD, "elif len(terms) > 1:", "elif False:", "test_guard"),
    Mutant(
        "a node is back though no other voter hears of it",
        GUARD,
        "if others and not seen_by:",
        "if False:",
        "test_guard",
    ),
    Mutant(
        "of two lists of voters one majority is enough",
        GUARD,
        '"allowed": all(verdict',
        '"allowed": any(verdict',
        "test_guard",
    ),
    Mutant(
        "a voter that says that it does not vote counts",
        VIEW,
        "for name in serving if not abstains(views.get(name))]",
        "for name in serving]",
        "test_cluster_view",
    ),
    Mutant(
        "a process is proven dead from another machine",
        LEASE,
        "if _all_equal(other, holder, _SYSTEM_KEYS) and any(",
        "if any(",
        "test_lease",
    ),
    Mutant(
        "a refused lease does not stop a run",
        LEASE,
        "    if not voters & set(reachable) <= held:\n        return False\n",
        "",
        "test_lease",
    ),
    Mutant(
        "the leader goes before the others",
        ORDER,
        "key=lambda wave: wave == [leader]",
        "key=lambda wave: False",
        "test_wave_order",
    ),
    Mutant(
        "both relays of a node go together",
        ORDER,
        " or not partners.get(name, set()).isdisjoint(batch):",
        ":",
        "test_wave_order",
    ),
    Mutant(
        "all seeds of a class go together",
        ORDER,
        "return not any(name in nodes and nodes <= {*batch, name} for nodes in seeds)",
        "return True",
        "test_wave_order",
    ),
)


def noticed(mutant: Mutant | None) -> tuple[bool, str]:
    """Whether the killer fails on the mutant (None: on the collection as it is), and the end of what it said."""
    with tempfile.TemporaryDirectory(prefix="mutant-") as folder:
        copy = Path(folder)
        for part in ("plugins", "tests/model", "tests/unit/plugins"):
            shutil.copytree(ROOT / part, copy / part, symlinks=True, ignore=shutil.ignore_patterns("__pycache__"))
        link = copy / "playbooks" / "collections" / "ansible_collections" / "ringrift" / "p2p"
        link.parent.mkdir(parents=True)
        link.symlink_to("../../../..")
        shutil.copy(ROOT / "pytest.ini", copy)
        killer = EXPLORATION
        if mutant:
            killer = mutant.killer
            path = copy / mutant.path
            text = path.read_text(encoding="utf-8")
            if text.count(mutant.old) != 1:
                raise SystemExit(
                    f"{mutant.path}: the text of {mutant.fault!r} stands there {text.count(mutant.old)} times"
                )
            path.write_text(text.replace(mutant.old, mutant.new), encoding="utf-8")
        if killer in WORLDS:
            command = ["tests/model/explore.py", *WORLDS[killer]]
        else:
            command = ["-m", "pytest", "-q", "-x", TESTS[killer]]
        environment = {**os.environ, "PYTHONDONTWRITEBYTECODE": "1"}
        done = subprocess.run(
            [sys.executable, *command], cwd=copy, env=environment, capture_output=True, text=True, check=False
        )
        return done.returncode == 1, (done.stdout + done.stderr)[-2000:]


def table() -> str:
    """What kills each mutant, as README.md beside it has it."""
    rows = [f"| {number} | {mutant.fault} | {mutant.killer} |" for number, mutant in enumerate(MUTANTS, 1)]
    return "\n".join(["| | Fault | Noticed by |", "|---|---|---|", *rows]) + "\n"


def main(words: t.Sequence[str]) -> int:
    """Tries the mutants; returns 1 where one lives, or where the collection itself fails."""
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n", maxsplit=1)[0])
    parser.add_argument("--table", action="store_true")
    parser.add_argument("numbers", nargs="*", type=int)
    options = parser.parse_args(words)
    if options.table:
        print(table(), end="")
        return 0
    chosen = [
        (number, mutant) for number, mutant in enumerate(MUTANTS, 1) if not options.numbers or number in options.numbers
    ]
    failed, said = noticed(None)
    if failed:
        print(f"The collection itself fails:\n{said}")
        return 1
    with ThreadPoolExecutor(max_workers=2) as pool:
        results = list(pool.map(lambda item: noticed(item[1])[0], chosen))
    for (number, mutant), killed in zip(chosen, results):
        print(f"{'noticed' if killed else 'LIVES'}  {number:2}. {mutant.fault} ({mutant.killer})")
    print(f"{sum(results)} of {len(chosen)} noticed")
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
