# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide to which revision the nodes' git checkouts are updated. Pure."""

import typing as t

from ...module_utils._observation.schema import Observation, RemoteRevision
from .._base._task_results import ObserveResult, observation_of
from .._observation import _facts
from ._types import CodeUpdate, NodeSettings


def agreed_revisions(observed: t.Mapping[str, ObserveResult]) -> dict[str, RemoteRevision]:
    """Resolve each requested branch, tag or commit, using the first node that could query its remote.

    The result applies to the whole run, so that all nodes get the same code even if a branch moves in the meantime.
    `observed` has the result of the first check of each node.
    """
    revisions: dict[str, RemoteRevision] = {}
    for result in observed.values():
        observation = observation_of(result)
        remote = observation["offered"] if observation else None
        if remote and _is_safe(remote):
            revisions.setdefault(remote["name"], remote)
    return revisions


def _is_safe(remote: RemoteRevision) -> bool:
    """Return whether one node's response may become arguments of git on the others."""
    references = (None, f"refs/heads/{remote['name']}", f"refs/tags/{remote['name']}")
    return _facts.is_commit(remote["revision"]) and remote["reference"] in references


def code_update(
    settings: NodeSettings, observation: Observation, revisions: t.Mapping[str, RemoteRevision]
) -> CodeUpdate | None:
    """Return the update of a node's checkout, or None if it gets releases instead.

    `revisions` comes from `agreed_revisions`.
    """
    if settings["source"] != "present":
        return None
    software, desired = observation["orchestrator"], revisions.get(settings["revision"])
    revision, reference = (desired["revision"], desired["reference"]) if desired else (None, None)
    refusal = observation["offered"]["error"] if observation["offered"] else None
    if revision and not reference and software["revision"]:
        # Another node has resolved a short commit ID, so this one need not.
        refusal = None
    if software["release"] and software["folder"] != software["path"]:
        advice = "`ansible-playbook ringrift.p2p.rollback` returns to the checkout"
        refusal = f"it runs the release {software['release']}, not its checkout; {advice}"
    due = revision != software["revision"] or bool(software["stale_files"])
    # If no node could resolve the revision, nothing shows that this one is up to date.
    unresolved = revision is None and software["kind"] == "field"
    return {
        "revision": revision,
        "reference": reference,
        "branch": reference[11:] if reference and reference.startswith("refs/heads/") else None,
        "due": bool(due and revision and not refusal),
        "refusal": refusal if due or unresolved else None,
    }
