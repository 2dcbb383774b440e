# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read from the command line of `ansible-playbook` what Ansible's variables do not show."""

import contextlib
import json
import os
import re
import typing as t

import yaml
from ansible import context
from ansible.parsing.splitter import parse_kv

from ....module_utils._node import secrets
from ..._base import _tasks
from ..._report import _request
from ._invocation import COLLECTION_PREFIX, playbook_names

_REPEATED = re.compile(r"(p2p|orchestrator)_\w+|ansible_(user|port|python_interpreter|ssh_private_key_file)")
# A repair needs no message.
_NOT_REPEATED = ("p2p_notify", "p2p_heartbeat_url")
# A secret in one of these can't be recognized.
_FREE_TEXT = ("orchestrator_environment", "orchestrator_extra_args", "orchestrator_hosts_content")


def playbook_folder() -> str | None:
    """Return the folder of the collection's playbooks as the operator has typed it, or None if no path was typed."""
    arguments = zip(context.CLIARGS.get("args") or (), playbook_names())
    paths = (argument for argument, name in arguments if name and not argument.startswith(COLLECTION_PREFIX))
    return next((os.path.dirname(path) for path in paths), None)


def respelled(text: str) -> str:
    """Return a text whose commands spell playbooks as the operator has."""
    return _request.respelled(text, playbook_folder())


def can_be_repeated() -> bool:
    """Return whether the command line holds the whole request, and needs nobody to type a password."""
    prompts = ("ask_pass", "become_ask_pass", "ask_vault_pass", "step")
    asks = any(map(context.CLIARGS.get, prompts)) or "prompt" in str(context.CLIARGS.get("vault_ids"))
    return len(playbook_names()) == 1 and runs_only_this_collection() and not asks


def runs_changing_playbook() -> bool:
    """Return whether the command line names a playbook of this collection that changes the cluster."""
    return any(name and not _tasks.traits(name).only_reads for name in playbook_names())


def only_checks() -> bool:
    """Return whether the command line has only playbooks of this collection that change nothing."""
    return runs_only_this_collection() and not runs_changing_playbook()


def runs_only_this_collection() -> bool:
    """Return whether the command line has no playbook of the operator, for which its options could be meant."""
    return all(playbook_names())


def typed_variables() -> dict[str, object]:
    """Return the variables that are written out after -e, and not read from a file."""
    values: dict[str, object] = {}
    for text in context.CLIARGS.get("extra_vars") or ():
        if text.startswith("{"):
            with contextlib.suppress(yaml.YAMLError):
                values.update(yaml.safe_load(text))
        elif not text.startswith("@"):
            values.update(parse_kv(text))
    return values


def typed_settings(
    setting_names: t.Container[str], secret_names: t.Container[str]
) -> tuple[dict[str, object], list[str]]:
    """Return the collection's variables that are typed after -e, for a repetition of the run.

    `setting_names` adds settings with another prefix, such as a provider's. The list has the names of those that are
    left out, because they may contain secrets.
    """
    values, hidden = {}, []
    for name, value in typed_variables().items():
        if not (_REPEATED.fullmatch(str(name)) or name in setting_names) or name in _NOT_REPEATED:
            continue
        as_json = json.dumps({name: value}, default=str)
        has_secret = any(secrets.mask_text(text) != text for text in (f"{name}={value}", as_json))
        if name in secret_names or name in _FREE_TEXT or has_secret:
            hidden.append(name)
        else:
            values.update(json.loads(as_json))
    return values, hidden
