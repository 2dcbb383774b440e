# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the command that installs Python packages where the orchestrator imports them from. Pure."""

from __future__ import annotations

import shlex
import typing as t

from ...module_utils._observation.schema import Observation
from .._findings import _findings


def install_command(observation: Observation, arguments: t.Sequence[str], replaces_torch: bool = False) -> str:
    """Return a command that installs with these arguments of `pip install`, using an installer that the node has.

    It runs as the owner of the environment, because root would leave files there that the owner can't replace.
    """
    software = observation["orchestrator"]
    python, installer = software["interpreter"] or "python3", software["installer"]
    torch = software["torch"]
    pip = [python, "-m", "pip", "install", *arguments]
    variables = ["PIP_BREAK_SYSTEM_PACKAGES=1"]
    user = installer["owner"]
    if replaces_torch and torch["user_base"]:
        # This copy hides any other, so it is the one to replace.
        user, argv = torch["user"], [python, "-m", "pip", "install", "--user", *arguments]
        variables.append(f"PYTHONUSERBASE={torch['user_base']}")
    elif installer["has_pip"] or not user:
        argv = pip
    elif installer["uv"]:
        variables, argv = ["UV_BREAK_SYSTEM_PACKAGES=1"], [installer["uv"], "pip", "install", "--python", python]
        # uv prefers an extra index to PyPI for every package that it has, in whatever version.
        argv += [*(["--index-strategy=unsafe-best-match"] if "--extra-index-url" in arguments else []), *arguments]
    elif installer["has_ensurepip"]:
        argv = ["sh", "-c", f"{shlex.join([python, '-m', 'ensurepip'])} && {shlex.join(pip)}"]
    else:
        argv = ["python3", "-m", "pip", "--python", python, "install", *arguments]
    # The user may have no access to the directory in which Ansible starts.
    as_user = ["chdir=/", "runuser", "-u", user, "--"] if user and user != "root" else []
    return _findings.command_on_node([*as_user, "env", *variables, *argv])
