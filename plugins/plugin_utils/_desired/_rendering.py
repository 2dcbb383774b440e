# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the files of a node with the templates of the role `orchestrator`."""

import base64
import functools
import hashlib
import shlex
import typing as t

import jinja2

from ...module_utils._generation import entries, managed_files, original_command
from ...module_utils._generation.entries import FileEntry
from ...module_utils._node import firewall, maintenance
from ...module_utils._observation.schema import Observation
from ...module_utils._ringrift.launch import SEED_LISTS
from ...module_utils._starts import tailscale
from ...module_utils._starts.environment_files import format_value
from .._base._node_plan import NodePlan
from .._facts._facts import has_file
from . import _drop_in, _node_code, _paths, _ports, _reservation
from ._role_options import ROLES
from ._types import AllowedSources, NodeSettings


class Layout(t.NamedTuple):
    """The values that determine the content of a node's files."""

    name: str
    settings: NodeSettings
    plan: NodePlan
    arguments: list[str]
    environment: dict[str, str]
    # There is a separate file with secret variables.
    has_secret_variables: bool
    # The Python that runs the collection's own programs.
    python: str
    # The file with the node's original command.
    command: FileEntry
    # The settings that are taken over from a unit with another name.
    unit_settings: list[list[str]]
    systemd: bool
    has_keeper: bool
    has_firewall: bool


@functools.cache
def _templates() -> jinja2.Environment:
    environment = jinja2.Environment(
        loader=jinja2.FileSystemLoader(str(ROLES / "orchestrator" / "templates")),
        trim_blocks=True,
        keep_trailing_newline=True,
        undefined=jinja2.StrictUndefined,
        autoescape=False,
    )
    environment.filters.update(quote=lambda value: shlex.quote(str(value)), environment_value=format_value)
    return environment


@functools.cache
def lock_guard() -> FileEntry:
    """Return the entry for the lock guard."""
    content = base64.b64encode(_node_code.lock_guard()).decode("ascii")
    return {"path": _paths.LOCK_GUARD, "content_base64": content, "mode": "0755", "owner": "root", "brief": True}


def undo() -> FileEntry:
    """Return the entry for `undo.pyz`.

    The action plugin `node_config` adds the content, which is too large to pass around for each node.
    """
    return {"path": _paths.UNDO, "content_base64": "", "mode": "0700", "owner": "root", "brief": True}


def has_deferred_content(entry: FileEntry) -> bool:
    """Return whether an entry's content is only known when the file is written. An existing file may be kept."""
    return "command_of" in entry or entry.get("path") == _paths.UNDO


@functools.cache
def _program(name: str, path: str) -> FileEntry:
    """Return the entry for a program in the `files` folder of the role."""
    content = (ROLES / "orchestrator" / "files" / name).read_text(encoding="utf-8")
    return {"path": path, "content": content, "mode": "0644", "owner": "root", "brief": True}


def keeper() -> FileEntry:
    """Return the entry for the keeper."""
    return _program("keeper.py", _paths.KEEPER)


@functools.lru_cache(maxsize=64)
def digest(content: str | bytes) -> str:
    """Return the SHA-256 of this content, in hexadecimal."""
    return hashlib.sha256(content.encode("utf-8") if isinstance(content, str) else content).hexdigest()


def digest_of(entry: FileEntry) -> str:
    """Return the SHA-256 of the file that an entry describes."""
    # The lock guard and the hosts file are large, and the same for all nodes, so they must not be encoded for each.
    if entry.get("path") == _paths.LOCK_GUARD:
        return _lock_guard_digest()
    content = entry.get("content")
    return digest(entries.content_of(entry) if content is None else content)


@functools.cache
def _lock_guard_digest() -> str:
    return digest(entries.content_of(lock_guard()))


@functools.lru_cache(maxsize=8)
def firewall_members(allowed: AllowedSources | None) -> FileEntry:
    """Return the entry for the file with the addresses that may reach the orchestrator's port."""
    content = _templates().get_template("firewall-members.nft.j2").render(firewall=firewall, allowed=allowed)
    return {"path": firewall.MEMBERS_FILE, "content": content, "mode": "0644", "owner": "root"}


def _template_values(layout: Layout) -> dict[str, object]:
    """Return the variables of the templates."""
    seeds = ",".join(layout.plan["peers"])
    seed_variables = {
        **dict.fromkeys(SEED_LISTS, seeds),
        "COORDINATOR_URL": f"http://{seeds.partition(',')[0]}" if seeds else "",
    }
    return {
        "node": layout.name,
        "settings": layout.settings,
        "plan": layout.plan,
        "arguments": layout.arguments,
        "environment": {**seed_variables, **layout.environment},
        "quarantine": _paths.QUARANTINE,
        "systemd": layout.systemd,
        "keeper": _paths.KEEPER if layout.has_keeper else None,
        "python": layout.python,
        "undo": _paths.UNDO,
        "starts_tailscale": tailscale.START,
        "maintenance": maintenance.PATH,
        "last_good": f"{managed_files.RECORDS_FOLDER}/{managed_files.LAST_GOOD_FOLDER}",
        "trial_lock": f"{managed_files.RECORDS_FOLDER}/{managed_files.TRIAL_LOCK}",
        "supervisors": f"{managed_files.RECORDS_FOLDER}/{managed_files.SUPERVISORS}",
        "command": original_command.PATH,
        "firewall": firewall if layout.has_firewall else None,
    }


def files(layout: Layout, observation: Observation) -> list[FileEntry]:
    """Return the node's files, without secrets."""
    values = _template_values(layout)

    def render(path: str, template: str, mode: str = "0644") -> FileEntry:
        content = _templates().get_template(template).render(values)
        return {"path": path, "content": content, "mode": mode, "owner": "root"}

    node_files: list[FileEntry] = [
        {"path": _paths.NODE_ID, "content": f"{layout.name}\n", "mode": "0644", "owner": "root"},
        {**render(original_command.SETTINGS, "node.conf.j2", "0640"), "readable_by": layout.settings["user"]},
        layout.command,
        render(_paths.START, "start.j2", "0755"),
        lock_guard().copy(),
        undo(),
    ]
    if original_command.PREFIX_VARIABLE in layout.environment:
        content = base64.b64encode(_ports.without_swim()).decode("ascii")
        node_files.append({"path": _paths.WITHOUT_SWIM, "content_base64": content, "mode": "0644", "owner": "root"})
    if layout.settings["is_reserved"]:
        node_files.append(_reservation.roles_file(layout.name))
    if layout.has_keeper:
        node_files.append(keeper().copy())
    if layout.systemd:
        values.update(_drop_in.template_values(observation, layout.unit_settings))
        if not _drop_in.persistent_unit(observation):
            node_files.append(render(_paths.UNIT, "unit.j2"))
        node_files.append(render(_drop_in.DROP_IN_PATH, "drop-in.j2"))
        node_files.append(render(_paths.LOCK_GUARD_UNIT, "ringrift-p2p-lock-guard.service.j2"))
        if has_file(observation, _paths.NEEDRESTART):
            node_files.append(render(_paths.NEEDRESTART_EXCEPTION, "needrestart.conf.j2"))
    else:
        node_files.append(render(_paths.ON_START, "on-start.j2", "0755"))
    if layout.has_firewall:
        node_files.append(render(firewall.RULES_FILE, "firewall.nft.j2"))
    return node_files
