# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start `ansible-playbook` again with the operator's own command line, so that a later run is an ordinary one."""

import json
import os
import subprocess
import sys
import typing as t

from ansible import context

from ..._base import _ansible_warnings

OUTPUT_LINES = 5


def repeat(names: t.Sequence[str], variables: t.Mapping[str, object]) -> str:
    """Repeat the command for these nodes, with more variables. Return the end of its output."""
    # Ansible takes the last limit, and the last value of a variable.
    return _execute([*sys.argv[1:], "-l", ",".join(names), "-e", json.dumps(variables)])


def diagnose() -> str:
    """Check the nodes of the command, without its request. Return the end of the output."""
    (playbook,) = context.CLIARGS["args"]
    words = ["ringrift.p2p.diagnose" if word == playbook else word for word in sys.argv[1:]]
    return _execute([*words, "-e", json.dumps({"p2p_plan": ""})])


def _execute(arguments: t.Sequence[str]) -> str:
    process = subprocess.run(
        [sys.executable, "-m", "ansible.cli.playbook", *arguments],
        env={**os.environ, **_ansible_warnings.variables(os.environ)},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        check=False,
    )
    return "\n".join(process.stdout.decode(errors="replace").splitlines()[-OUTPUT_LINES:])
