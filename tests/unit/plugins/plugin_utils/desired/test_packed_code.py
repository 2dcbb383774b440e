# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The code that is sent to a node for a direct call, compared with what Python's parser finds in the sources."""

from __future__ import annotations

import ast
import functools
import importlib.util
import io
import json
import subprocess
import sys
import zipfile

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _direct_call, _node_code

SOURCES = _node_code.all_sources()


@functools.cache
def imported_paths(path):
    """Return the files of the package that a module imports anywhere in its code."""
    package, paths = path.rpartition("/")[0].replace("/", "."), set()
    for node in ast.walk(ast.parse(SOURCES[path])):
        if isinstance(node, ast.ImportFrom):
            origin = importlib.util.resolve_name("." * node.level + (node.module or ""), package).replace(".", "/")
            candidates = [f"{origin}.py", f"{origin}/__init__.py", *(f"{origin}/{name.name}.py" for name in node.names)]
            paths |= SOURCES.keys() & candidates
    return paths


@pytest.mark.parametrize(
    "entry_point",
    [
        "_observation.probe_runner",
        "_observation.evidence",
        "_service.alive",
        "_cluster.lease_request",
        "_cluster.health_wait",
        "_service.service_request",
        "_service.config_request",
        "_service.follow_request",
        "_service.locks_request",
        "_service.watch_request",
        "_release.checkout_request",
        "_trainer.steps",
        "_undo.entry",
    ],
)
def test_everything_that_a_sent_module_imports_is_sent(entry_point):
    sent = _node_code.needed_by(entry_point)
    assert f"ringrift_node/{entry_point.replace('.', '/')}.py" in sent
    assert {imported for path in sent for imported in imported_paths(path)} <= sent.keys()


@pytest.mark.parametrize("entry_point", ["_release.checkout_request", "_trainer.steps", "_observation.probe_runner"])
def test_every_sent_module_can_be_imported_in_a_direct_call(entry_point):
    names = [path.removesuffix(".py").replace("/", ".") for path in _node_code.needed_by(entry_point)]
    arguments = {"entry_point": entry_point, "code": _node_code.packed(entry_point), "parameters": {}}
    program = _direct_call.PROGRAM.decode().rpartition('if __name__ == "__main__"')[0]
    program += f"""
load = importlib.import_module
def load_all(_name):
    for name in {names}:
        load(name)
    sys.exit(0)
importlib.import_module = load_all
main(json.load(sys.stdin))
"""
    subprocess.run([sys.executable, "-c", program], input=json.dumps(arguments), text=True, check=True)


def test_modules_that_no_probe_imports_are_not_sent():
    unneeded = {"ringrift_node/_undo/program.py", "ringrift_node/_generation/store.py"}
    assert unneeded <= SOURCES.keys()
    assert unneeded.isdisjoint(_node_code.needed_by("_observation.probe_runner"))


def test_the_undo_program_only_contains_what_it_imports():
    members = set(zipfile.ZipFile(io.BytesIO(_node_code.undo())).namelist())
    assert members == {"__main__.py", *_node_code.needed_by("_undo.entry")}
    assert "ringrift_node/_observation/gpus.py" in SOURCES.keys() - members
