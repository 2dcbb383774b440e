# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide to which revision and branch the nodes' git checkouts are updated. Pure."""

import typing as t

from ...module_utils._observation.schema import Observation, RemoteRevision
from ...module_utils._release.switch import BRANCH_PREFIX
from ...module_utils._ringrift.launch import VERSION_VARIABLE
from .._base._task_results import ObserveResult, UpdatePreview, observation_of
from .._facts import _facts, _version_text
from .._facts._version_text import VersionText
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


def requested_branch(remote: RemoteRevision) -> str | None:
    """Return the branch that the operator has requested, or None for a tag or a commit."""
    reference = remote["reference"] or ""
    return reference.removeprefix(BRANCH_PREFIX) if reference.startswith(BRANCH_PREFIX) else None


def alignment(observation: Observation, leaders: VersionText | None) -> CodeUpdate | None:
    """Return the repair of a node that has the leader's commit, but would get no work with its own version text."""
    revision = observation["orchestrator"]["revision"]
    if not (leaders and leaders.names(revision)) or _has_stale_files(observation):
        return None
    if not _lacks_text(observation, leaders):
        return None
    return CodeUpdate(
        revision=revision,
        reference=None,
        branch=leaders.branch,
        due=True,
        refusal=None,
        version=str(leaders),
        id_length=len(leaders.short_id),
        is_repair=True,
    )


def _has_stale_files(observation: Observation) -> bool:
    return bool(observation["orchestrator"]["stale_files"])


def _lacks_text(observation: Observation, desired: VersionText) -> bool:
    """Return whether git gives a node another text, or has given its process one. No run changes any other source."""
    texts = {observation["orchestrator"]["version"], _version_text.of_process(observation)}
    is_from_git = observation["orchestrator"]["version"] and not observation["running"]["environment"].get(
        VERSION_VARIABLE
    )
    return bool(is_from_git) and any(_version_text.parse(text) not in (None, desired) for text in texts)


def code_update(
    settings: NodeSettings,
    observation: Observation,
    revisions: t.Mapping[str, RemoteRevision],
    preview: UpdatePreview | None = None,
    leaders: VersionText | None = None,
) -> CodeUpdate:
    """Return the update of a node's checkout.

    `revisions` comes from `agreed_revisions`. `leaders` is the leader's version text, if the workers need that.
    """
    software, desired = observation["orchestrator"], revisions.get(settings["revision"])
    revision, reference = (desired["revision"], desired["reference"]) if desired else (None, None)
    refusal = observation["offered"]["error"] if observation["offered"] else None
    if revision and not reference and software["revision"]:
        # Another node has resolved a short commit ID, so this one need not.
        refusal = None
    if preview and preview["revision"] == revision:
        refusal = refusal or preview["error"] or None
    branch = requested_branch(desired) if desired else None
    text = leaders.after_update(revision, branch) if leaders and revision else None
    lacks_text = text is not None and _lacks_text(observation, text)
    due = revision != software["revision"] or _has_stale_files(observation) or lacks_text
    # If no node could resolve the revision, nothing shows that this one is up to date.
    unresolved = revision is None and software["kind"] == "field"
    return {
        "revision": revision,
        "reference": reference,
        "branch": text.branch if text else branch,
        "due": bool(due and revision and not refusal),
        "refusal": refusal if due or unresolved else None,
        "version": str(text) if lacks_text else None,
        "id_length": len(text.short_id) if text else None,
        "is_repair": False,
        "sets_environment_aside": bool(preview and "environment" in preview and preview["environment"]["sets_aside"]),
    }
