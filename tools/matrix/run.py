# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the tests that need another Python: the nodes' code, and the refusal of an old controller.

Each cell is a virtual environment below .cache/matrix/, and is kept between runs. A cell whose Python is missing is
listed as not run. Words choose cells by parts of their names: "Python 3.10", "node", "controller".
"""

import argparse
import importlib.util
import json
import os
import shutil
import subprocess
import sys
import time
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "playbooks" / "collections"))

from ansible_collections.ringrift.p2p.plugins.module_utils._observation.bootstrap import MINIMUM_PYTHON
from ansible_collections.ringrift.p2p.tests.unit.isolation import own_network

CACHE = ROOT / ".cache" / "matrix"
NODE_PYTHONS = tuple(f"3.{minor}" for minor in range(MINIMUM_PYTHON[1], sys.version_info.minor + 1))
OLD_CONTROLLER_TESTS = "tests/unit/plugins/inventory/test_old_environment.py"


class Cell(NamedTuple):
    """One environment: its name, its version of Python, and its packages."""

    name: str
    version: str
    requirements: tuple[str, ...]


# The oldest controller that an operator can have after `git pull`.
OLD_CONTROLLER = Cell("old controller", "3.10", ("ansible-core==2.16.*",))
# As on a node, these get no ansible-core of their own.
NODES = tuple(Cell(f"node, Python {version}", version, ("pytest", "hypothesis")) for version in NODE_PYTHONS)
REQUIRED = (OLD_CONTROLLER, NODES[0], NODES[-1])


def pythons(versions):
    """The Pythons of this machine: {version: path}; this one, those on PATH and those of pyenv, if it is on PATH."""
    found = {".".join(map(str, sys.version_info[:2])): sys.executable}
    folders = os.environ.get("PATH", os.defpath).split(os.pathsep)
    pyenv = shutil.which("pyenv")
    if pyenv:
        root = subprocess.run([pyenv, "root"], check=False, capture_output=True, text=True).stdout.strip()
        folders += [str(path) for path in sorted(Path(root).glob("versions/*/bin"))] if root else []
    for version in versions:
        for candidate in (os.path.join(folder, f"python{version}") for folder in folders):
            # A shim of a version manager may exist without its version; a system's Python may lack what makes
            # environments.
            if version in found or not os.access(candidate, os.X_OK):
                continue
            tried = subprocess.run([candidate, "-c", "import ensurepip, venv"], capture_output=True, check=False)
            if tried.returncode == 0:
                found[version] = candidate
    return found


def provide(cell, base_python):
    """Makes the cell's environment where it is missing or was made for something else; returns its interpreter."""
    folder = CACHE / cell.name.replace(", ", "-").replace(" ", "-").lower()
    stamp, wanted = folder / "ready.json", [base_python, *cell.requirements]
    python = folder / "bin" / "python"
    if not (stamp.exists() and json.loads(stamp.read_text(encoding="utf-8")) == wanted and python.exists()):
        subprocess.run([base_python, "-m", "venv", "--clear", str(folder)], check=True)
        subprocess.run(
            [str(python), "-m", "pip", "install", "--quiet", "--disable-pip-version-check", *cell.requirements],
            check=True,
        )
        stamp.write_text(json.dumps(wanted), encoding="utf-8")
    return str(python)


def environment(folder, **more):
    """The environment of a check: that of this process without settings of Ansible."""
    kept = {key: value for key, value in os.environ.items() if not key.startswith(("ANSIBLE_", "P2P_", "PYTHONPATH"))}
    return {
        **kept,
        "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"),
        "ANSIBLE_HOME": str(folder / "ansible"),
        "ANSIBLE_NOCOLOR": "1",
        **more,
    }


def run(title, command, variables):
    """Runs one check, as root without a way out of this machine; says how long it took and, if it failed, what it said.

    Returns whether it passed.
    """
    begun = time.monotonic()
    done = subprocess.run(
        command,
        cwd=ROOT,
        env=variables,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
        preexec_fn=own_network,
    )
    print(f"  {'passed' if done.returncode == 0 else 'FAILED'}  {title} ({time.monotonic() - begun:.0f} s)", flush=True)
    if done.returncode != 0:
        print(done.stdout + done.stderr, flush=True)
    return done.returncode == 0


def check(cell, python):
    """Run the tests of a cell in its environment, and return whether they passed."""
    folder = Path(python).parents[1]
    pytest = ["-m", "pytest", "--override-ini=cache_dir=.cache/matrix/pytest"]
    if cell == OLD_CONTROLLER:
        variables = environment(folder, P2P_OLD_ENVIRONMENT=str(folder))
        return run("unit tests", [sys.executable, *pytest, OLD_CONTROLLER_TESTS], variables)
    # The tests need the part of ansible-core that Ansible sends along with a module.
    sent = next(folder.glob("lib/python*/site-packages")) / "ansible"
    sent.unlink(missing_ok=True)
    sent.symlink_to(Path(importlib.util.find_spec("ansible").origin).parent)
    return run("unit tests", [python, *pytest, "-m", "node"], environment(folder, P2P_CONTROLLER_PYTHON=sys.executable))


def shortage(results):
    """Return the cells that should have run. The Pythons between the oldest and the newest are optional."""
    not_run = [name for name, result in results.items() if result.startswith("not run")]
    return not_run if len(not_run) == len(results) else [cell.name for cell in REQUIRED if cell.name in not_run]


def main(words):
    """Runs the matrix; returns 1 if a check failed."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("part", nargs="*", help="run only cells whose name has this in it, such as 'Python 3.10'")
    parts = parser.parse_args(words).part
    chosen = [cell for cell in (OLD_CONTROLLER, *NODES) if not parts or any(part in cell.name for part in parts)]
    if not chosen:
        parser.error(f"no cell of the matrix has {' or '.join(parts)} in its name")
    available, results = pythons({cell.version for cell in chosen}), {}
    for cell in chosen:
        if cell.version not in available:
            results[cell.name] = f"not run: python{cell.version} is not on this machine"
            continue
        print(f"{cell.name} ({available[cell.version]})", flush=True)
        results[cell.name] = "passed" if check(cell, provide(cell, available[cell.version])) else "FAILED"
    print("\n" + "\n".join(f"{name:<20} {result}" for name, result in results.items()))
    missed = shortage(results)
    print("".join(f"\nFAILED  {name} must run; install its Python, for example with pyenv" for name in missed))
    return int(bool(missed) or "FAILED" in results.values())


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
