# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Mutation testing of the safety code: `run.py [--resume] [AREA...]`. Fails if an area's tests catch less than 90%.

mutmut generates the mutants, and `forking_plugin.py` runs the tests against them. This happens in a copy of the
collection in `.work/mutation/AREA/`, where `survivors.txt` lists the mutants that were not caught. Mutants may signal
the wrong process or dial the wrong address, so they run in PID and network namespaces of their own.
"""

import argparse
import difflib
import hashlib
import json
import os
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

from mutmut.mutation.file_mutation import mutate_file_contents

ROOT = Path(__file__).resolve().parents[2]
WORK = ROOT / ".work" / "mutation"
PACKAGE = "ansible_collections/ringrift/p2p"
REQUIRED_SHARE = 0.9
NODE, CONTROLLER = "plugins/module_utils", "plugins/plugin_utils"
# Changes to the text of string literals mostly change the wording of messages, which the tests don't pin down.
SETTINGS = """[tool.mutmut]
source_paths = ["ansible_collections"]
disable_mutation_types = ["string.wrap", "string.lower", "string.upper"]
"""


class Area(t.NamedTuple):
    """Source files, and the tests below `tests/unit/` that must notice their mutants."""

    sources: tuple[str, ...]
    tests: tuple[str, ...]


AREAS = {
    "gate": Area(
        (
            f"{NODE}/_service/restart.py",
            *(f"{NODE}/_service/gate_{step}.py" for step in "context jobs lease preparation start stop ways".split()),
            f"{NODE}/_service/operation.py",
            f"{NODE}/_service/start_watch.py",
        ),
        (
            "service/test_gate.py",
            "service/test_gate_on_kept_nodes.py",
            "service/test_gate_rules.py",
            "service/test_gate_steps.py",
            "service/test_shutdown.py",
            "service/test_fallback.py",
            "service/test_restart_with_fallback.py",
            "safety/test_failed_revert.py",
        ),
    ),
    "watchdogs": Area(
        (f"{NODE}/_service/watchdogs.py", f"{NODE}/_service/dependents.py"), ("service/test_watchdogs.py",)
    ),
    "guard": Area(
        (f"{NODE}/_cluster/guard.py", f"{NODE}/_service/voters.py"),
        (f"{NODE}/test_guard.py", f"{NODE}/test_guard_rules.py", "service/test_voters.py"),
    ),
    "revert": Area(
        (f"{NODE}/_service/restart_with_fallback.py", f"{NODE}/_service/restore.py"),
        ("service/test_fallback.py", "service/test_restart_with_fallback.py", "safety/test_failed_revert.py"),
    ),
    "undo": Area((f"{NODE}/_undo/program.py",), ("undo/test_undo_program.py", "undo/test_undo_main.py")),
    "keeper": Area(
        ("roles/orchestrator/files/keeper.py",),
        ("service/test_keeper_decisions.py", "service/test_keeper_journal.py", "service/test_keeper_system.py"),
    ),
    "waves": Area(
        (f"{CONTROLLER}/_topology/_wave_order.py",),
        (
            f"{CONTROLLER}/topology/test_wave_order.py",
            f"{CONTROLLER}/topology/test_wave_rules.py",
            f"{CONTROLLER}/topology/test_wave_exceptions.py",
        ),
    ),
    "evidence": Area(
        (f"{CONTROLLER}/_facts/_failure_detector.py",),
        (
            f"{CONTROLLER}/facts/test_failure_detector.py",
            f"{CONTROLLER}/facts/test_failure_detector_rules.py",
            f"{CONTROLLER}/facts/test_recovery_from_crash.py",
        ),
    ),
    "restart": Area(
        (f"{CONTROLLER}/_run/work/_restart_node.py",),
        tuple(f"{CONTROLLER}/run/test_restart_{part}.py" for part in ("node", "options", "waits")),
    ),
}


def generate(source: str) -> Path:
    """Generate the mutants of a file, unless they are cached. Return the mutated file; its index is beside it."""
    text = (ROOT / source).read_text("utf-8")
    digest = hashlib.sha256(f"{SETTINGS}{source}{text}".encode()).hexdigest()
    cached = WORK / "cache" / f"{digest}.py"
    if cached.exists():
        return cached
    mutated = mutate_file_contents(source, text)
    lines, spans = mutated.code.splitlines(), mutated.line_span_by_function_name
    module = f"{PACKAGE}/{source}"[: -len(".py")].replace("/", ".")
    index = {}
    for name in mutated.mutant_names:
        original = f"{name.rpartition('_')[0]}_orig"
        before, after = ("\n".join(lines[spans[key].start - 1 : spans[key].end]) for key in (original, name))
        before, after = before.replace(original, "").strip(), after.replace(name, "").strip()
        diff = list(difflib.unified_diff(before.splitlines(), after.splitlines(), n=0))[2:]
        changes = [f"{line[0]} {line[1:].strip()}" for line in diff if not line.startswith("@@")]
        # A verdict only applies as long as the function is the same.
        index[f"{module}.{name}"] = {"diff": changes, "digest": hashlib.sha256(after.encode()).hexdigest()}
    cached.parent.mkdir(exist_ok=True)
    cached.with_suffix(".json").write_text(json.dumps(index))
    cached.write_text(mutated.code, "utf-8")
    return cached


def prepare(folder: Path, area: Area) -> dict[str, dict[str, t.Any]]:
    """Copy the collection to its import path, with the area's files mutated. Return the mutants by name."""
    shutil.rmtree(folder / PACKAGE, ignore_errors=True)
    for name in ("plugins", "roles", "meta", "tests", "tools"):
        shutil.copytree(ROOT / name, folder / PACKAGE / name, ignore=shutil.ignore_patterns("__pycache__"))
    (folder / "pyproject.toml").write_text(SETTINGS)
    mutants = {}
    for source in area.sources:
        mutated = generate(source)
        shutil.copy2(mutated, folder / PACKAGE / source)
        mutants.update(json.loads(mutated.with_suffix(".json").read_text()))
    return mutants


def read_verdicts(path: Path) -> dict[str, str]:
    """Return the latest verdict for each digest of a mutant."""
    return dict(line.split() for line in path.read_text().splitlines()) if path.exists() else {}


def run_tests(folder: Path, area: Area) -> None:
    """Run pytest on the pending mutants. Raises CalledProcessError if a test fails without any mutant."""
    isolated = ["unshare", "--pid", "--net", "--fork", "--kill-child", "--mount-proc", "sh", "-c"]
    # The shell stays PID 1 and reaps what the tests leave behind.
    shell = ['ip link set lo up && "$@"; exit $?', "sh"]
    plugin = f"{PACKAGE}/tools/mutation/forking_plugin".replace("/", ".")
    options = ["-qq", "-c", "/dev/null", "--rootdir=.", "--import-mode=importlib", "--noconftest", "--capture=sys"]
    options += ["-p", plugin, "-p", "no:cacheprovider", "--basetemp=tmp", "-o", "tmp_path_retention_policy=failed"]
    # This test runs the program on the machine itself, outside any simulation.
    options += ["-k", "not test_it_runs_from_its_archive_alone"]
    tests = [f"{PACKAGE}/tests/unit/{path}" for path in area.tests]
    environment = {**os.environ, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTHONPYCACHEPREFIX": str(WORK / "cache")}
    environment.pop("PYTHONDONTWRITEBYTECODE", None)
    command = [*isolated, *shell, sys.executable, "-m", "pytest", *options, *tests]
    subprocess.run(command, cwd=folder, env=environment, check=True)


def run_area(name: str, resume: bool) -> bool:
    """Test the mutants of an area and print the result. Return whether enough of them were caught."""
    folder, area = WORK / name, AREAS[name]
    mutants, log = prepare(folder, area), folder / "verdicts.txt"
    if not resume:
        log.unlink(missing_ok=True)
    verdicts = read_verdicts(log)
    digests = {mutant: details["digest"] for mutant, details in mutants.items()}
    pending = {mutant: digest for mutant, digest in digests.items() if verdicts.get(digest, "survived") == "survived"}
    (folder / "pending.json").write_text(json.dumps(pending))
    run_tests(folder, area)
    verdicts = read_verdicts(log)
    survivors = [mutant for mutant, digest in digests.items() if verdicts[digest] == "survived"]
    lines = [line for mutant in survivors for line in (mutant.rpartition(".")[2], *mutants[mutant]["diff"])]
    (folder / "survivors.txt").write_text("".join(f"{line}\n" for line in lines), "utf-8")
    caught, endless = len(mutants) - len(survivors), sum(verdicts[digest] == "endless" for digest in digests.values())
    print(f"{name}: {caught} of {len(mutants)} caught ({caught / len(mutants):.1%}), {endless} by the CPU limit")
    return caught >= REQUIRED_SHARE * len(mutants)


def main() -> int:
    """Run the named areas, or all of them."""
    parser = argparse.ArgumentParser(description="Mutation testing of the safety code.")
    parser.add_argument("--resume", action="store_true", help="skip the mutants that an earlier run has caught")
    parser.add_argument("areas", nargs="*", metavar="AREA", help=", ".join(AREAS))
    arguments = parser.parse_args()
    unknown = sorted(set(arguments.areas) - set(AREAS))
    if unknown:
        parser.error(f"Unknown area {', '.join(unknown)}. The areas are {', '.join(AREAS)}.")
    # mutmut reads its settings from the working directory.
    WORK.mkdir(parents=True, exist_ok=True)
    (WORK / "pyproject.toml").write_text(SETTINGS)
    os.chdir(WORK)
    results = [run_area(name, arguments.resume) for name in arguments.areas or AREAS]
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
