# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out one request to fetch the next revision of a checkout, and describes the outcome."""

from __future__ import annotations

import typing as t

from .._node.changes import Change, with_kinds
from .._starts.shell_parser import ReadFile
from . import environment_update
from .checkout import Checkout
from .installed import ImportPaths
from .layout import MissingPackages, ReleaseError
from .new_environment import Gpus, Recipe

_UNKNOWN_GPUS: Gpus = {"hardware": [["", ""]], "are_needed": False, "are_busy": False}


def run(parameters: t.Mapping[str, t.Any], check_mode: bool) -> dict[str, object]:
    """Return the result of the module `orchestrator_checkout`."""
    checkout = None
    try:
        checkout = Checkout(parameters["path"])
        result = _prepare(checkout, parameters, check_mode)
    except MissingPackages as exc:
        result = {"failed": True, "msg": str(exc), "unmet": exc.unmet, "install": exc.command}
    except (ReleaseError, OSError) as exc:
        result = {"failed": True, "msg": str(exc)}
    has_policy = checkout.fetched_access_policy if checkout else None
    return result if has_policy is None else {**result, "has_access_policy": has_policy}


def _prepare(checkout: Checkout, parameters: t.Mapping[str, t.Any], check_mode: bool) -> dict[str, object]:
    revision, branch, digits = parameters["revision"], parameters["branch"], parameters["id_length"]
    names, folder = parameters["requirements"], checkout.path
    done, lines, result = [], [], {}
    recipes: list[Recipe | None] = []

    def plan_environment(read_file: ReadFile) -> None:
        recipes.append(environment_update.recipe_for(folder, names, read_file, parameters.get("gpus") or _UNKNOWN_GPUS))

    if checkout.position()["revision"] != revision or checkout.differing_files().stale:
        paths = ImportPaths(parameters["import_folders"], parameters["user_base"])
        interpreter = parameters["interpreter"]
        inspect = plan_environment if names and environment_update.is_managed(folder, interpreter) else None
        moves = checkout.fetch(
            revision, parameters["reference"], interpreter, names, check_mode, paths, branch, inspect
        )
        done.append(Change(f"fetched the next revision: {moves}", "routine"))
        lines.append(f"{parameters['path']}: {moves}\n")
    elif branch:
        checkout.check_switch(revision, branch)
    for recipe in filter(None, recipes):
        result["environment"] = environment = environment_update.describe(folder, recipe)
        if not environment["is_built"]:
            notes = [] if check_mode else environment_update.build(checkout, recipe).notes()
            done += [Change(f"built the environment {environment['target']}", "routine"), *notes]
    if digits and checkout.set_id_length(digits, check_mode):
        done.append(Change(f"set core.abbrev to {digits}, as on the leader", "routine"))
        lines.append(f"{parameters['path']}: core.abbrev = {digits}\n")
    if not done:
        return {"changed": False, "done": []}
    return with_kinds({"changed": True, "done": done, "diff": {"prepared": "".join(lines)}, **result})
