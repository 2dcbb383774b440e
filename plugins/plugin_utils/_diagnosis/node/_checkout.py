# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find git checkouts whose files don't match their commit."""

import typing as t

from ....module_utils._generation.path_states import HOSTS_FILE_SUFFIX
from ....module_utils._observation.schema import Software
from ..._findings import _catalogue, _findings
from ..._findings._findings import Finding
from .._view import NodeView, for_each_node

SHOWN_FILES = 5


@for_each_node
def find(node: NodeView) -> t.Iterator[Finding]:
    """Report files that remain from another commit, and edits that the collection has not made."""
    software, target = node.observation["orchestrator"], node.view.context.targets.get(node.name)
    # An update replaces those files, so CONFIG_DRIFT.update reports them then.
    if software["stale_files"] and not (target and target["revision"]):
        repair = _catalogue.UPDATE.with_variables(orchestrator_revision=str(software["revision"])[:12])
        yield _findings.make("CHECKOUT_DIFFERS.mixed", node.name, [describe_stale_files(software)], first=repair)
    own_files = [HOSTS_FILE_SUFFIX, *node.observation["written"]["files"]]
    edited = [name for name in software["edited_files"] if not any(_is_same_file(name, path) for path in own_files)]
    if edited:
        yield _findings.make("CHECKOUT_DIFFERS.edited", node.name, [f"edited: {_listed(edited)}"])


def describe_stale_files(software: Software) -> str:
    """Return the evidence of a checkout with files of another commit."""
    revision, names = str(software["revision"])[:12], _listed(software["stale_files"])
    return f"revision {revision} is checked out, but these files are from another commit: {names}"


def _is_same_file(name: str, path: str) -> bool:
    return path.endswith(f"/{name}") or f"/{name}".endswith(path)


def _listed(names: t.Sequence[str]) -> str:
    return ", ".join(names[:SHOWN_FILES]) + (" and more" if len(names) > SHOWN_FILES else "")
