# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands in the manuals of earlier releases are accepted as they are printed there."""

from __future__ import annotations

import json
import re
import shlex
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible import context
from ansible.cli.inventory import InventoryCLI
from ansible.cli.playbook import PlaybookCLI
from ansible.parsing.dataloader import DataLoader
from ansible.utils.context_objects import CLIArgs
from ansible.utils.vars import load_extra_vars
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.inputs import _task_context
from ansible_collections.ringrift.p2p.tests.fixtures.released import records
from ansible_collections.ringrift.p2p.tests.fixtures.released.releases import RECORDED

ROOT = Path(__file__).parents[3]
RELEASED = ROOT / "tests" / "fixtures" / "released"
COMMANDS = sorted(records.up_to("commands", RECORDED[-1]))
ACTION = SimpleNamespace(_templar=SimpleNamespace(template=lambda value: value), _loader=DataLoader())


class HostVars(dict):
    """Like Ansible's `hostvars`: the variables of each host."""

    raw_get = dict.__getitem__


@pytest.fixture
def plan(tmp_path):
    """A plan that an earlier release has written."""
    stored = json.loads((RELEASED / "stored" / "3074bc2.json").read_text())
    path = tmp_path / "plan.json"
    path.write_text("".join(next(item["text"] for name, item in stored.items() if name.endswith("/plan.json"))))
    return path


@pytest.mark.parametrize("command", COMMANDS)
def test_a_command_of_an_earlier_manual_is_accepted(command, plan, tmp_path, monkeypatch):
    (tmp_path / "vault.yml").write_text("orchestrator_cluster_token: 0123456789abcdef0123456789abcdef\n")
    (tmp_path / ".ringrift_slack_webhook").write_text("https://chat.example/hook\n")
    monkeypatch.setenv("HOME", str(tmp_path))
    command = re.sub(r"ringrift\.p2p\.(RUN|<\w+>)", "ringrift.p2p.stabilize", re.sub(r"@<[\w-]+>", "@VAULT", command))
    command = command.replace("playbooks/<playbook>.yml", "playbooks/stabilize.yml")
    command = re.sub(r"\S+/plan\.json", f"p2p_plan={plan}", command).replace("@VAULT", f"@{tmp_path}/vault.yml")
    program, *words = shlex.split(command)
    cli = {"ansible-playbook": PlaybookCLI, "ansible-inventory": InventoryCLI}[program]([program, *words])
    cli.init_parser()
    monkeypatch.setattr(context, "CLIARGS", CLIArgs.from_options(cli.parser.parse_args(words)))
    monkeypatch.delattr(load_extra_vars, "extra_vars", raising=False)
    if program == "ansible-playbook":
        (playbook,) = context.CLIARGS["args"]
        name = playbook.removeprefix("ringrift.p2p.").removeprefix("playbooks/").removesuffix(".yml")
        assert (ROOT / "playbooks" / f"{name}.yml").exists()
        given = load_extra_vars(DataLoader())
        hosts = HostVars({"a": given})
        found = _task_context.validated_settings(ACTION, {"hostvars": hosts, "ansible_play_hosts_all": ["a"], **given})
        assert all(found[option] or given[option] == "0" for option in given if option in found)
