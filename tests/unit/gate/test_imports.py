# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No file imports a test file. What several tests use is in `tests/support/`."""

from __future__ import annotations

import ast
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]
# These run with the code and the tests of earlier releases.
EARLIER_RELEASES = ROOT / "tests" / "fixtures" / "released" / "writers"


def imported_tests(source):
    """Return the imported names that contain a test file or a test."""
    names = []
    # The name of a test function is not imported where it is defined.
    may_import = "test_" in source.replace("def test_", "")
    for statement in ast.walk(ast.parse(source)) if may_import else ():
        if isinstance(statement, ast.Import):
            names += [alias.name for alias in statement.names]
        elif isinstance(statement, ast.ImportFrom):
            names += [f"{statement.module}.{alias.name}" for alias in statement.names]
    return [name for name in names if any(part.startswith("test_") for part in name.split("."))]


@pytest.mark.parametrize("source", ["import a.test_b", "from a import test_b as b", "from .test_b import c"])
def test_each_form_of_import_is_found(source):
    assert imported_tests(source)


def test_no_file_imports_a_test_file():
    paths = [path for folder in ("tests", "tools", "molecule") for path in (ROOT / folder).rglob("*.py")]
    assert len(paths) > 200
    sources = {path: path.read_text(encoding="utf-8") for path in paths if path.parent != EARLIER_RELEASES}
    offenders = [str(path.relative_to(ROOT)) for path, source in sources.items() if imported_tests(source)]
    assert not offenders, "move what they import into tests/support/"
