# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""To which revision the nodes' own checkouts go. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._observation.shapes import Observation, Offered
from .._base._results import ObserveResult, observation_of
from ._shapes import CodeUpdate, NodeSettings


def agreed_revisions(observed: t.Mapping[str, ObserveResult]) -> dict[str, Offered]:
    """`{branch, tag or commit: its revision}`, by the first node that could ask its remote.

    There is one answer for the whole run, so that all nodes get the same code even if a branch moves meanwhile.
    `observed`: what the first observation of each node registered.
    """
    found: dict[str, Offered] = {}
    for item in observed.values():
        observation = observation_of(item)
        offered = observation["offered"] if observation else None
        if offered and offered["revision"]:
            found.setdefault(offered["name"], offered)
    return found


def code_update(
    settings: NodeSettings, observation: Observation, revisions: t.Mapping[str, Offered]
) -> CodeUpdate | None:
    """Where a node's checkout should go, or None without an update. `revisions`: as `agreed_revisions` returns them."""
    if settings["source"] != "present" or not settings["update"]:
        return None
    software, wanted = observation["orchestrator"], revisions.get(settings["revision"])
    revision, reference = (wanted["revision"], wanted["reference"]) if wanted else (None, None)
    refusal = observation["offered"]["error"] if observation["offered"] else None
    if software["release"] and software["folder"] != software["path"]:
        back = "`ansible-playbook ringrift.p2p.rollback` goes back"
        refusal = f"it runs the release {software['release']}, not its checkout; {back}"
    due = revision != software["revision"]
    # If no node could resolve the revision, nothing shows that this one is up to date.
    unresolved = revision is None and software["kind"] == "field"
    return {
        "revision": revision,
        "reference": reference,
        "branch": reference[11:] if reference and reference.startswith("refs/heads/") else None,
        "due": bool(due and revision and not refusal),
        "refusal": refusal if due or unresolved else None,
    }
