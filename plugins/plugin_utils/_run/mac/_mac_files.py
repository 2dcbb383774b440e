# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give the Mac's agents and its hosts file the Mac's role, with backups. Failures raise OSError."""

import os
import plistlib
import shutil
import typing as t

from ....module_utils._node import files, hosts_digest
from ....module_utils._ringrift.launch import COORDINATOR_VARIABLE, WORK_SWITCHES, is_switched_on
from ....module_utils._starts.environment_files import is_true
from ..._base import _regular_file, _text
from ._local_agents import Agent, load_plist, work_switches


class Edit(t.NamedTuple):
    """The new content of a file."""

    path: str
    content: bytes
    description: str
    modified: float | None = None


def role_variables(agent: Agent, leads: bool, needs_variable: bool = False) -> dict[str, str]:
    """Return the change without which the agent's variable would contradict the role."""
    current = agent.environment.get(COORDINATOR_VARIABLE)
    if leads and needs_variable and current is None:
        return {COORDINATOR_VARIABLE: "true"}
    # Without the variable, the hosts file makes the Mac lead. An empty value overrides RingRift's own `.env` files, and
    # still lets the Mac's role in the hosts file keep heavy work off it.
    if (current is None or is_true(current)) if leads else (current is not None and not is_true(current)):
        return {}
    return {COORDINATOR_VARIABLE: "true" if leads else ""}


def switch_variables(agent: Agent, autostart: bool | None) -> dict[str, str]:
    """Return the changes that give the agent the operator's `orchestrator_autostart`."""
    current = work_switches(agent)
    wrong = (name for name in WORK_SWITCHES if autostart not in (None, is_switched_on(current.get(name))))
    return dict.fromkeys(wrong, "true" if autostart else "")


def agent_edit(agent: Agent, variables: t.Mapping[str, str]) -> Edit | None:
    """Return the edit that sets these variables in the agent's file."""
    if not variables:
        return None
    plist = load_plist(agent.content)
    plist.setdefault("EnvironmentVariables", {}).update(variables)
    names = {
        "set": list(filter(variables.get, variables)),
        "cleared": [name for name in variables if not variables[name]],
    }
    changes = " and ".join(f"{verb} {_text.join_names(changed)}" for verb, changed in names.items() if changed)
    return plist_edit(agent, plist, f"{changes} in {os.path.basename(agent.service.path)}")


def plist_edit(agent: Agent, plist: t.Mapping[str, t.Any], description: str) -> Edit:
    """Return the edit that replaces the agent's file, in its present format."""
    kind = plistlib.FMT_BINARY if agent.content.startswith(b"bplist") else plistlib.FMT_XML
    return Edit(os.path.realpath(agent.service.path), plistlib.dumps(plist, fmt=kind, sort_keys=False), description)


def hosts_edit(path: str, content: str, modified: float) -> Edit | None:
    """Return the edit that gives the Mac the cluster's hosts file. A newer file with the same leader stays."""
    own = _regular_file.read(path).decode("utf-8", "replace") if os.path.exists(path) else None
    if own == content:
        return None
    if own is not None and os.path.getmtime(path) > modified:
        if hosts_digest.preferred_leader(own) == hosts_digest.preferred_leader(content):
            return None
        raise OSError(f"{path} is newer than the cluster's hosts file, and prefers another leader. Make them agree")
    return Edit(path, content.encode(), f"gave {path} the cluster's hosts file", modified)


def apply(edit: Edit, run_id: str) -> None:
    """Replace the file. Its backup has the content from before the run's first edit."""
    if os.path.exists(edit.path) and not os.path.exists(_backup(edit, run_id)):
        shutil.copy2(edit.path, _backup(edit, run_id))
    os.makedirs(os.path.dirname(edit.path), exist_ok=True)
    _write(edit.path, edit.content, edit.modified)


def revert(edit: Edit, run_id: str) -> None:
    """Restore the backup with its date, because gossip spreads the newest hosts file."""
    backup = _backup(edit, run_id)
    if os.path.exists(backup):
        _write(edit.path, _regular_file.read(backup), os.path.getmtime(backup))


def _backup(edit: Edit, run_id: str) -> str:
    return f"{edit.path}.{run_id}~"


def _write(path: str, content: bytes, modified: float | None) -> None:
    if modified is None:
        files.write(path, content)
        return
    # The file must never have a new date, not even for a moment.
    temporary = os.path.join(os.path.dirname(path), files.random_hidden_name(os.path.basename(path)))
    files.write(temporary, content, os.stat(path).st_mode & 0o777 if os.path.exists(path) else None)
    os.utime(temporary, (modified, modified))
    os.replace(temporary, path)
