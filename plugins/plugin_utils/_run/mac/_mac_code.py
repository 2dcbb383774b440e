# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move the Mac's checkout, which is the operator's working copy, and test its code. Failures raise OSError."""

import os
import shutil
import typing as t

from ....module_utils._node import command, secrets
from ....module_utils._release import checksums, installed
from ....module_utils._release.checkout import Checkout as Repository
from ....module_utils._release.layout import MissingPackages, ReleaseError
from . import _local_mac
from ._local_agents import LAUNCHD_PATH, Agent
from ._local_mac import Checkout, git

IMPORT_TIMEOUT = 180.0
# A script without the guard `if __name__ == "__main__"` would start a server, so only its imports run.
_IMPORT_PROGRAM = """
import ast, os, runpy, sys
path = sys.argv.pop()
sys.path[0], sys.argv[0] = os.path.dirname(path), path
with open(path, "rb") as file:
    tree = ast.parse(file.read(), path)
if any(isinstance(node, ast.If) and "__main__" in ast.dump(node.test) for node in tree.body):
    runpy.run_path(path, run_name="import_check")
else:
    sys.path.append(os.path.dirname(sys.path[0]))
    tree.body = [node for node in tree.body if isinstance(node, (ast.Import, ast.ImportFrom))]
    exec(compile(tree, path, "exec"), {})
os._exit(0)
"""


def fetched(folder: str, commit: str, revision: str) -> Checkout:
    """Return the checkout, after fetching `commit` if it lacks that."""
    checkout = _local_mac.read_checkout(folder, commit, revision)
    # A preview has downloaded the commit without moving the remote's branches, which show that it is pushed.
    if checkout.position != "unknown" and not (checkout.position == "behind" and _is_unlisted(folder, commit)):
        return checkout
    git(folder, "fetch", "--quiet")
    checkout = _local_mac.read_checkout(folder, commit, revision)
    if checkout.position == "unknown":
        raise OSError(f"the remote of {folder} does not have the commit {commit[:7]}")
    return checkout


def _is_unlisted(folder: str, commit: str) -> bool:
    return bool(git(folder, "rev-list", "--max-count=1", commit, "--not", "--remotes"))


def download(folder: str, commit: str) -> None:
    """Get the objects of a commit that the checkout lacks. No branch moves, not even one of the remote."""
    if _local_mac.read_checkout(folder, commit, _local_mac.DEFAULT_BRANCH).position == "unknown":
        git(folder, "fetch", "--quiet", "--dry-run")


def missing_packages(agent: Agent, commit: str, requirements: t.Sequence[str], running: str) -> MissingPackages | None:
    """Return which packages a downloaded commit needs beyond the `running` one, and the agent's interpreter lacks."""
    if agent.program is None:
        return None
    search_path = os.pathsep.join([agent.environment.get("PATH", ""), LAUNCHD_PATH])
    program = os.path.join(agent.folder, agent.program[0]) if "/" in agent.program[0] else agent.program[0]
    paths = installed.import_paths(agent.environment, agent.words, agent.folder, os.path.expanduser("~"))
    try:
        interpreter = shutil.which(program, path=search_path) or program
        Repository(agent.service_folder).check_packages(commit, interpreter, requirements, paths, {}, running)
    except MissingPackages as exc:
        return exc
    except ReleaseError as exc:
        raise OSError(str(exc)) from exc
    return None


def move_back(folder: str, commit: str) -> None:
    """Move the branch to an earlier commit. Git refuses if that would lose an edit."""
    _move(folder, commit, "reset", "--keep")


def fast_forward(folder: str, commit: str) -> None:
    """Move the branch to `commit`. Git refuses if that would overwrite a file, even an ignored one."""
    _move(folder, commit, "merge", "--ff-only", "--no-overwrite-ignore", "--no-autostash")


def _move(folder: str, commit: str, *arguments: str) -> None:
    try:
        with checksums.kept(Repository(folder), commit):
            git(folder, *arguments, "--quiet", commit)
    except ReleaseError as exc:
        raise OSError(str(exc)) from exc


def undo_move(before: Checkout, commit: str) -> None:
    """Move the branch to where it was, unless the operator has committed or switched since. His edits are kept."""
    now = _local_mac.read_checkout(before.folder, commit, before.requested_branch)
    if (now.head, now.branch) != (commit, before.branch):
        raise OSError(f"{before.folder} has changed since, so it was not moved back to {before.head[:7]}")
    move_back(before.folder, before.head)


def check_imports(agent: Agent) -> None:
    """Import the orchestrator with the agent's interpreter and variables, without starting it."""
    if agent.program is None:
        raise OSError(f"{agent.service.path} does not name the interpreter, so the code can't be tested")
    interpreter, script = agent.program
    environment = {"PATH": LAUNCHD_PATH, "HOME": os.path.expanduser("~"), **agent.environment}
    result = command.run([interpreter, "-B", "-c", _IMPORT_PROGRAM, script], IMPORT_TIMEOUT, agent.folder, environment)
    if result.status:
        error = last_error(agent, result.errors or result.output) or f"it exited with {result.status}"
        raise OSError(f"its code does not import with {interpreter}: {error}")


def last_error(agent: Agent, output: str) -> str:
    """Return the exception at the end of a program's output with its place, or else the last line. Masks secrets."""
    _before, found, traceback = output.rpartition('  File "')
    lines = (traceback if found else output).strip().splitlines()
    exception = next((line for line in lines[1:] if not line.startswith(" ")), None) if found else None
    text = f'{exception} ("{lines[0]})' if exception else "".join(lines[-1:])
    masked: str = secrets.scrub(secrets.mask_text(text), secrets.find_secret_values(agent.environment, agent.words))
    return masked[:400]
