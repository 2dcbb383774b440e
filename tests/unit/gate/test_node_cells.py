# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tests of node code import nothing that a node's Python lacks, so that `make matrix` can run them there."""

from __future__ import annotations

import ast
from pathlib import Path

from ansible_collections.ringrift.p2p.tests.unit.conftest import MARKED

ROOT = Path(__file__).resolve().parents[3]
COLLECTION = "ansible_collections.ringrift.p2p."
CONTROLLER_ONLY = (f"{COLLECTION}plugins.plugin_utils", f"{COLLECTION}plugins.action", "yaml", "jinja2", "jsonschema")


def imported_names(path):
    for statement in ast.parse(path.read_text(encoding="utf-8"), feature_version=(3, 10)).body:
        if isinstance(statement, ast.Import):
            yield from (alias.name for alias in statement.names)
        elif isinstance(statement, ast.ImportFrom):
            yield statement.module
            yield from (f"{statement.module}.{alias.name}" for alias in statement.names)


def test_neither_they_nor_their_helpers_import_the_controllers_code():
    places = [ROOT / "tests" / "unit" / name for name in MARKED["node"].split()]
    pending = [path for place in places for path in (place.rglob("*.py") if place.is_dir() else [place])]
    seen, offenders = set(pending), set()
    while pending:
        path = pending.pop()
        for name in imported_names(path):
            helper = ROOT / f"{name.removeprefix(COLLECTION).replace('.', '/')}.py"
            if name.startswith(CONTROLLER_ONLY):
                offenders.add(str(path.relative_to(ROOT)))
            elif name.startswith(f"{COLLECTION}tests.") and helper.exists() and helper not in seen:
                seen.add(helper)
                pending.append(helper)
    assert ROOT / "tests" / "simulation" / "simulated_node.py" in seen
    assert not offenders, "call the controller's code through tests/unit/controller_code.py"
