# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Commands in the documentation can be pasted into bash, and into interactive zsh, the default shell on macOS."""

from __future__ import annotations

import os
import stat
import subprocess

import pytest
from ansible_collections.ringrift.p2p.tools.pages import commands

PAGE = """\
Run `make demo`, not `stabilize`, with `-l vast`. Then run `ansible-playbook
ringrift.p2p.diagnose`.

1. In a list:

   ```sh
   cd somewhere  # comment
   ```

```yaml
key: [`make nothing`]
```
"""


@pytest.mark.parametrize("page", commands.pages(), ids=lambda path: str(path.relative_to(commands.ROOT)))
def test_commands_can_be_pasted(page):
    printed = commands.commands(page.read_text(encoding="utf-8"), f"{commands.PROGRAMS}|{commands.OPTIONS}")
    hazards = {command: commands.paste_hazards(command) for command in printed}
    assert not {command: reasons for command, reasons in hazards.items() if reasons}


@pytest.mark.parametrize(
    ("page", "name"),
    [
        ("docs/setup.md", ".ringrift_slack_webhook"),
        ("docs/reference/security.md", ".ringrift_vault_password"),
        ("docs/reference/ansible.md", "cluster.p2p.yml"),
    ],
)
def test_a_command_that_creates_a_file_keeps_an_existing_one(tmp_path, page, name):
    printed = commands.commands((commands.ROOT / page).read_text(encoding="utf-8"))
    command, file = next(command for command in printed if name in command), tmp_path / name

    def paste(typed):
        environment = {**os.environ, "HOME": str(tmp_path)}
        subprocess.run(["sh", "-c", command], cwd=tmp_path, env=environment, input=typed, check=True)
        return file.read_text()

    assert paste(b"first\n")
    assert stat.S_IMODE(file.stat().st_mode) == 0o600 or name == "cluster.p2p.yml"
    file.write_text("mine\n")
    assert paste(b"second\n") == "mine\n"


@pytest.mark.parametrize("page", ["README.md", "docs/setup.md"])
def test_the_environment_is_an_ignored_folder_of_the_clone(page):
    printed = commands.commands((commands.ROOT / page).read_text(encoding="utf-8"))
    (folder,) = [command.partition(" &&")[0].split()[-1] for command in printed if " -m venv " in command]
    assert f"/{folder}/" in (commands.ROOT / ".gitignore").read_text(encoding="utf-8").split()


def test_commands_are_found_in_blocks_and_in_running_text():
    assert commands.commands(PAGE) == ["cd somewhere  # comment", "make demo", "ansible-playbook ringrift.p2p.diagnose"]


@pytest.mark.parametrize(
    "command",
    [
        "$ make demo",
        "make demo  # five minutes",
        "# a comment on its own line",
        "ansible-playbook x -e p2p_gone=vast-3*",
        "pip install ansible-core[extra]",
        "curl http://<address>/status?full",
        "ansible-playbook x -l p2p:!vast",
        'ansible-playbook x -l "p2p:!vast"',
        "ansible-playbook x -e p2p_gone={a,b}",
        "ansible-playbook x -e reason=rack(s)",
        "ansible-playbook x -e path=~/ringrift",
        "echo =ls",
        "echo it's",
    ],
)
def test_a_hazard_is_rejected(command):
    assert len(commands.paste_hazards(command)) == 1


@pytest.mark.parametrize(
    "command",
    [
        "ansible-playbook x -l 'p2p:!vast' -e 'p2p_gone=vast-3*'",
        "ansible-playbook x -e \"reason='rack #2 (left)'\"",
        "launchctl bootstrap gui/$(id -u) ~/check.plist",
        "ansible <node> -m ping",
        "curl http://example.com/page#anchor",
    ],
)
def test_a_safe_command_is_accepted(command):
    assert commands.paste_hazards(command) == []
