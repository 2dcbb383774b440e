# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that all orchestrators use the same cluster token, including those that runs don't manage. Pure."""

from __future__ import annotations

import collections
import shlex
import typing as t

from .._base import _providers, _text
from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from .._hosts_file._types import Cluster
from .._observation._facts import DOTENV_FILES, Observations, is_upstream

NO_TOKEN = "none"
# The node requires a token, but its value is not known. A token is never sent to another machine to compare it.
SOME_TOKEN = "required"
STARTUP_FOLDERS = ("/etc", "/var/spool/cron")


def tokens_in_use(observations: Observations, skipped: t.Container[str] = ()) -> dict[str, str]:
    """Return the token of each node that was observed or probed: its fingerprint, NO_TOKEN or SOME_TOKEN."""
    tokens = {
        name: SOME_TOKEN if is_required else NO_TOKEN
        for observation in observations.values()
        for name, is_required in observation["requires_token"].items()
    }
    for name, observation in observations.items():
        token = observation["token"]
        tokens[name] = token["fingerprint"] or (SOME_TOKEN if token["configured"] else NO_TOKEN)
    return {name: token for name, token in tokens.items() if name not in skipped}


def with_likely_values(tokens: t.Mapping[str, str], default: str = SOME_TOKEN) -> dict[str, str]:
    """Replace each SOME_TOKEN with the most frequent fingerprint, or with `default` if none is known."""
    known = collections.Counter(token for token in tokens.values() if token not in (NO_TOKEN, SOME_TOKEN))
    likely = max(sorted(known), key=known.__getitem__, default=default)
    return {name: likely if token == SOME_TOKEN else token for name, token in tokens.items()}


def find(observations: Observations, cluster: Cluster, skipped: t.Container[str], token_given: bool) -> list[Finding]:
    """Return a finding unless all nodes have the same token, or none has one. A run needs the token to repair that."""
    tokens = tokens_in_use(observations, skipped)
    likely = with_likely_values(tokens)
    if len(set(likely.values())) < 2:
        return []
    finding = _findings.make("TOKEN_MISMATCH", None, _evidence(tokens))
    without_token = sorted(name for name, token in tokens.items() if token == NO_TOKEN)
    with_token = sorted(tokens.keys() - without_token)
    unmanaged = [name for name in sorted(tokens) if not _providers.is_managed(cluster["hosts"].get(name))]
    leader = next((name for name in unmanaged if name == cluster["preferred_leader"]), None)
    lacking = [name for name in unmanaged if name in without_token]
    if leader in with_token and without_token:
        finding["headline"] = f"The leader {leader} requires a token, and rejects the nodes that have none."
        finding["remedy"] = (
            f"Set `orchestrator_cluster_token` in a vault file to the token of {leader}, and run without --limit. Or "
            f"remove the token from {leader} and restart its orchestrator."
        )
    elif 2 * len(with_token) < len(tokens) and all(map(is_upstream, observations.values())):
        if not token_given or lacking:
            return [_requiring_removal(finding, [name for name in with_token if name not in unmanaged], observations)]
    elif lacking:
        names = _text.join_names(lacking, 3)
        finding["remedy"] = f"Runs can't configure {names}. Set the other nodes' token there, restart it, then check."
        return [_findings.requiring_operator(finding, _catalogue.DIAGNOSE)]
    return [finding if token_given else {**_findings.without_repair(finding), "missed": True}]


def _requiring_removal(finding: Finding, managed_nodes: t.Sequence[str], observations: Observations) -> Finding:
    """Return the finding for a token that few nodes have. Giving it to one voter after another partitions them."""
    remedy = "Most nodes have no token. Remove it from the startup files of the others, then restart them."
    folders = {observations[name]["orchestrator"]["path"] for name in managed_nodes if name in observations}
    paths = [*STARTUP_FOLDERS, *sorted(f"{folder}/{name}" for folder in folders if folder for name in DOTENV_FILES)]
    # Most of these paths don't exist, which must not fail the command.
    script = f"grep -rls -e RINGRIFT_CLUSTER_AUTH_TOKEN -e --auth-token {shlex.join(paths)} | sort"
    search = _findings.with_node_names(_findings.script_on_node(script), managed_nodes)
    return _findings.requiring_operator({**finding, "remedy": remedy}, search if managed_nodes else _catalogue.DIAGNOSE)


def _evidence(tokens: t.Mapping[str, str]) -> list[str]:
    """List the nodes of each token, the most frequent token first."""
    nodes_by_token: dict[str, list[str]] = {}
    for name, token in sorted(tokens.items()):
        nodes_by_token.setdefault(token, []).append(name)
    ranked = sorted(nodes_by_token.items(), key=lambda pair: (-len(pair[1]), pair[0]))
    return [f"token {token}: {_text.join_names(nodes, 12)}" for token, nodes in ranked]
