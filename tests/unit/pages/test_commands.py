# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every command that the manual, a finding or a message prints, run as it is printed, on nodes that answer with what
was recorded. So a playbook, setting or argument that is misspelt fails.

Placeholders such as <node> are filled in. What would change nodes runs in check mode.
"""

from __future__ import annotations

import ast
import base64
import json
import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._request import Request
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _catalogue
from ansible_collections.ringrift.p2p.tests.support import chat, healthy
from ansible_collections.ringrift.p2p.tools.bench import fake_nodes

pytestmark = pytest.mark.slow

ROOT = Path(__file__).resolve().parents[3]
# The findings come from the catalogue below, and the measurements need a lab.
PAGES = [
    ROOT / "README.md",
    ROOT / "SECURITY.md",
    *(path for path in sorted(ROOT.glob("docs/**/*.md")) if path.name not in ("findings.md", "measured.md")),
]
# The nodes in their order, the voters first; the last ones are those of a provider.
NAMES = ("A", "B", "C", "D", "E", "NODE", "vast-6", "lambda-7")
LOOKING = ("diagnose", "plan", "bundle", "status")
# What a message fills in where it is made, by what stands before it.
FILLED_IN = {"p2p_run=": "0", "p2p_survivors=": "A,B", "p2p_gone=": "C,D,E", "-m ": "command"}
COMMAND = r"ansible(?:-playbook)? "
# An upgrade step unpacks an earlier release here, so its files are at hand.
UNPACKED = "~/p2p-5.0.0/"
PLAYBOOKS = "|".join(path.stem for path in (ROOT / "playbooks").glob("*.yml"))
PLAYBOOK_FILE = re.compile(rf"(?<!{UNPACKED}playbooks/)\b({PLAYBOOKS})\.yml\b")


def commands(text: str) -> list[str]:
    """Whole commands of a page, from its blocks and its running text."""
    blocks = re.findall(rf"^ *(?:\$ )?({COMMAND}.*?)(?:\s+#.*)?$", text, re.MULTILINE)
    return list(dict.fromkeys(blocks + re.findall(rf"`({COMMAND}[^`]+)`", text)))


def told(path: Path) -> list[str]:
    """The texts of a module that somebody may read when it runs, with examples for what is filled in."""
    tree = ast.parse(path.read_text("utf-8"))
    nodes = list(ast.walk(tree))
    skipped = {id(item.value) for item in nodes if isinstance(item, ast.Expr)}
    for item in nodes:
        if isinstance(item, ast.Assign) and getattr(item.targets[0], "id", "") in (
            "DOCUMENTATION",
            "EXAMPLES",
            "RETURN",
        ):
            skipped.add(id(item.value))
        if isinstance(item, ast.JoinedStr):
            skipped.update(map(id, item.values))
    return [
        _text(item) for item in nodes if id(item) not in skipped and isinstance(item, (ast.Constant, ast.JoinedStr))
    ]


def _text(item: ast.expr) -> str:
    if isinstance(item, ast.Constant):
        return item.value if isinstance(item.value, str) else ""
    text = ""
    for part in item.values:
        if isinstance(part, ast.FormattedValue):
            name = ast.unparse(part.value).rpartition(".")[2]
            example = next((example for before, example in FILLED_IN.items() if text.endswith(before)), "NODE")
            # The options of the operator's own call may be none.
            text += "" if name == "options" else str(getattr(_catalogue, name, example))
        else:
            text += _text(part)
    return text


MESSAGES = {path: told(path) for path in sorted((ROOT / "plugins").rglob("*.py"))}
ROLES = [path.read_text("utf-8") for path in sorted((ROOT / "roles").glob("*/tasks/*.yml"))]
AGAIN = [Request(task, ("NODE",)).command_line() for task in ("diagnose", "rollback", "stabilize")]


def printed() -> list[str]:
    """All of them, each once."""
    found = [command for page in PAGES for command in commands(page.read_text("utf-8"))]
    findings = [
        text for entry in _catalogue.CAUSES.values() for text in (entry.first, entry.remedy, entry.if_unresolved)
    ]
    # The modules that build commands only have their beginnings.
    builders = ("_entry.py", "_request.py")
    messages = [text for path, texts in MESSAGES.items() if path.name not in builders for text in texts]
    for text in [*findings, *ROLES, *messages]:
        found += [text] if re.match(rf"{COMMAND}\S", text) else commands(text)
    return list(dict.fromkeys([*found, *AGAIN]))


def hosts_file(count: int, voters: int = 5, plain=healthy.hosts_file) -> str:
    """Nodes of several providers under the names that the manual uses."""
    lines = plain(count, voters).splitlines()
    places = [number for number, line in enumerate(lines) if re.fullmatch(r"  \S+:", line)]
    for place, name in zip(places, NAMES):
        provider = (name if "-" in name else lines[place].strip()).partition("-")[0]
        lines[place] = f"  {name}:\n    provider: {provider}"
    return "\n".join(lines) + "\n"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """`cluster(dead)`: the nodes, of which these are gone for good."""
    made: dict[tuple[str, ...], fake_nodes.Nodes] = {}

    def of(dead: tuple[str, ...]) -> fake_nodes.Nodes:
        if dead not in made:
            folder = tmp_path_factory.mktemp("nodes")
            nodes = made[dead] = fake_nodes.Nodes(folder, len(NAMES), tuple(map(NAMES.index, dead)))
            for path in (folder / "answers").iterdir():
                answer = json.loads(path.read_text())
                for name in dead:
                    answer["observation"]["view"]["peers"].pop(name, None)
                path.write_text(json.dumps(answer))
            nodes.says("restart_lease", {"held": True, "run_id": "r"})
            content = (folder / "inventory" / "distributed_hosts.yaml").read_bytes()
            nodes.says("slurp", {"content": base64.b64encode(content).decode()})
        return made[dead]

    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("RECORDED_MODULES", str(tmp_path_factory.mktemp("built")))
        patch.setattr(healthy, "hosts_file", hosts_file)
        yield of


@pytest.fixture(scope="module")
def given(tmp_path_factory):
    """What a reader puts in the place of other words in capitals."""
    folder = tmp_path_factory.mktemp("given")
    shutil.copytree(ROOT / "tests" / "fixtures" / "fieldlike" / "ai_service", folder / "software" / "ai-service")
    git = ["git", "-C", str(folder / "software"), "-c", "user.name=reader", "-c", "user.email=reader@example.com"]
    for words in (["init", "-q", "-b", "main"], ["add", "-A"], ["commit", "-q", "-m", "all"], ["tag", "v2"]):
        subprocess.run([*git, *words], check=True)
    (folder / "vault.yml").write_text("{}\n")
    with chat.running() as server:
        yield {
            "URL": str(folder / "software"),
            "<url>": str(folder / "software"),
            "<vault-file>": str(folder / "vault.yml"),
            "<node>": "NODE",
            "<limit>": "NODE",
            "<mac>": "A",
            "<voter>,<voter>": "D,E",
            "<voter>": "A",
            "<survivors>": "A,B",
            "<lost-voters>": "C,D,E",
            "<reason>": "WHY",
            "<run>": "0",
            "<folder>": str(folder / "software" / "ai-service"),
            "FOLDER": str(folder / "software" / "ai-service"),
            "VAULT": str(folder / "vault.yml"),
            "ID": "latest",
            # The simulated nodes have their own inventory.
            "-i cluster.p2p.yml": "",
            # The scenario `releases` runs this step with the earlier release itself.
            f"{UNPACKED}playbooks": "playbooks",
            "playbooks": str(ROOT / "playbooks"),
            # The reader's own address.
            "p2p_notify=true": f"p2p_notify={server.address}",
        }


@pytest.fixture
def own_scheduler(tmp_path, monkeypatch):
    """Give the reader a home folder with a webhook file, and an empty crontab."""
    (tmp_path / ".ringrift_slack_webhook").write_text("http://127.0.0.1:9/hook\n")
    (tmp_path / "crontab").write_text("#!/bin/sh\n")
    (tmp_path / "crontab").chmod(0o755)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)


@pytest.mark.parametrize("command", printed())
def test_it_runs_as_printed(cluster, given, command, request):
    if "schedule" in command:
        request.getfixturevalue("own_scheduler")
    for words, meant in given.items():
        command = re.sub(rf"(?<!\w){words}(?!\w)", meant, command)
    program, *words = shlex.split(command)
    gone = re.search(r"p2p_gone=(\S+)", command)
    nodes = cluster(tuple(gone.group(1).split(",")) if gone else ())
    playbook = re.split("[./]", words[0].removesuffix(".yml"))[-1]
    if program == "ansible-playbook" and playbook not in LOOKING and "--check" not in words:
        words.append("--check")
    pauses = playbook == "pause"
    if pauses:
        nodes.says("run_pause", {"pause": {"who": "me", "why": "because", "since": "now"}, "done": []})
    done = nodes.run(program.partition("-")[2] or "adhoc", *words, place=nodes.folder)
    if pauses:
        (nodes.folder / "says" / "run_pause").unlink()
    assert done["status"] == 0, done["output"]


def test_no_message_names_a_playbook_that_cannot_be_run_by_that_name():
    """Where the collection is installed, nobody has its files at hand."""
    assert not [(path, text) for path, texts in MESSAGES.items() for text in texts if PLAYBOOK_FILE.search(text)]
