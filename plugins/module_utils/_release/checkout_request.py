# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out one request to fetch the next revision of a checkout, and describes the outcome."""

from __future__ import annotations

import typing as t

from .._node.changes import Change, with_kinds
from .checkout import Checkout
from .installed import ImportPaths
from .layout import MissingPackages, ReleaseError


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
    done, lines = [], []
    if checkout.position()["revision"] != revision or checkout.differing_files().stale:
        paths = ImportPaths(parameters["import_folders"], parameters["user_base"])
        requirements = parameters["interpreter"], parameters["requirements"]
        moves = checkout.fetch(revision, parameters["reference"], *requirements, check_mode, paths, branch)
        done.append(Change(f"fetched the next revision: {moves}", "routine"))
        lines.append(f"{parameters['path']}: {moves}\n")
    elif branch:
        checkout.check_switch(revision, branch)
    if digits and checkout.set_id_length(digits, check_mode):
        done.append(Change(f"set core.abbrev to {digits}, as on the leader", "routine"))
        lines.append(f"{parameters['path']}: core.abbrev = {digits}\n")
    if not done:
        return {"changed": False, "done": []}
    return with_kinds({"changed": True, "done": done, "diff": {"prepared": "".join(lines)}})
