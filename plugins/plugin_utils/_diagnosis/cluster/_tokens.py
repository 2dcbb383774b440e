# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that all orchestrators use the same cluster token, including those that runs don't manage. Pure."""

import shlex
import typing as t

from ....module_utils._ringrift.launch import TOKEN_VARIABLE
from ....module_utils._ringrift.layout import DOTENV_FILES
from ..._base import _text
from ..._base._command import Command
from ..._facts._facts import Observations, has_code
from ..._facts._tokens import NO_TOKEN, SOME_TOKEN, tokens_in_use, with_likely_values
from ..._findings import _findings
from ..._findings._findings import Finding
from .._view import ClusterView

STARTUP_FOLDERS = ("/etc", "/var/spool/cron")


def find(view: ClusterView) -> list[Finding]:
    """Report that the nodes have different tokens, or that only some have one. A run needs the token to repair that."""
    tokens = tokens_in_use(view.active, view.not_expected)
    if len(set(with_likely_values(tokens).values())) < 2:
        return [
            _suspect_token(name) for name in sorted(tokens) if tokens[name] == SOME_TOKEN and _is_isolated(name, view)
        ]
    evidence, leader = _evidence(tokens), view.cluster["preferred_leader"]
    with_token = sorted(name for name, token in tokens.items() if token != NO_TOKEN)
    lacking = [name for name in sorted(tokens) if name not in with_token and not view.is_managed(name)]
    finding = _findings.make("TOKEN_MISMATCH.differs", None, evidence)
    if leader in with_token and not view.is_managed(leader) and len(with_token) < len(tokens):
        finding = _findings.make("TOKEN_MISMATCH.leader_requires", None, evidence, {"leader": str(leader)})
    elif 2 * len(with_token) < len(tokens) and all(map(has_code, view.active.values())):
        # Giving the token to one voter after another would partition them.
        if lacking or not view.context.token_given:
            search = _search_command(list(filter(view.is_managed, with_token)), view.active)
            return [_findings.make("TOKEN_MISMATCH.on_few_nodes", None, evidence, first=search)]
    elif lacking:
        names = {"nodes": _text.join_names(lacking, 3)}
        return [_findings.make("TOKEN_MISMATCH.unmanaged_lacks", None, evidence, names)]
    return [finding if view.context.token_given else {**_findings.without_repair(finding), "missed": True}]


def _is_isolated(name: str, view: ClusterView) -> bool:
    """Return whether an unmanaged node responds, but exchanges no heartbeats with nodes that are connected.

    No check can read such a node's token, and RingRift does not log a rejected heartbeat, so this is the only sign.
    """
    own, report = view.views.get(name), view.report_of(name)
    if view.is_managed(name) or name not in view.disconnected:
        return False
    if not (own and own["answers"] and report):
        return False
    is_starting = (report["uptime_seconds"] or 0.0) < view.settings["p2p_join_grace"]
    receives_heartbeats = any(peer["moved"] for peer in own["peers"].values())
    return view.state["connected"] > 1 and not is_starting and not receives_heartbeats


def _suspect_token(name: str) -> Finding:
    evidence = [f"{name} responds and requires a token, but no heartbeat arrives in either direction"]
    return _findings.make("TOKEN_MISMATCH.unmanaged_differs", None, evidence, {"machine": name})


def _search_command(nodes: t.Sequence[str], observations: Observations) -> Command | None:
    """Return the command that lists the startup files with a token on these nodes."""
    folders = {observations[name]["orchestrator"]["path"] for name in nodes if name in observations}
    paths = [*STARTUP_FOLDERS, *sorted(f"{folder}/{name}" for folder in folders if folder for name in DOTENV_FILES)]
    # Most of these paths don't exist, which must not fail the command.
    script = f"grep -rls -e {TOKEN_VARIABLE} -e --auth-token {shlex.join(paths)} | sort"
    return _findings.on_nodes(_findings.script_on_node(script, "reads"), nodes) if nodes else None


def _evidence(tokens: t.Mapping[str, str]) -> list[str]:
    """List the nodes of each token, the most frequent token first."""
    nodes_by_token: dict[str, list[str]] = {}
    for name, token in sorted(tokens.items()):
        nodes_by_token.setdefault(token, []).append(name)
    ranked = sorted(nodes_by_token.items(), key=lambda pair: (-len(pair[1]), pair[0]))
    return [f"token {token}: {_text.join_names(nodes, 12)}" for token, nodes in ranked]
