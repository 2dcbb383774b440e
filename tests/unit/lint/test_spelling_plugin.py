# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""With the project's configuration, mypy rejects a misspelt key that is passed to `get`."""

from __future__ import annotations

import pathlib
import subprocess
import sys

import pytest

pytestmark = pytest.mark.slow

ROOT = pathlib.Path(__file__).parents[3]
SOURCE = """\
from typing import Any, Literal, TypedDict
State = Literal["up", "down", "busy"]
class Result(TypedDict, total=False):
    failed: bool
UNTYPED = ("up", "down")
def check(result: Result, state: State, states: list[State], arguments: Any) -> None:
    failed: bool = result.get("failed", False)
    print("failed" in result, state in ("up", "down"), {"up"} & set(states), state.startswith("do"), "ow" in state)
    print(result.get("fialed"))
    print("fialed" in result)
    print(state in ("up", "dwon"))
    print({"up", "dwon"} & set(states))
    print({"dwon"}.isdisjoint(states))
    print(states == ["dwon"])
    print(state.startswith("dw"))
    print(state in UNTYPED)
    print("wo" in state)
    print("ow" in states)
    print(arguments.get("stat"))
    print(arguments["state"] == "dwon")
    print(arguments["state"] == "up", "state" in arguments)
DOCUMENTATION = \"""options: {state: {choices: [up, down]}}\"""
"""


# In a plugin, a word without a type is compared with the collection's other words.
UNTYPED = """\
def check(result):  # type: ignore[no-untyped-def]
    print(result["changed"], result.get("stdout"), {"a_new_key": 1})
    print(result["chnaged"])
    print(result.get("stdot"))
    print({"unreachible": True})
"""


@pytest.mark.parametrize(
    ("path", "source", "lines"), [("sample.py", SOURCE, range(9, 21)), ("plugins/sample.py", UNTYPED, range(3, 6))]
)
def test_only_the_misspelt_words_are_errors(tmp_path, path, source, lines):
    pytest.importorskip("mypy")
    (tmp_path / "plugins").mkdir()
    (tmp_path / path).write_text(source)
    command = [sys.executable, "-m", "mypy", "--cache-dir", str(tmp_path / "cache"), str(tmp_path / path)]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    errors = {int(line.split(":")[1]) for line in done.stdout.splitlines() if ": error: " in line}
    assert errors == set(lines), done.stdout + done.stderr
