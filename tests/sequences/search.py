# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Searches for a sequence of runs and events that violates an invariant. Needs root.

    python tests/sequences/search.py [--sequences N] [--seed N] [--shrink]
    python tests/sequences/search.py --mutants [NAME ...]

A mutant is a copy of the collection without one of its safeguards. The same search must find a sequence on it that
violates the expected invariant.
"""

from __future__ import annotations

import argparse
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import typing as t

ROOT = pathlib.Path(__file__).resolve().parents[2]
SEQUENCES, STEPS = 150, 16


class Mutant(t.NamedTuple):
    """The harm that a safeguard prevents, the invariant that shows it, and the text whose replacement removes it."""

    harm: str
    invariant: str
    path: str
    old: str
    new: str


MUTANTS = {
    "soak": Mutant(
        "a commit that exits after a minute reaches the voters",
        "soak",
        "roles/p2p/tasks/wave.yml",
        "- p2p_wave_number > 1",
        "- p2p_wave_number < 0",
    ),
    "rollback": Mutant(
        "the rollback of a failover leaves two leaders",
        "leaders",
        "plugins/plugin_utils/_run/_node_work.py",
        '"reset_leader": name in stepping_down',
        '"reset_leader": preview is None and name in stepping_down',
    ),
    "edit": Mutant(
        "an edit of preferred_leader makes a second leader",
        "leaders",
        "plugins/plugin_utils/_run/_evaluation.py",
        "unsafe = [] if facts.refusals else",
        'unsafe = [] if facts.refusals or facts.is_leader_edited and not facts.settings["p2p_leader"] else',
    ),
    "stop": Mutant(
        "systemctl does not reach an orchestrator that a person has started",
        "stopped",
        "roles/orchestrator/templates/drop-in.j2",
        "ExecStop=-+{{ hook }} stopping",
        "",
    ),
    "maintenance": Mutant(
        "the keeper and the watcher ignore maintenance",
        "maintenance",
        "roles/orchestrator/files/keeper.py",
        'MAINTENANCE_FILE = "maintenance"',
        'MAINTENANCE_FILE = "never there"',
    ),
    "cancel": Mutant(
        "a node restarts after Ctrl-C",
        "cancelled",
        "plugins/module_utils/_service/restart_with_fallback.py",
        "self._node.check_run = check_run",
        "pass",
    ),
    "untested": Mutant(
        "a mistyped setting that no run has started takes effect by itself",
        "comes back",
        "roles/orchestrator/templates/start.j2",
        "[ ! -e {{ last_good }}/start ] ||",
        "#",
    ),
    "jobs": Mutant(
        "jobs are only recognized by their names",
        "jobs",
        "plugins/module_utils/_service/job_processes.py",
        "return named + _Descendants(named, proc_root).other_jobs(orchestrators)",
        "return named",
    ),
}

# A search with fewer kinds of step finds a harm much sooner. Mutants without an entry get all kinds.
KINDS = {
    "rollback": ("failover", "rollback", "crash"),
    "edit": ("edit_hosts_file", "repair", "crash"),
    "maintenance": ("toggle_maintenance", "crash", "hang", "reboot"),
    "cancel": ("repair", "update", "new_job"),
    "untested": ("repair", "new_job", "crash", "reboot"),
    "jobs": ("repair", "update", "new_job"),
}


def mutated_text(mutant):
    text = (ROOT / mutant.path).read_text(encoding="utf-8")
    if text.count(mutant.old) != 1:
        raise ValueError(f"{mutant.path} must contain {mutant.old!r} exactly once")
    return text.replace(mutant.old, mutant.new)


def is_found(name, options):
    """Search on a mutant, and print the result."""
    mutant = MUTANTS[name]
    with tempfile.TemporaryDirectory(prefix="mutant-") as folder:
        copy = pathlib.Path(folder)
        for part in ("meta", "playbooks", "plugins", "roles", "tests/sequences", "tests/unit"):
            shutil.copytree(ROOT / part, copy / part, symlinks=True, ignore=shutil.ignore_patterns("__pycache__"))
        shutil.copy(ROOT / "galaxy.yml", copy)
        (copy / mutant.path).write_text(mutated_text(mutant), encoding="utf-8")
        command = [sys.executable, "tests/sequences/search.py", *options, "--kinds", *KINDS.get(name, ())]
        done = subprocess.run(command, cwd=copy, capture_output=True, text=True, check=False)
    found = bool(re.search(f"(?m)^Violation in sequence \\d+: {mutant.invariant}:", done.stdout))
    print(f"{'found' if found else 'MISSED'}: {name}: {mutant.harm}\n{done.stdout}{done.stderr}", flush=True)
    return found


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--sequences", type=int, default=SEQUENCES)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--shrink", action="store_true", help="shorten a failing sequence, which takes minutes")
    parser.add_argument("--kinds", nargs="*", default=[], help="only play these kinds of step, such as crash")
    parser.add_argument("--mutants", nargs="*", choices=MUTANTS)
    arguments = parser.parse_args()
    if arguments.mutants is not None:
        options = [f"--sequences={arguments.sequences}", f"--seed={arguments.seed}", *["--shrink"] * arguments.shrink]
        results = [is_found(name, options) for name in arguments.mutants or MUTANTS]
        print(f"{sum(results)} of {len(results)} found")
        return int(not all(results))

    sys.path.insert(0, str(ROOT / "playbooks" / "collections"))
    from ansible_collections.ringrift.p2p.tests.sequences import invariants, steps

    try:
        steps.search(arguments.sequences, STEPS, arguments.seed, arguments.shrink, arguments.kinds)
    except invariants.Violation as violation:
        print(f"Violation in sequence {steps.played['sequences']}: {violation}", *violation.__notes__, sep="\n")
        return 1
    print("No violation in " + ", ".join(f"{count} {what}" for what, count in steps.played.items()))
    return 0


if __name__ == "__main__":
    sys.exit(main())
