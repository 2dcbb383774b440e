# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an operator of the lab types, word by word, and what he reads then."""

from __future__ import annotations

import json
import os
import re
import subprocess
import time
from typing import NamedTuple

import inventory

# The output must not depend on the terminal. In one with colours, molecule forces them on everything that it starts.
PLAIN_OUTPUT = {"COLUMNS": "", "ANSIBLE_FORCE_COLOR": "false"}


class Run(NamedTuple):
    """How a command of an operator ended."""

    status: int
    said: str
    seconds: float

    @property
    def report(self):
        """Its report.json."""
        folder = re.findall(r" report=(\S+)", self.said)[-1]
        with open(os.path.join(inventory.ROOT, folder, "report.json"), encoding="utf-8") as stream:
            return json.load(stream)

    @property
    def step(self):
        """The command that it names as the next step, alone in its line; None where it names none."""
        found = re.search(r"^next .*\n +(\S.*)$", self.said, re.MULTILINE)
        return found and found.group(1)

    @property
    def next(self):
        """The same where it is a run."""
        return self.step if (self.step or "").startswith("ansible-playbook ") else None


def run(command):
    """Types a command in the folder of the project."""
    began = time.monotonic()
    done = subprocess.run(
        command,
        shell=True,
        cwd=inventory.ROOT,
        env={**os.environ, **PLAIN_OUTPUT, "ANSIBLE_INVENTORY": os.path.join(inventory.FOLDER, "p2p.yml")},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    return Run(done.returncode, done.stdout + done.stderr, time.monotonic() - began)
