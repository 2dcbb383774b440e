# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the command that installs Python packages where the orchestrator imports them from. The functions are pure."""

from __future__ import annotations

import shlex
import typing as t

from .installed import Installer


class UserPackages(t.NamedTuple):
    """The folder of `pip install --user`, such as /home/ubuntu/.local, and its owner."""

    base: str
    owner: str | None


def install_argv(
    python: str,
    installer: Installer,
    arguments: t.Sequence[str],
    user_packages: UserPackages | None = None,
    for_root: bool = True,
) -> list[str]:
    """Return the command that installs with these arguments of `pip install`, using an installer of the node.

    A command `for_root` installs as the owner of the environment, because root would leave files there that the owner
    can't replace. With `user_packages`, the command installs there instead.
    """
    pip = [python, "-m", "pip", "install", *arguments]
    # Without this variable, Debian 12 and others refuse to install packages for the system's Python.
    variables = ["PIP_BREAK_SYSTEM_PACKAGES=1"]
    user = installer["owner"]
    if user_packages:
        user, argv = user_packages.owner, [python, "-m", "pip", "install", "--user", *arguments]
        variables.append(f"PYTHONUSERBASE={user_packages.base}")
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
    # Only root may use runuser, and macOS lacks it. For another user, pip falls back to that user's own folder.
    as_user = ["runuser", "-u", user, "--"] if for_root and user and user != "root" else []
    return [*as_user, "env", *variables, *argv]
