# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives a commit the packages that it needs, in an environment beside the one that a run has built before."""

from __future__ import annotations

import concurrent.futures
import multiprocessing
import os
import pathlib
import pwd
import typing as t

from .._node.files import Files
from .._node.privileges import Actor
from .._starts.shell_parser import ReadFile
from . import environment_link, installed, new_environment, pythons
from .layout import BASE_PYTHON, ENVIRONMENT, MACHINE_PYTORCH, ORIGINAL, STORE, ReleaseError
from .new_environment import Environment, Gpus, Recipe
from .repository import Repository


class NextEnvironment(t.TypedDict):
    """The environment to which `venv` has to link once the checkout moves."""

    target: str
    is_built: bool
    # The current one is from a release before 4.0.0, so its processes would see the new packages.
    sets_aside: bool
    # The current one's interpreter does not suit the commit.
    changes_python: bool


def is_managed(folder: str, interpreter: str) -> bool:
    """Return whether an orchestrator runs in an environment that a run has built."""
    parent, _bin, name = os.path.normpath(interpreter).rpartition(f"/{ENVIRONMENT}/bin/")
    is_link = bool(parent) and "/" not in name and os.path.realpath(parent) == os.path.realpath(folder)
    return is_link and environment_link.current_target(folder) is not None


def recipe_for(folder: str, names: t.Sequence[str], read_file: ReadFile, gpus: Gpus) -> Recipe | None:
    """Return the recipe for the commit that `read_file` reads, or None if the current environment suits it.

    While the Python suits, it stays with the machine's PyTorch, because the GPU may be too busy for another test.
    """
    node, current = Files(), f"{folder}/{ENVIRONMENT}"
    packages = new_environment.read_packages(names, read_file, folder)
    required = pythons.requirement(read_file(pythons.PROJECT_FILE))
    base = installed.describe_python(node, (node.text(f"{current}/{BASE_PYTHON}") or "").strip())
    links = node.glob(f"{current}/lib/python*/site-packages/{MACHINE_PYTORCH}")
    torch_folder = (node.text(links[0]) or "").strip() if links else None
    candidates: list[pythons.MachinePython] = [{**base, "torch_folder": torch_folder}] if base else []
    is_fitting = pythons.choose(candidates, required, is_named=True) is not None
    if is_fitting and new_environment.has_packages(current, packages, bool(torch_folder)):
        return None
    return Recipe(packages, required, candidates if is_fitting else installed.machine_pythons(node), is_fitting, gpus)


def describe(folder: str, recipe: Recipe) -> NextEnvironment:
    """Return the environment of a recipe. Raises ReleaseError if a process keeps `venv` from being switched."""
    sets_aside = environment_link.current_target(folder) == ORIGINAL
    if sets_aside and (pids := environment_link.other_users(folder)):
        raise ReleaseError(
            f"the process with PID {pids[0]} uses {folder}/{ENVIRONMENT}, whose packages this commit changes. Stop it "
            "or wait for it, then repeat the run"
        )
    path = new_environment.path_of(pathlib.Path(folder, STORE), recipe)
    return {
        "target": f"{STORE}/{path.name}",
        "is_built": new_environment.is_finished(path),
        "sets_aside": sets_aside,
        "changes_python": not recipe.is_python_named,
    }


def build(repository: Repository, recipe: Recipe) -> Environment:
    """Build the environment as the owner of the checkout. Raises ReleaseError and OSError."""
    if os.geteuid() or not repository.actor.uid:
        return _build(repository.path, recipe)
    context = multiprocessing.get_context("fork")
    with concurrent.futures.ProcessPoolExecutor(1, context, _become, (repository.actor,)) as process:
        return process.submit(_build, repository.path, recipe).result()


def _become(actor: Actor) -> None:
    user = pwd.getpwuid(actor.uid)
    # One of the user's groups may own the GPU's devices.
    os.initgroups(user.pw_name, actor.gid)
    os.setresgid(actor.gid, actor.gid, actor.gid)
    os.setresuid(actor.uid, actor.uid, actor.uid)
    os.environ.update(HOME=user.pw_dir, USER=user.pw_name, LOGNAME=user.pw_name)


def _build(folder: str, recipe: Recipe) -> Environment:
    try:
        environment = new_environment.build(pathlib.Path(folder, STORE), recipe)
        new_environment.hide_link(Repository(folder))
    except (ReleaseError, OSError) as exc:
        raise ReleaseError(
            f"the environment for the new commit can't be built: {exc}. The current code and packages stay in use"
        ) from None
    return environment
