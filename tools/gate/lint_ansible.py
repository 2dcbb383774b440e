# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run ansible-lint with one syntax check for all playbooks and roles. Arguments are passed on.

By itself, ansible-lint starts Ansible once for each of them, which takes nine tenths of its time. If the common check
fails, it still does that, and so reports each error at its place.
"""

import json
import subprocess
import tempfile
import typing as t

from ansiblelint.__main__ import _run_cli_entrypoint
from ansiblelint.errors import MatchError
from ansiblelint.file_utils import Lintable
from ansiblelint.runner import Runner

check_each = Runner._map_syntax_check_workers


def check_together(runner: Runner, worker: t.Any, files: list[Lintable]) -> list[list[MatchError]]:
    """Return the syntax errors of each playbook and role."""
    playbooks = [file.path.resolve() for file in files if file.kind == "playbook"]
    imports = [{"import_role": {"name": str(file.path.resolve())}} for file in files if file.kind == "role"]
    with tempfile.NamedTemporaryFile("w", suffix=".yml", encoding="utf-8") as roles:
        json.dump([{"hosts": "localhost"}, *({"hosts": "localhost", "tasks": [task]} for task in imports)], roles)
        roles.flush()
        command = ["ansible-playbook", "--syntax-check", *map(str, playbooks), roles.name]
        environment = runner.app.runtime.environ
        result = subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, check=False)
    if result.returncode:
        return check_each(runner, worker, files)
    runner.app.syntax_check_passed.update(playbooks)
    return []


if __name__ == "__main__":
    setattr(Runner, check_each.__name__, check_together)
    _run_cli_entrypoint()
