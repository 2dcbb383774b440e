# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Mutation testing of the safety code with mutmut: `run.py [AREA...]`. Fails if an area's tests catch less than 90%.

mutmut needs the collection at its import path, so this works on a copy in `.work/mutation/`. Mutants may signal the
wrong process, so they run in a PID namespace of their own. Surviving mutants are written to `survivors.txt` there.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
WORK = ROOT / ".work" / "mutation"
PACKAGE = "ansible_collections/ringrift/p2p"
REQUIRED_SHARE = 0.9
SERVICE, CONTROLLER = "plugins/module_utils/_service", "plugins/plugin_utils"
CONTROLLER_TESTS = "plugins/plugin_utils"
# pytest's exit statuses if every test passed, and mutmut's if no test reaches a mutant.
SURVIVED = (0, 5, 33)


class Area(t.NamedTuple):
    """Source files, and the tests below `tests/unit/` that must notice their mutants."""

    sources: tuple[str, ...]
    tests: tuple[str, ...]


AREAS = {
    "gate": Area(
        (*(f"{SERVICE}/{name}.py" for name in ("restart", "restore", "turn")), "plugins/module_utils/_undo/program.py"),
        ("service/test_turn.py", "service/test_act.py", "undo/test_undo_program.py"),
    ),
    "guard": Area(
        ("plugins/module_utils/_cluster/guard.py",), ("plugins/module_utils/test_guard.py", "service/test_act.py")
    ),
    "controller": Area(
        tuple(f"{CONTROLLER}/{name}.py" for name in ("_plan/_wave_order", "_observation/_proof", "_run/_restart_node")),
        tuple(
            f"{CONTROLLER_TESTS}/{name}.py"
            for name in ("plan/test_wave_order", "observation/test_proof", "run/test_restart_node")
        ),
    ),
    "watchdogs": Area((f"{SERVICE}/watchdogs.py", f"{SERVICE}/dependents.py"), ("service/watchdog_cases.py",)),
    "keeper": Area(
        ("roles/orchestrator/files/keeper.py",), ("service/test_keeper_decisions.py", "service/keeper_cases.py")
    ),
}


def prepare(folder: Path, area: Area) -> None:
    """Copy the collection to its import path, and configure mutmut."""
    shutil.rmtree(folder, ignore_errors=True)
    for name in ("plugins", "roles", "meta", "tests"):
        shutil.copytree(ROOT / name, folder / PACKAGE / name, ignore=shutil.ignore_patterns("__pycache__"))
    settings = {
        "source_paths": ["ansible_collections"],
        "only_mutate": [f"{PACKAGE}/{path}" for path in area.sources],
        "pytest_add_cli_args_test_selection": [f"{PACKAGE}/tests/unit/{path}" for path in area.tests],
        "pytest_add_cli_args": ["--import-mode=importlib", "--capture=no", "--noconftest", "-p", "no:cacheprovider"],
        # These mutants change the wording of messages, which the tests deliberately don't pin down.
        "disable_mutation_types": ["string.wrap", "string.lower", "string.upper"],
        "timeout_multiplier": 3,
        "timeout_constant": 3,
    }
    lines = [f"{name} = {json.dumps(value)}" for name, value in settings.items()]
    (folder / "pyproject.toml").write_text("\n".join(["[tool.mutmut]", *lines, ""]))


def run_area(name: str) -> tuple[int, int]:
    """Run the mutants of an area. Return how many were caught, and how many there are."""
    folder, mutmut = WORK / name, [sys.executable, "-m", "mutmut"]
    prepare(folder, AREAS[name])
    isolated = ["unshare", "--pid", "--net", "--fork", "--kill-child", "--mount-proc", "sh", "-c"]
    # The shell stays PID 1 and reaps what the tests leave behind.
    command = [*isolated, 'ip link set lo up && "$@"; exit $?', "sh", *mutmut, "run", "--max-children", "1"]
    environment = {**os.environ, "IN_OWN_PID_NAMESPACE": "1", "CASE_TIMEOUT": "3"}
    with open(folder / "mutmut.log", "w") as log:
        subprocess.run(command, cwd=folder, env=environment, stdout=log, stderr=log, check=True)
    statuses: dict[str, int | None] = {}
    for path in AREAS[name].sources:
        statuses.update(json.loads((folder / "mutants" / PACKAGE / f"{path}.meta").read_text())["exit_code_by_key"])
    survivors = [mutant for mutant, status in statuses.items() if status is None or status in SURVIVED]
    show = "import sys; from mutmut.__main__ import show\nfor name in sys.argv[1:]: show.callback(name)"
    with open(folder / "survivors.txt", "w") as output:
        subprocess.run([sys.executable, "-c", show, *survivors], cwd=folder, stdout=output, check=True)
    return len(statuses) - len(survivors), len(statuses)


def main(names: t.Sequence[str]) -> int:
    """Run the named areas, or all of them."""
    unknown = sorted(set(names) - set(AREAS))
    if unknown:
        print(f"Unknown area {', '.join(unknown)}. The areas are {', '.join(AREAS)}.", file=sys.stderr)
        return 2
    status = 0
    for name in names or AREAS:
        caught, total = run_area(name)
        print(f"{name}: {caught} of {total} mutants caught ({caught / total:.1%})", flush=True)
        status |= caught < REQUIRED_SHARE * total
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
