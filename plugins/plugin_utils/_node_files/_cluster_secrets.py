# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The secrets that a run generates for an embedded cluster, and their rotation."""

from __future__ import annotations

import json
import secrets
import typing as t

import yaml

from ...module_utils._node import formats, signing
from ...module_utils._node import secrets as masker
from ...module_utils._observation import process
from ...module_utils._observation.shapes import Observation
from .._base import _names
from .._base._results import ConfigResult
from .._base._settings import Rotation
from .._observation._facts import Observations, has_file
from . import _paths
from ._shapes import Generation, NodeSettings

NAMES: t.Final = ("cluster_token", "election_password")
# The phases of a rotation: old and new secrets are accepted, then only new ones. `p2p_rotation` asks for one of them.
BOTH: Rotation = "both"
NEW: Rotation = "new"
FORMAT = 1
HEAD = (
    "# Secrets of the cluster, made by ringrift.p2p: who has them can speak for each node. Every run reads them here.\n"
)


class Secrets(t.NamedTuple):
    """The content of the file."""

    # {name: the accepted secrets, one in each line}. The first one is used.
    values: dict[str, str]
    # The present phase of a rotation.
    rotation: Rotation | None = None


def generate() -> Secrets:
    """New secrets of 256 random bits each."""
    return Secrets({name: secrets.token_urlsafe(32) for name in NAMES})


def read(text: str) -> Secrets:
    """The secrets in a file. Raises ValueError, with a message that does not show them."""
    try:
        found = yaml.safe_load(text)
    except yaml.YAMLError as exc:
        line = getattr(getattr(exc, "problem_mark", None), "line", 0) + 1
        raise ValueError(f"line {line} is not valid YAML") from None
    found = found if isinstance(found, dict) else {}
    formats.number(found, FORMAT)
    values = {name: found[name] for name in NAMES if isinstance(found.get(name), str) and found[name].strip()}
    if len(values) < len(NAMES):
        raise ValueError(f"it has to hold {' and '.join(NAMES)}, each a text")
    for name, value in values.items():
        if _names.FROM_EDITORS.search(value):
            raise ValueError(f"{name} has a curly quote or a character that can't be seen: type it again")
    rotation = found.get("rotation")
    if rotation not in (None, BOTH, NEW):
        raise ValueError(f"its rotation has to be {BOTH} or {NEW}, or to be left out")
    return Secrets({name: "\n".join(signing.tokens(value)) for name, value in values.items()}, rotation)


def as_text(content: Secrets) -> str:
    """The text of the file. JSON strings are valid YAML."""
    lines = {formats.KEY: FORMAT, **content.values, **({"rotation": content.rotation} if content.rotation else {})}
    return HEAD + "".join(f"{name}: {json.dumps(value)}\n" for name, value in lines.items())


def start_rotation(content: Secrets) -> Secrets:
    """New secrets, with the old ones still accepted. If a rotation has begun already, it continues."""
    if content.rotation:
        return content
    return Secrets({name: f"{new}\n{content.values[name]}" for name, new in generate().values.items()}, BOTH)


def finish_rotation(content: Secrets) -> Secrets:
    """Only the new secrets."""
    return Secrets({name: signing.tokens(value)[0] for name, value in content.values.items()}, NEW)


def may_generate(scope: t.Collection[str], members: t.Iterable[str], observations: Observations) -> bool:
    """Whether new secrets cut off no node, because the run is for all members, and none of them has any secrets yet."""
    paths = (masker.TOKEN_FILE, masker.PASSWORD_FILE)
    has_secrets = any(has_file(observation, path) for observation in observations.values() for path in paths)
    return set(members) <= set(scope) and not has_secrets


def uses_generated(settings: NodeSettings) -> bool:
    """Whether a node with these settings uses generated secrets."""
    return any(settings.get(name) == value for name, value in settings["made_secrets"].items())


def rotation_faults(nodes: t.Mapping[str, NodeSettings]) -> list[str]:
    """Why a rotation can't change the secrets of these nodes. `nodes`: their settings."""
    others = [name for name, settings in nodes.items() if settings["source"] != "embedded"]
    if others:
        return [
            f"{others[0]} does not run the embedded orchestrator: other software knows one token at a time, so that "
            "nodes with the new one and nodes with the old one would refuse each other. Nothing was changed; "
            "docs/orchestrator.md says what can be done"
        ]
    given = [
        name
        for name, settings in nodes.items()
        if any(settings[key] != settings["made_secrets"].get(key) for key in NAMES)
    ]
    if given:
        return [
            f"the secrets of {given[0]} are given by variables, which a rotation can't change. Put cluster_token and "
            "election_password into the file of the secrets (p2p_secrets_file) and take the variables out; or give "
            "each with the new one on its first line and the old one on its second, run "
            "`ansible-playbook ringrift.p2p.stabilize`, then give the new one alone, and run it again"
        ]
    return []


def outdated_nodes(
    members: t.Iterable[str], generations: t.Mapping[str, Generation], observations: Observations
) -> list[str]:
    """The members that don't run with the wanted generation, or could not be observed. They may have other secrets."""
    return [
        name
        for name in members
        if name not in generations or observations[name]["running"]["generation"] != generations[name]["generation"]
    ]


# The embedded orchestrator of the first release sends its token in clear, and shuts out nodes that sign with it.
_STOP_ALL = "stop the orchestrator on all nodes (`systemctl stop ringrift-p2p`), and run this again, which starts them"


def _signs(observation: Observation) -> bool | None:
    """Whether the embedded orchestrator that runs on a node signs with its token. None if it has none, or is silent."""
    health, token = observation["health"], observation["token"]["fingerprint"]
    if not (health and token) or observation["orchestrator"]["kind"] != "embedded":
        return None
    return health["signs"]


def held_by_first_release(
    connected: t.Container[str], serving: bool, observations: Observations
) -> dict[str, list[str]]:
    """Why the nodes of a cluster of the first release are left as they are: nodes that sign can't join it.

    `connected`: the nodes that take part. `serving`: whether there is a majority of the voters.
    """
    unsigned = [name for name, observation in observations.items() if _signs(observation) is False]
    if not unsigned or (serving and not any(name in connected for name in unsigned)):
        # Where the others have a majority without them, they restart with today's release.
        return {}
    why = f"the cluster runs release 1.0.0 of the embedded orchestrator, which newer nodes can't join: {_STOP_ALL}"
    return {name: [why] for name, item in observations.items() if item["orchestrator"]["kind"] == "embedded"}


def back_to_first_release(previews: t.Mapping[str, ConfigResult], observations: Observations) -> dict[str, list[str]]:
    """Why nodes don't go back to the first release while others sign. `previews`: what a rollback does on each."""
    if not any(map(_signs, observations.values())):
        return {}
    why = f"before, it ran release 1.0.0 of the embedded orchestrator, which can't join newer nodes: {_STOP_ALL}"
    return {
        name: [why]
        for name, preview in previews.items()
        # Of several generations, the first release wrote those without this file.
        if preview.get("generation") and {"path": _paths.GUARD, "action": "removed"} in (preview.get("files") or ())
        if name in observations and observations[name]["token"]["fingerprint"]
    }


def would_lose_token(
    nodes: t.Mapping[str, NodeSettings], connected: t.Iterable[str], observations: Observations
) -> dict[str, list[str]]:
    """Why nodes are left as they are: an earlier run gave them the cluster's token, and this run has none.

    `nodes`: their settings. Only a look at all connected nodes can prove that the cluster uses no token.
    """
    if all(name in observations and not observations[name]["token"]["fingerprint"] for name in connected):
        return {}
    why = "it would lose the cluster's token, which an earlier run gave it: set orchestrator_cluster_token"
    written = {name: observations[name]["written"]["environment"] for name in nodes}
    return {
        name: [why]
        for name, settings in nodes.items()
        if not settings["cluster_token"] and written[name].get("RINGRIFT_CLUSTER_AUTH_TOKEN_FILE") == _paths.TOKEN
    }


def would_cut_off(
    nodes: t.Mapping[str, NodeSettings], connected: t.Container[str], observations: Observations
) -> dict[str, list[str]]:
    """Why nodes are left as they are, because their new token would cut them off from the others.

    `nodes`: their settings. If one of the nodes already uses the new token, the others get it, too.
    """
    with_other_token = []
    for name, settings in nodes.items():
        running = observations[name]["token"]["fingerprint"]
        embedded = settings["source"] == observations[name]["orchestrator"]["kind"] == "embedded"
        if name in connected and running and embedded:
            if running in [process.fingerprint(token) for token in signing.tokens(settings["cluster_token"] or "")]:
                return {}
            with_other_token.append(name)
    return {
        name: [
            "the cluster runs with another token than the one given, and a node that gets this one would be cut off: "
            "give the one in use as orchestrator_cluster_token (each node has it in /etc/ringrift/cluster-token), and "
            "change it with `ansible-playbook ringrift.p2p.rotate`"
        ]
        for name in with_other_token
    }
