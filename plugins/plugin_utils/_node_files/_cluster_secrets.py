# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate, store and rotate the secrets of a cluster with the embedded orchestrator."""

from __future__ import annotations

import json
import secrets
import typing as t

import yaml

from ...module_utils._node import formats, signing
from ...module_utils._node import secrets as masker
from ...module_utils._observation import process
from ...module_utils._observation.schema import Observation
from .._base import _name_matching
from .._base._settings import Rotation
from .._base._task_results import ConfigResult
from .._observation._facts import Observations, has_file
from . import _paths
from ._types import Generation, NodeSettings

NAMES: t.Final = ("cluster_token", "election_password")
# The phases of a rotation: first old and new secrets are accepted, then only new ones. `p2p_rotation` selects one.
BOTH: Rotation = "both"
NEW: Rotation = "new"
FORMAT = 1
FILE_HEADER = (
    "# Secrets of the cluster, made by ringrift.p2p: who has them can speak for each node. Every run reads them here.\n"
)


class Secrets(t.NamedTuple):
    """The content of the secrets file."""

    # The accepted secrets for each name, one per line. Nodes sign with the first one.
    values: dict[str, str]
    # The current phase of a rotation.
    rotation: Rotation | None = None


def generate() -> Secrets:
    """Generate new secrets of 256 random bits each."""
    return Secrets({name: secrets.token_urlsafe(32) for name in NAMES})


def read(text: str) -> Secrets:
    """Parse the secrets file. Raises ValueError, with a message that does not reveal the secrets."""
    try:
        data = yaml.safe_load(text)
    except yaml.YAMLError as exc:
        line = getattr(getattr(exc, "problem_mark", None), "line", 0) + 1
        raise ValueError(f"line {line} is not valid YAML") from None
    data = data if isinstance(data, dict) else {}
    formats.check_version(data, FORMAT)
    values = {name: data[name] for name in NAMES if isinstance(data.get(name), str) and data[name].strip()}
    if len(values) < len(NAMES):
        raise ValueError(f"it must contain {' and '.join(NAMES)}, both as strings")
    for name, value in values.items():
        if _name_matching.EDITOR_ARTIFACTS.search(value):
            raise ValueError(f"{name} contains a curly quote or an invisible character: type it again")
    rotation = data.get("rotation")
    if rotation not in (None, BOTH, NEW):
        raise ValueError(f"the value of `rotation` must be {BOTH} or {NEW}, or be omitted")
    return Secrets({name: "\n".join(signing.tokens(value)) for name, value in values.items()}, rotation)


def as_text(content: Secrets) -> str:
    """Return the text of the secrets file. Values are written as JSON strings, which are valid YAML."""
    lines = {formats.KEY: FORMAT, **content.values, **({"rotation": content.rotation} if content.rotation else {})}
    return FILE_HEADER + "".join(f"{name}: {json.dumps(value)}\n" for name, value in lines.items())


def start_rotation(content: Secrets) -> Secrets:
    """Add new secrets and keep accepting the old ones. A rotation that has already begun is continued."""
    if content.rotation:
        return content
    return Secrets({name: f"{new}\n{content.values[name]}" for name, new in generate().values.items()}, BOTH)


def finish_rotation(content: Secrets) -> Secrets:
    """Drop the old secrets."""
    return Secrets({name: signing.tokens(value)[0] for name, value in content.values.items()}, NEW)


def may_generate(scope: t.Collection[str], members: t.Iterable[str], observations: Observations) -> bool:
    """Return whether new secrets would cut off no node: the run covers all members, and none has secrets yet."""
    paths = (masker.TOKEN_FILE, masker.PASSWORD_FILE)
    has_secrets = any(has_file(observation, path) for observation in observations.values() for path in paths)
    return set(members) <= set(scope) and not has_secrets


def uses_generated(settings: NodeSettings) -> bool:
    """Return whether a node with these settings uses generated secrets."""
    return any(settings.get(name) == value for name, value in settings["made_secrets"].items())


def validate_rotation(nodes: t.Mapping[str, NodeSettings]) -> list[str]:
    """Return why a rotation can't change the secrets of these nodes. `nodes` has the settings of each."""
    others = [name for name, settings in nodes.items() if settings["source"] != "embedded"]
    if others:
        return [
            f"{others[0]} does not run the embedded orchestrator. Other software accepts only one token at a time, so "
            "nodes with the new token and nodes with the old one would reject each other. Nothing was changed; "
            "docs/reference/security.md#the-cluster-token has the steps"
        ]
    preset = [
        name
        for name, settings in nodes.items()
        if any(settings[key] != settings["made_secrets"].get(key) for key in NAMES)
    ]
    if preset:
        return [
            f"the secrets of {preset[0]} are set in variables, which a rotation can't change. Move cluster_token and "
            "election_password to the secrets file (p2p_secrets_file) and remove the variables. Or set each variable "
            "to the new secret on its first line and the old one on its second, run "
            "`ansible-playbook ringrift.p2p.stabilize`, then remove the old secret and run it again"
        ]
    return []


def outdated_nodes(
    members: t.Iterable[str], generations: t.Mapping[str, Generation], observations: Observations
) -> list[str]:
    """Return the members that don't run the desired generation or weren't observed. Their secrets may differ."""
    return [
        name
        for name in members
        if name not in generations or observations[name]["running"]["generation"] != generations[name]["generation"]
    ]


# The embedded orchestrator of the first release sends its token in clear text, and rejects nodes that sign with it.
_STOP_ALL = "stop the orchestrator on all nodes (`systemctl stop ringrift-p2p`), and run this again, which starts them"


def _signs(observation: Observation) -> bool | None:
    """Return whether a node's embedded orchestrator signs with its token. None if it has none or doesn't respond."""
    health, token = observation["health"], observation["token"]["fingerprint"]
    if not (health and token) or observation["orchestrator"]["kind"] != "embedded":
        return None
    return health["signs"]


def blocked_by_first_release(
    connected: t.Container[str], has_quorum: bool, observations: Observations
) -> dict[str, list[str]]:
    """Return why the nodes of a cluster that runs the first release are skipped: nodes that sign can't join it."""
    unsigned = [name for name, observation in observations.items() if _signs(observation) is False]
    if not unsigned or (has_quorum and not any(name in connected for name in unsigned)):
        # If the other nodes have quorum without them, they can be restarted with the current release.
        return {}
    reason = f"the cluster runs release 1.0.0 of the embedded orchestrator, which newer nodes can't join: {_STOP_ALL}"
    return {
        name: [reason]
        for name, observation in observations.items()
        if observation["orchestrator"]["kind"] == "embedded"
    }


def blocked_rollbacks(previews: t.Mapping[str, ConfigResult], observations: Observations) -> dict[str, list[str]]:
    """Return why nodes can't roll back to the first release while others sign their messages.

    `previews` has what a rollback would do on each node.
    """
    if not any(map(_signs, observations.values())):
        return {}
    reason = f"before, it ran release 1.0.0 of the embedded orchestrator, which can't join newer nodes: {_STOP_ALL}"
    return {
        name: [reason]
        for name, preview in previews.items()
        # Only generations of the first release lack this file.
        if preview.get("generation")
        and {"path": _paths.LOCK_GUARD, "action": "removed"} in (preview.get("files") or ())
        if name in observations and observations[name]["token"]["fingerprint"]
    }


def would_lose_token(
    nodes: t.Mapping[str, NodeSettings], connected: t.Iterable[str], observations: Observations
) -> dict[str, list[str]]:
    """Return why nodes are skipped if an earlier run gave them the cluster's token and this run has none.

    `nodes` has the settings of each node. Only a check of all connected nodes can prove that the cluster uses no token.
    """
    if all(name in observations and not observations[name]["token"]["fingerprint"] for name in connected):
        return {}
    reason = "it would lose the cluster's token, which an earlier run gave it: set orchestrator_cluster_token"
    written = {name: observations[name]["written"]["environment"] for name in nodes}
    return {
        name: [reason]
        for name, settings in nodes.items()
        if not settings["cluster_token"] and written[name].get("RINGRIFT_CLUSTER_AUTH_TOKEN_FILE") == _paths.TOKEN
    }


def would_be_cut_off(
    nodes: t.Mapping[str, NodeSettings], connected: t.Container[str], observations: Observations
) -> dict[str, list[str]]:
    """Return why nodes are skipped if their new token would cut them off from the others.

    `nodes` has the settings of each node. If one of them already uses the new token, the others get it too.
    """
    with_other_token = []
    for name, settings in nodes.items():
        fingerprint = observations[name]["token"]["fingerprint"]
        embedded = settings["source"] == observations[name]["orchestrator"]["kind"] == "embedded"
        if name in connected and fingerprint and embedded:
            if fingerprint in [process.fingerprint(token) for token in signing.tokens(settings["cluster_token"] or "")]:
                return {}
            with_other_token.append(name)
    return {
        name: [
            "the cluster runs with a different token than the configured one, which would cut this node off: set "
            "orchestrator_cluster_token to the active token (each node has it in /etc/ringrift/cluster-token), and "
            "change it with `ansible-playbook ringrift.p2p.rotate`"
        ]
        for name in with_other_token
    }
