# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive a node's entry for a declared training, and the installation of its code. Pure."""

import posixpath

from ....module_utils._node.records import empty_record
from ....module_utils._release.new_checkout import Installation
from ....module_utils._release.pythons import MachinePython
from ....module_utils._training import records
from ....module_utils._training.records import Entry
from ..._base._declarations import Declaration
from ..._desired._node_settings import DEFAULT_HOOKS
from ..._desired._types import NodeSettings
from . import _environments, _installation
from ._survey import Survey


def desired(
    survey: Survey, name: str, declaration: Declaration, settings: NodeSettings, current: Entry | None
) -> tuple[Entry, Installation] | None:
    """Return the entry and its installation, or None if no code is known. `current` is the node's entry, if it stays.

    A training has the commit that its node's orchestrator runs, or else that of the cluster.
    """
    node = declaration["node"]
    observation, update = survey.observations[node], settings["update_to"]
    code = _installation.code_of(observation) or _installation.cluster_code(survey)
    # A preview can't wait for the update.
    foreseen = update["revision"] if update and survey.inputs.check_mode else None
    commit = declaration["revision"] or foreseen or (code.commit if code else current and current["version"]["commit"])
    repository = _installation.split_credential(settings["repository"] or (code.origin["url"] if code else ""))[0]
    if not (commit and (repository or current)):
        return None
    if current and current["version"]["commit"].startswith(commit):
        commit = current["version"]["commit"]
    subfolder = code.origin["subfolder"] if code else _installation.SUBFOLDER
    base = current["base"] if current else f"{settings['path'].removesuffix(f'/{subfolder}')}-trainings"
    root = f"{base}/{records.CODE}/{commit[:12]}"
    folder = posixpath.join(root, subfolder).rstrip("/")
    entry: Entry = {
        "format": records.FORMAT,
        "name": name,
        "controller": survey.inputs.trainings.controller,
        "placement": current["placement"] if current else survey.inputs.run_id,
        "user": current["user"] if current else settings["user"],
        "base": base,
        "source": declaration["source"],
        "hooks": [] if observation["init"] == "systemd" else list(settings["on_start_hooks"] or DEFAULT_HOOKS),
        "iterations": declaration["iterations"],
        "version": {
            "commit": commit,
            "code": folder,
            "options": declaration["options"],
            "attempt": current["version"]["attempt"] if current else "",
        },
        "is_stopping": False,
    }
    is_named = "python" in settings["asked"] and not settings["python"].startswith(f"{settings['path']}/")
    python = settings["python"] if is_named else observation["orchestrator"]["base_python"]
    return entry, {
        "root": root,
        "folder": folder,
        "repository": repository,
        "revision": commit,
        "pythons": [{**empty_record(MachinePython), "path": python}] if python else [],
        "is_python_named": is_named,
        "requirements": list(settings["requirements_files"]),
        "gpus": _environments.gpus(survey.cluster["hosts"][node], observation),
    }
