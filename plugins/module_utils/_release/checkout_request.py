# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out one request to fetch the next revision of a checkout, and describes the outcome."""

from __future__ import annotations

import typing as t

from .._node.changes import Change, with_kinds
from .checkout import Checkout
from .installed import ImportPaths
from .layout import ReleaseError


def run(parameters: t.Mapping[str, t.Any], check_mode: bool) -> dict[str, object]:
    """Return the result of the module `orchestrator_checkout`."""
    try:
        checkout = Checkout(parameters["path"])
        if checkout.position()["revision"] == parameters["revision"] and not checkout.differing_files().stale:
            return {"changed": False, "done": []}
        moves = checkout.fetch(
            parameters["revision"],
            parameters["reference"],
            parameters["interpreter"],
            parameters["requirements"],
            check_mode,
            ImportPaths(parameters["import_folders"], parameters["user_base"]),
        )
    except (ReleaseError, OSError) as exc:
        return {"failed": True, "msg": str(exc)}
    diff = {"prepared": f"{parameters['path']}: {moves}\n"}
    fetched = Change(f"fetched the next revision: {moves}", "routine")
    return with_kinds({"changed": True, "done": [fetched], "diff": diff})
