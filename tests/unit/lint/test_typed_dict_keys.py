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
from typing import TypedDict
class Result(TypedDict, total=False):
    failed: bool
def check(result: Result) -> None:
    failed: bool = result.get("failed", False)
    result.get("fialed")
"""


def test_only_the_misspelt_key_is_an_error(tmp_path):
    pytest.importorskip("mypy")
    (tmp_path / "sample.py").write_text(SOURCE)
    command = [sys.executable, "-m", "mypy", "--cache-dir", str(tmp_path / "cache"), str(tmp_path / "sample.py")]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    errors = [line.partition("sample.py:")[2] for line in done.stdout.splitlines() if ": error: " in line]
    assert errors == ['6: error: TypedDict "Result" has no key "fialed"  [typeddict-item]'], done.stderr
