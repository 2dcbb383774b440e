# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`make drift` looks both ways, and what we know of RingRift has one place."""

from __future__ import annotations

import ast
import pathlib
import re

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import api
from ansible_collections.ringrift.p2p.plugins.module_utils._node import command
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import launch, layout, log
from ansible_collections.ringrift.p2p.tools.drift import run as drift

ROOT = pathlib.Path(__file__).resolve().parents[3]
SOURCE = f"""
app.router.add_get("{api.HEALTH}", health)
app.router.add_post("{api.ELECTION_RESET}", reset)
os.environ.get("{launch.RAFT_VARIABLE}")
logger.info("{log.FORCED_MESSAGE} yes")
logger.info(f"Rejected claim from unknown node: {{node}}")
"""
ROUTE = re.compile(r"(^|[ (])/(health|status|loops|work|models|election|admin|raft)\b(?!\.)")


@pytest.fixture
def script(tmp_path, monkeypatch):
    path = tmp_path / "ai-service" / layout.SCRIPT
    (tmp_path / "ai-service" / layout.ACCESS_POLICY).parent.mkdir(parents=True)
    (tmp_path / "ai-service" / layout.ACCESS_POLICY).write_text("raise SystemExit('this code must not run')")
    path.write_text(SOURCE)
    (tmp_path / "known.json").write_text("{}")
    monkeypatch.setattr(drift, "KNOWN", tmp_path / "known.json")
    assert drift.main([str(tmp_path), "--record"]) == 0
    return path


def test_it_is_silent_for_the_known_state(script, tmp_path, capsys):
    assert drift.main([str(tmp_path)]) == 0
    assert capsys.readouterr().out == ""


@pytest.mark.parametrize(
    ("old", "new", "line"),
    [
        (api.ELECTION_RESET, "/election/forget", f"gone: route {api.ELECTION_RESET}"),
        (api.ELECTION_RESET, "/election/forget", "new route: /election/forget"),
        (launch.RAFT_VARIABLE, f"{launch.RAFT_VARIABLE}_V2", f"gone: setting {launch.RAFT_VARIABLE}"),
        (launch.RAFT_VARIABLE, "RINGRIFT_NEW_AUTOSTART", "new switch: RINGRIFT_NEW_AUTOSTART"),
        (log.FORCED_MESSAGE, "forced", f"gone: log phrase {log.FORCED_MESSAGE}"),
        ("unknown node", "stranger", "gone: log phrase Rejected claim from unknown node:"),
        ("os.environ", 'parser.add_argument("--new-flag")\nos.environ', "new switch: --new-flag"),
    ],
)
def test_it_lists_a_change(script, tmp_path, capsys, old, new, line):
    script.write_text(SOURCE.replace(old, new))
    assert drift.main([str(tmp_path)]) == 1
    assert line in capsys.readouterr().out.splitlines()


@pytest.mark.parametrize(
    ("old", "new", "line"),
    [
        ('"estimated_elo"', '"elo"', "gone: key of the metrics estimated_elo"),
        ('"base_lr"', '"rate"', "gone: key of the metrics base_lr"),
        ("default=1e-4", "default=5e-5", "gone: default of the loop --lr=1e-4"),
    ],
)
def test_it_lists_a_change_of_the_loop(script, tmp_path, capsys, old, new, line):
    loop = tmp_path / "ai-service" / layout.TRAINING_LOOP
    loop.write_text('ap.add_argument("--lr", type=float, default=1e-4)\nrow = {"estimated_elo": 1, "base_lr": 2}')
    drift.main([str(tmp_path), "--record"])
    loop.write_text(loop.read_text().replace(old, new))
    assert drift.main([str(tmp_path)]) == 1
    assert capsys.readouterr().out.splitlines() == [line]


def test_another_folder_is_refused(tmp_path, capsys):
    with pytest.raises(SystemExit):
        drift.main([str(tmp_path)])
    assert "is no checkout of RingRift" in capsys.readouterr().err


def texts_of(path):
    """Return the strings in a file's code, without its docstrings and its documentation."""
    tree = ast.parse(path.read_text())
    nodes = list(ast.walk(tree))
    prose = [node.value for node in nodes if isinstance(node, ast.Expr)]
    for node in tree.body:
        if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) in ("DOCUMENTATION", "EXAMPLES", "RETURN"):
            prose.append(node.value)
    # A path or a URL goes on after a placeholder.
    for node in nodes:
        if isinstance(node, ast.JoinedStr):
            yield "".join(part.value if isinstance(part, ast.Constant) else "x" for part in node.values)
            prose += node.values
    skipped = set(map(id, prose))
    for node in nodes:
        if isinstance(node, ast.Constant) and isinstance(node.value, str) and id(node) not in skipped:
            yield node.value


def test_routes_and_variables_have_one_place():
    places = (pathlib.Path(api.__file__).resolve(), *pathlib.Path(launch.__file__).resolve().parent.glob("*.py"))
    offenders = [
        f"{path.relative_to(ROOT)}: {text}"
        for path in (ROOT / "plugins").rglob("*.py")
        if path not in places and path.parent.name != "_locks"
        for text in texts_of(path)
        if "RINGRIFT_" in text or ROUTE.search(text)
    ]
    assert offenders == []


def test_the_keepers_own_copies_are_those_of_that_place():
    text = "\n".join(texts_of(ROOT / "roles/orchestrator/files/keeper.py"))
    assert set(re.findall(r"RINGRIFT_\w+", text)) <= drift.texts_in(launch)
    routes = set(re.findall(r"GET (/\S*) HTTP", (ROOT / "roles/orchestrator/files/keeper.py").read_text()))
    assert routes and routes <= drift.texts_in(api)


def test_the_lock_guards_own_copies_are_those_of_that_place():
    texts = [text for path in (ROOT / "plugins/module_utils/_locks").glob("*.py") for text in texts_of(path)]
    assert set(re.findall(r"GET (/\S*) HTTP", "\n".join(texts))) == {api.HEALTH}
    assert re.fullmatch(command.ORCHESTRATOR_SCRIPTS, pathlib.Path(layout.SCRIPT).name)
