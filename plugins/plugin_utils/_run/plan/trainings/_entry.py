# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive a node's entry for a declared training, and the installation of its code. Pure."""

import hashlib
import posixpath
import re
import typing as t

from .....module_utils._node.records import empty_record
from .....module_utils._observation.schema import Observation
from .....module_utils._release.layout import BASE_SUFFIX
from .....module_utils._release.new_checkout import Installation
from .....module_utils._release.pythons import MachinePython
from .....module_utils._training import records, variables
from .....module_utils._training.records import Entry, Version
from ...._base._host import Host
from ...._desired._node_settings import DEFAULT_HOOKS
from ...._desired._types import NodeSettings
from ...._records._training_types import Fallback
from ...request._controller import Code
from .. import _environments, _installation
from .._survey import Survey
from ..roster._holders import Holder
from ..roster._training import Training
from . import _commits

_UNKNOWN_GPU = ["", ""]


class Desired(t.NamedTuple):
    """What a node needs for a training."""

    entry: Entry
    installation: Installation
    # The values of `orchestrator_environment`.
    variables: dict[str, str]
    # Why the node can't get the commit.
    problem: str | None


def desired(survey: Survey, training: Training, settings: NodeSettings, holder: Holder | None) -> Desired | None:
    """Return the entry and its installation, or None if no code is known. `holder` is given if the training stays."""
    observation, host = survey.observations[training.node], survey.cluster["hosts"][training.node]
    current = holder.entry if holder else None
    code = code_for(survey, training.node)
    commit, problem = _commits.choose(survey, training, settings, code, stays=holder is not None)
    repository = _installation.split_credential(settings["repository"] or (code.origin["url"] if code else ""))[0]
    if not ((commit or problem) and (repository or current)):
        return None
    subfolder = code.origin["subfolder"] if code else _installation.SUBFOLDER
    base = current["base"] if current else settings["path"].removesuffix(f"/{subfolder}") + BASE_SUFFIX
    own, gpus = {name: str(value) for name, value in settings["environment"].items()}, _gpus(host, observation, holder)
    root = _checkout_path(base, commit, gpus)
    entry: Entry = {
        "format": records.FORMAT,
        "name": training.name,
        "controller": survey.inputs.trainings.controller,
        "placement": current["placement"] if current else survey.inputs.run_id,
        "user": current["user"] if current else settings["user"],
        "base": base,
        "source": training.source,
        "hooks": [] if observation["init"] == "systemd" else list(settings["on_start_hooks"] or DEFAULT_HOOKS),
        "iterations": training.declaration["iterations"],
        "version": {
            "commit": commit,
            "code": posixpath.join(root, subfolder).rstrip("/"),
            "options": training.declaration["options"],
            "variables": variables.digest(own),
            "gpus": gpus,
            "attempt": current["version"]["attempt"] if current else "",
        },
        "is_stopping": False,
    }
    is_named = "python" in settings["asked"] and not settings["python"].startswith(f"{settings['path']}/")
    python = settings["python"] if is_named else observation["orchestrator"]["base_python"]
    installation: Installation = {
        "root": root,
        "folder": entry["version"]["code"],
        "repository": repository,
        "revision": commit,
        "pythons": [{**empty_record(MachinePython), "path": python}] if python else [],
        "is_python_named": is_named,
        "requirements": list(settings["requirements_files"]),
        "gpus": {**_environments.gpus(host, observation), "are_needed": bool(gpus)},
    }
    return Desired(entry, installation, own, problem)


def code_for(survey: Survey, node: str) -> Code | None:
    """Return the code for a node's training. Without a cluster, no run updates a checkout that the machine has."""
    if not survey.has_cluster and survey.inputs.controller.code:
        return survey.inputs.controller.code
    return _installation.code_of(survey.observations[node]) or _installation.cluster_code(survey)


def _checkout_path(base: str, commit: str, gpus: list[list[str]]) -> str:
    """Return the folder of a version's checkout. Its link to an environment depends on the GPUs."""
    ending = f"-{hashlib.sha256(ascii(gpus).encode()).hexdigest()[:6]}" if gpus else ""
    return f"{base}/{records.CODE}/{commit[:12]}{ending}"


def _gpus(host: Host, observation: Observation, holder: Holder | None) -> list[list[str]]:
    """Return the GPUs for which the environment is built. Only `gpu: none` in the hosts file declines them.

    An environment stays for as long as CUDA works in it, whatever becomes of the driver.
    """
    if host["gpu"] is not None and not host["discrete_gpu"]:
        return []
    probe, built_for = observation["gpus"], holder.entry["version"]["gpus"] if holder else []
    is_listed = probe is not None and bool(probe["found"])
    may_not_fit = holder is not None and holder.phase == "waiting" and is_listed
    if built_for and not may_not_fit:
        return built_for
    if is_listed:
        pairs = {tuple(pair) for pair in _environments.gpus(host, observation)["hardware"]}
        return [list(pair) for pair in sorted(pairs)]
    return [_UNKNOWN_GPU] if host["discrete_gpu"] or (probe and probe["present"]) else []


def fallback(training: Training, declared: Desired) -> Fallback | None:
    """Return the commit and the options that have last finished an iteration, as a version for the new machine."""
    trusted, point = training.holder and training.holder.declared["state"]["trusted"], training.point
    commit, options = (trusted["commit"], trusted["options"]) if trusted else (point["commit"], point["options"])
    if point["kind"] != "saved" or options is None or not re.fullmatch(_commits.COMMIT_ID, commit):
        return None
    version, installation = declared.entry["version"], declared.installation
    # The metrics abbreviate the commit.
    if version["commit"].startswith(commit):
        return {"version": {**version, "options": options}, "installation": installation}
    root = _checkout_path(declared.entry["base"], commit, version["gpus"])
    folder = root + version["code"].removeprefix(installation["root"])
    worked: Version = {**version, "commit": commit, "code": folder, "options": options}
    return {"version": worked, "installation": {**installation, "root": root, "folder": folder, "revision": commit}}
