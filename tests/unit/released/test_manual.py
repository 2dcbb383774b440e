# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands in the latest release's manual are accepted, or the upgrade notes have a step for them."""

from __future__ import annotations

import re
import shlex
from pathlib import Path

import pytest
from ansible.cli.playbook import PlaybookCLI
from ansible.parsing.splitter import parse_kv
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _settings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _role_options
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _tags, _typed_variables
from ansible_collections.ringrift.p2p.tests.fixtures.released import source
from ansible_collections.ringrift.p2p.tests.fixtures.released.releases import RELEASES
from ansible_collections.ringrift.p2p.tools.pages import commands

OPTIONS = {**_role_options.options("p2p"), **_role_options.options("orchestrator")}
# Each name that today's release refuses, with the words of its step in the upgrade notes.
STEPS = {}


def refused_names(command):
    """Return the playbooks, tags, settings, plugins and targets of a command that are not accepted today."""
    program, *words = shlex.split(command)
    if program == "make":
        return {words[0]} - set(re.findall(r"^([a-z-]+):", (source.ROOT / "Makefile").read_text(), re.MULTILINE))
    if program == "ansible-doc":
        pattern = "roles/{}" if "role" in words else "plugins/modules/{}.py"
        names = re.findall(r"ringrift\.p2p\.(\w+)", command)
        return {name for name in names if not (source.ROOT / pattern.format(name)).exists()}
    if program.startswith("-"):
        # The manual does not name the playbook for such an option, so one has to accept it.
        return min((refused_names(f"ansible-playbook {path} {command}") for path in playbooks()), key=len)
    cli = PlaybookCLI([program, *words])
    cli.init_parser()
    parsed = cli.parser.parse_args(words)
    playbook = Path(parsed.args[0].removeprefix("ringrift.p2p.")).stem
    if playbook not in playbooks():
        return {playbook}
    tags = {tag for text in (*parsed.tags, *parsed.skip_tags) for tag in text.split(",")}
    typed = parse_kv(" ".join(parsed.extra_vars))
    errors, warnings = _typed_variables.problems([playbook], typed, OPTIONS, {"a": typed}, {})
    messages = [*errors, *warnings, *_settings.validate(OPTIONS, typed)[1]]
    return {name for name in typed if any(name in text for text in messages)} | tags.difference(_tags.TAGS)


def playbooks():
    return [path.stem for path in (source.ROOT / "playbooks").glob("*.yml")]


@pytest.mark.parametrize(
    ("command", "names"),
    [
        ("ansible-playbook playbooks/stabilize.yml --tags old -e p2p_old=1", {"old", "p2p_old"}),
        ("ansible-playbook playbooks/stabilize.yml -e p2p_run=1", {"p2p_run"}),
        ("ansible-playbook ringrift.p2p.old", {"old"}),
        ("ansible-doc ringrift.p2p.old", {"old"}),
        ("-e orchestrator_source=embedded", {"orchestrator_source"}),
        ("--skip-tags old", {"old"}),
        ("make old", {"old"}),
    ],
)
def test_a_removed_name_or_value_is_noticed(command, names):
    assert refused_names(command) == names


def test_each_command_of_the_released_manual_is_accepted_or_has_an_upgrade_step(tmp_path):
    source.extract(RELEASES[-1], tmp_path, "README.md", "SECURITY.md", "docs", ":(glob)roles/*/README.md")
    texts = [page.read_text(encoding="utf-8") for page in commands.pages(tmp_path) if page.parent.name != "dev"]
    starts = "ansible-playbook|ansible-doc|make|-e|--(?:skip-)?tags"
    shown = {command for text in texts for command in commands.commands(text, starts)}
    ours = [command for command in shown if re.match(f"({starts}) ", command)]
    assert len(ours) == 56
    assert set().union(*map(refused_names, ours)) == STEPS.keys()
    items = re.split(r"\n(?=[-|#] ?)", (source.ROOT / "docs/reference/upgrading.md").read_text(encoding="utf-8"))
    for name, step in STEPS.items():
        assert any(f"`{name}`" in item and step in item for item in items), name
