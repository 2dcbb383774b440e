# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuse a controller whose Python or ansible-core is too old.

An operator who upgrades with `git pull` keeps the old environment. So this check, and the alert that reports it, must
run on Python 3.10 and ansible-core 2.16. pyproject.toml lists their files.
"""

from __future__ import annotations

import shlex
import sys

from ansible.release import __version__ as ansible_version

from . import _invocation

PYTHON = (3, 15)
ANSIBLE_CORE = (2, 22)
# The environment that the manual creates. The current one is never cleared, because it may belong to another program.
ENVIRONMENT = ".ansible-venv"


def _dotted(version: tuple[int, ...]) -> str:
    return ".".join(map(str, version))


def problem() -> str | None:
    """Return why this environment is too old, or None if it is not."""
    python, core = tuple(sys.version_info[:2]), tuple(map(int, ansible_version.split(".")[:2]))
    if python >= PYTHON and core >= ANSIBLE_CORE:
        return None
    return (
        f"ringrift.p2p needs Python {_dotted(PYTHON)} and ansible-core {_dotted(ANSIBLE_CORE)}, "
        f"but this environment has Python {_dotted(python)} and ansible-core {_dotted(core)}."
    )


def remedy() -> list[str]:
    """Return the commands that replace the environment, and renew the scheduled check."""
    terminal = _invocation.terminal()._replace(programs=f"{ENVIRONMENT}/bin")
    schedule = terminal.spelled(f"ansible-playbook ringrift.p2p.schedule {terminal.options}".rstrip())
    return [
        f"cd {shlex.quote(terminal.folder)}",
        f"python{_dotted(PYTHON)} -m venv --clear {ENVIRONMENT}",
        f"{ENVIRONMENT}/bin/pip install 'ansible-core>={_dotted(ANSIBLE_CORE)}'",
        schedule.rpartition(" && ")[2],
    ]


def require() -> None:
    """End the process if the environment is too old. Ansible would reduce any other exception to a warning."""
    reason = problem()
    if reason:
        advice = (
            f"Install Python {_dotted(PYTHON)}, and run these commands. "
            "They replace the environment, and the last one renews the scheduled check:"
        )
        raise SystemExit("\n".join([f"Nothing was changed. {reason}", advice, *(f"  {line}" for line in remedy())]))
