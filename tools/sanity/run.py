# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs ansible-test sanity on a copy of the work tree, in the folder layout that it asks for. Arguments are handed on.

With --quick, it runs the form that fits into `make test`.

ansible-test makes virtual environments of its own and puts pip into them with a script that it downloads from a site of
its makers. Where that script is not in its cache, Python's own ensurepip does the same, and the site is not needed.
antsibull-nox can't take the place of this: it always runs ansible-test in images that it pulls.
"""

import glob
import os
import re
import shutil
import socket
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COPY = ROOT / ".cache" / "ansible_collections" / "ringrift" / "p2p"
PIP_SCRIPT = '''"""Puts pip into a virtual environment from Python's own wheels, then what is asked for."""
import hashlib
import os
import shutil
import subprocess
import sys
import sysconfig

words = [word for word in sys.argv[1:] if word not in ("--no-setuptools", "--no-wheel")]
packages = sysconfig.get_path("purelib")
# Each test has its own environment. Copying the first one's packages is much faster than installing them again.
digest = hashlib.sha256(repr((sys.version, words)).encode()).hexdigest()[:12]
installed = os.path.expanduser(f"~/.ansible/test/cache/pip-{digest}")
if os.path.isdir(installed):
    shutil.copytree(installed, packages, dirs_exist_ok=True)
else:
    # ensurepip switches the configuration of pip off, for the process that it runs in.
    subprocess.check_call([sys.executable, "-m", "ensurepip"])
    subprocess.check_call([sys.executable, "-m", "pip", "install", *words])
    os.rename(shutil.copytree(packages, f"{installed}.{os.getpid()}"), installed)
'''

ONE_PYTHON = ("--python", f"{sys.version_info.major}.{sys.version_info.minor}")
# These tests take nearly all of the CPU time of a full run, in proportion to the number of files.
SLOW_TESTS = ("import", "pep8", "pylint")
RECENT_FILES = 20
# The test pylint installs one of its packages from there, and not from PyPI.
PYLINT_HOST = "github.com"
# With these Pythons, ansible-test only checks the nodes' code. It would check the controller's with 3.13 and 3.14 too.
NODE_PYTHONS = ("3.10", "3.11", "3.12")


def pylint_obstacle():
    """Return why the test pylint can't be installed, or None. The workflow always runs it."""
    if os.environ.get("GITHUB_ACTIONS"):
        return None
    try:
        socket.create_connection((PYLINT_HOST, 443), 5).close()
    except OSError as exc:
        return f"it installs a package from {PYLINT_HOST}, which can't be reached: {exc}"
    return None


def recent_python_files(root, count):
    """Return all Python files with uncommitted changes, then the most recently committed ones, up to `count` in all."""

    def listed(*words):
        output = subprocess.check_output(["git", *words, "--", "*.py"], cwd=root, text=True)
        return [name for name in output.split("\0") if name and (root / name).is_file()]

    uncommitted = listed("diff", "-z", "--name-only", "HEAD") + listed(
        "ls-files", "-z", "--others", "--exclude-standard"
    )
    committed = listed("log", "-z", "--name-only", "--no-renames", "--format=")
    return list(dict.fromkeys(uncommitted + committed))[: max(count, len(uncommitted))]


def full_runs():
    """Return the arguments of the full runs: all tests with this Python, and the nodes' code with the older ones."""
    older = [version for version in NODE_PYTHONS if shutil.which(f"python{version}", path=search_path())]
    return [list(ONE_PYTHON), *(["--python", version, "--test=compile", "--test=import"] for version in older)]


def quick_runs(recent_files):
    """Return the arguments of the quick runs: the slow tests on the recent files, and the others on all files.

    ansible-doc is left to `make lint`, where antsibull-docs loads the same documentation.
    """
    return [
        [*ONE_PYTHON, *(f"--skip-test={name}" for name in (*SLOW_TESTS, "ansible-doc"))],
        [*ONE_PYTHON, *(f"--test={name}" for name in SLOW_TESTS), *recent_files],
    ]


def copy_work_tree():
    """Brings the copy up to date with the files that git knows or would add; returns how many there are."""
    listed = subprocess.run(
        ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
        cwd=ROOT,
        check=True,
        capture_output=True,
        text=True,
    )
    wanted = {
        name
        for name in listed.stdout.split("\0")
        if name and (ROOT / name).is_file() and not name.startswith("playbooks/collections/")
    }
    # ansible-test asks git for the files; within this checkout, where the copy is ignored, it would be told of none.
    COPY.mkdir(parents=True, exist_ok=True)
    if not (COPY / ".git").exists():
        subprocess.run(["git", "init", "--quiet"], cwd=COPY, check=True)
    for folder, names, members in os.walk(COPY):
        names[:] = [name for name in names if name != ".git"]
        for member in members:
            path = Path(folder, member)
            name = path.relative_to(COPY).as_posix()
            if name not in wanted and not name.startswith("tests/output/"):
                path.unlink()
    for name in sorted(wanted):
        source, target = ROOT / name, COPY / name
        target.parent.mkdir(parents=True, exist_ok=True)
        if not target.exists() or target.read_bytes() != source.read_bytes():
            shutil.copyfile(source, target)
        shutil.copymode(source, target)
    return len(wanted)


def provide_pip():
    """Puts the substitute into ansible-test's cache for each version of pip that it may ask for and has not."""
    import ansible_test

    source = Path(next(iter(ansible_test.__path__)), "_internal", "python_requirements.py").read_text(encoding="utf-8")
    for version in re.findall(r"\bpip='([0-9.]+)'", source):
        path = Path("~/.ansible/test/cache", f"get_pip_{version.replace('.', '_')}.py").expanduser()
        if not path.exists():
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(PIP_SCRIPT, encoding="utf-8")


def search_path():
    """PATH with the Pythons of pyenv, where there is one: modules are checked on every version found."""
    pyenv = os.environ.get("PYENV_ROOT", os.path.expanduser("~/.pyenv"))
    return os.pathsep.join(
        [
            os.path.dirname(sys.executable),
            # A shim of pyenv in PATH may exist without its version.
            *sorted(glob.glob(f"{pyenv}/versions/*/bin")),
            os.environ.get("PATH", os.defpath),
        ]
    )


def main(words):
    """Runs ansible-test and gives its exit code."""
    print(f"ansible-test sanity on {copy_work_tree()} files", flush=True)
    provide_pip()
    command = [
        os.path.join(os.path.dirname(sys.executable), "ansible-test"),
        "sanity",
        *(["--color", "no"] if not sys.stdout.isatty() else []),
    ]
    environment = {**os.environ, "PATH": search_path()}
    runs = [words] if words else full_runs()
    if words == ["--quick"]:
        runs = quick_runs(recent_python_files(ROOT, RECENT_FILES))
    obstacle = pylint_obstacle()
    if obstacle:
        print(f"NOT RUN: the sanity test pylint, because {obstacle}", flush=True)
        command.append("--skip-test=pylint")
    return max(subprocess.run([*command, *run], cwd=COPY, env=environment, check=False).returncode for run in runs)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
