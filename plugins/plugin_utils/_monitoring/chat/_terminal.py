# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Spell a command so that it works in a new terminal on the controller. Pure."""

from __future__ import annotations

import posixpath
import shlex
import typing as t

# These tell Ansible where its configuration, the collection and the cluster are. None of them holds a secret.
LOCATING_VARIABLES = (
    "ANSIBLE_CONFIG",
    "ANSIBLE_COLLECTIONS_PATH",
    "ANSIBLE_INVENTORY",
    "ANSIBLE_INVENTORY_ENABLED",
    "ANSIBLE_VAULT_PASSWORD_FILE",
    "P2P_DISTRIBUTED_HOSTS",
)
_ANSIBLE_PROGRAMS = ("ansible", "ansible-playbook")


class Terminal(t.NamedTuple):
    """Where and how a run was started."""

    host: str
    home: str
    folder: str
    # The folder with Ansible's programs, which is usually in a virtual environment.
    programs: str
    # The variables that tell Ansible where its configuration and the cluster are.
    environment: t.Mapping[str, str] = {}
    # The run's -i and -e @FILE options, as shell words.
    options: str = ""

    def spelled(self, command: str) -> str:
        """Return a command with the folder, the variables and the program's path, if it is one of Ansible's."""
        program, _space, arguments = command.partition(" ")
        if program not in _ANSIBLE_PROGRAMS:
            return command
        variables = [f"{name}={shlex.quote(value)}" for name, value in self.environment.items()]
        words = [*variables, self._path(posixpath.join(self.programs, program)), arguments]
        return f"cd {self._path(self.folder)} && {' '.join(words)}"

    def _path(self, path: str) -> str:
        home = posixpath.join(self.home, "")
        return (
            f"~/{shlex.quote(path.removeprefix(home))}" if path.startswith(home) and home != "/" else shlex.quote(path)
        )
