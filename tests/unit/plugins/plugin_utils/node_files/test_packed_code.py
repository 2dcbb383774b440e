# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The code that is sent to a node for a direct call, compared with what Python's parser finds in the sources."""

from __future__ import annotations

import ast
import importlib.util

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._node_files import _node_code, _packed_code

SOURCES = _node_code.all_sources()


def statements(source):
    """Return the syntax tree with empty docstrings, and the line of each statement."""
    tree = ast.parse(source)
    for node in ast.walk(tree):
        if isinstance(node, (ast.Module, ast.ClassDef, ast.FunctionDef)) and ast.get_docstring(node):
            node.body[0].value.value = ""
    return ast.dump(tree), [node.lineno for node in ast.walk(tree) if isinstance(node, ast.stmt)]


def imported_paths(path):
    """Yield the files of the package that a module imports anywhere in its code."""
    package = path.rpartition("/")[0].replace("/", ".")
    for node in ast.walk(ast.parse(SOURCES[path])):
        if isinstance(node, ast.ImportFrom):
            origin = importlib.util.resolve_name("." * node.level + (node.module or ""), package).replace(".", "/")
            candidates = [f"{origin}.py", f"{origin}/__init__.py", *(f"{origin}/{name.name}.py" for name in node.names)]
            yield from SOURCES.keys() & candidates


def test_every_module_keeps_its_statements_and_their_lines():
    changed = [
        path
        for path, source in SOURCES.items()
        if statements(_packed_code.without_documentation(source.decode())) != statements(source)
    ]
    assert "ringrift_node/_observation/probe_runner.py" in SOURCES
    assert changed == []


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
    ],
)
def test_everything_that_a_sent_module_imports_is_sent(entry_point):
    sent = _packed_code.sources(entry_point)
    assert f"ringrift_node/{entry_point.replace('.', '/')}.py" in sent
    assert {imported for path in sent for imported in imported_paths(path)} <= sent.keys()


def test_modules_that_no_probe_imports_are_not_sent():
    unneeded = {"ringrift_node/_undo/program.py", "ringrift_node/_generation/store.py"}
    assert unneeded <= SOURCES.keys()
    assert unneeded.isdisjoint(_packed_code.sources("_observation.probe_runner"))


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ('# header\n"""One.\n\nTwo."""\nx = 1  # it\'s one\n', '\n""\n\n\nx = 1  \n'),
        ('def f():\n    """Say "a" # b."""\n', 'def f():\n    ""\n'),
        ('class A:\n    r"""Match \\d."""\n', 'class A:\n    r""\n'),
    ],
)
def test_comments_and_docstrings_are_removed(source, expected):
    assert _packed_code.without_documentation(source) == expected


@pytest.mark.parametrize(
    "source",
    [
        'SCRIPT = """#!/bin/sh\n# a comment of the script\n"""\n',
        'NAMES = frozenset(\n    """a b""".split()\n)\n',
        "PATTERN = '#.*'\n",
        'QUOTE = "\\"#"\n',
    ],
)
def test_other_strings_are_kept(source):
    assert _packed_code.without_documentation(source) == source
