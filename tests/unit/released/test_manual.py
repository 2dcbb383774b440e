# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands in the latest release's manual are accepted, or the upgrade notes have a step for them."""

from __future__ import annotations

import re
import shlex
from pathlib import Path

from ansible.cli.playbook import PlaybookCLI
from ansible.parsing.splitter import parse_kv
from ansible_collections.ringrift.p2p.plugins.plugin_utils._node_files import _role_options
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.inputs import _tags, _typed_variables
from ansible_collections.ringrift.p2p.tests.fixtures.released import source
from ansible_collections.ringrift.p2p.tests.fixtures.released.releases import RELEASES
from ansible_collections.ringrift.p2p.tools.pages import commands

OPTIONS = {**_role_options.options("p2p"), **_role_options.options("orchestrator")}


def refused_names(command):
    """Return the playbooks, tags, settings and targets of a command that are not accepted today."""
    program, *words = shlex.split(command)
    if program == "make":
        return {words[0]} - set(re.findall(r"^([a-z-]+):", (source.ROOT / "Makefile").read_text(), re.MULTILINE))
    if program == "-e":
        return parse_kv(words[0]).keys() - OPTIONS.keys()
    cli = PlaybookCLI([program, *words])
    cli.init_parser()
    parsed = cli.parser.parse_args(words)
    playbook = Path(parsed.args[0].removeprefix("ringrift.p2p.")).stem
    if not (source.ROOT / "playbooks" / f"{playbook}.yml").exists():
        return {playbook}
    tags = {tag for text in (*parsed.tags, *parsed.skip_tags) for tag in text.split(",")}
    typed = parse_kv(" ".join(parsed.extra_vars))
    errors, _warnings = _typed_variables.problems([playbook], typed, OPTIONS, {"a": typed}, {})
    return {name for name in typed if any(name in error for error in errors)} | tags.difference(_tags.TAGS)


def test_a_removed_name_is_noticed():
    assert refused_names("ansible-playbook playbooks/stabilize.yml --tags old -e p2p_old=1") == {"old", "p2p_old"}
    assert refused_names("ansible-playbook ringrift.p2p.old") == refused_names("make old") == {"old"}


def test_each_command_of_the_released_manual_is_accepted_or_has_an_upgrade_step(tmp_path):
    source.extract(RELEASES[-1], tmp_path, "README.md", "SECURITY.md", "docs", ":(glob)roles/*/README.md")
    texts = [page.read_text(encoding="utf-8") for page in commands.pages(tmp_path) if page.parent.name != "dev"]
    shown = {command for text in texts for command in commands.commands(text, "ansible-playbook|make|-e")}
    ours = [command for command in sorted(shown) if re.match("(ansible-playbook|make|-e) ", command)]
    notes = (source.ROOT / "docs/reference/upgrading.md").read_text(encoding="utf-8")
    explained = set(re.findall(r"[\w-]+", " ".join(re.findall(r"`([^`\n]+)`", notes))))
    assert len(ours) > 50
    assert [command for command in ours if refused_names(command) - explained] == []
