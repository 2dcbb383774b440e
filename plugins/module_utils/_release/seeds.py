# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the lists of seeds in an orchestrator's source, and which of them it uses."""

from __future__ import annotations

import ast
import itertools
import sys
import typing as t

from .._node.files import Files
from .._starts import invocation
from .rules import SEEDS_VARIABLE

if t.TYPE_CHECKING:
    from . import seed_literals

FOLDERS = ("scripts", "app")
EMBEDDED_PACKAGE = "current/ringrift_p2p"
_SKIPPED = frozenset(("__pycache__", "tests", "test", "node_modules", "venv", ".venv", ".git", "site-packages"))
MAXIMUM_FILES = 6000
SOURCE_LIMIT = 4 * 1024 * 1024


class SeedList(t.TypedDict):
    """A list of seeds in the orchestrator's source."""

    file: str
    line: int
    variable: str
    entries: list[str]
    in_effect: bool
    # Why the list can't be edited.
    refusal: str | None


class Source(t.NamedTuple):
    """A Python file that mentions the variable."""

    literals: list[seed_literals.Literal]
    # Whether it reads the variable.
    uses: bool = False
    # The modules that the variable may be imported from.
    imports: t.Sequence[str] = ()
    # The environment variables for seeds that the file mentions.
    names: t.Collection[str] = ()


def find_lists(texts: t.Mapping[str, bytes], environment: t.Mapping[str, str]) -> tuple[list[SeedList], set[str]]:
    """The lists of seeds in these files, and the environment variables for seeds that the files read.

    `texts` has the source of every file that mentions the variable. A list is in effect if its file or one that imports
    the variable uses it. Where the variable has a computed value as well, that counts if the environment has seeds.
    """
    sources = {path: _read_source(text) for path, text in sorted(texts.items())}
    used = _used_files(sources)
    found: list[SeedList] = []
    for path, source in sources.items():
        given = any(environment.get(name, "").strip() for name in source.names)
        computed = given and any(literal.refusal for literal in source.literals)
        found += [
            {
                "file": path,
                "line": literal.line,
                "variable": SEEDS_VARIABLE,
                "entries": literal.entries,
                "in_effect": path in used and not literal.scope and bool(literal.refusal) == computed,
                "refusal": literal.refusal,
            }
            for literal in source.literals
        ]
    return found, {name for path in used for name in sources[path].names}


def _read_source(text: bytes) -> Source:
    # Imported here because it is large and rarely needed.
    from . import seed_literals

    try:
        tree, literals = seed_literals.parse(seed_literals.decode(text)[0], SEEDS_VARIABLE)
    except seed_literals.SeedLiteralsError as exc:
        refusal = f"not Python that {sys.version.split()[0]} reads: {exc}"
        return Source([seed_literals.Literal(0, 0, "", False, [], refusal, None)])
    imports: list[str] = []
    local_names, modules, names = {SEEDS_VARIABLE}, set(), set()
    read: list[ast.Name | ast.Attribute] = []
    for node in ast.walk(tree):
        if isinstance(node, (ast.Name, ast.Attribute)) and isinstance(node.ctx, ast.Load):
            read.append(node)
        elif isinstance(node, (ast.Import, ast.ImportFrom)):
            for alias in node.names:
                modules.add(alias.name.rpartition(".")[2])
                if isinstance(node, ast.ImportFrom) and alias.name == SEEDS_VARIABLE:
                    imports.append((node.module or "").rpartition(".")[2])
                    local_names.add(alias.asname or alias.name)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and node.value in invocation.SEED_VARIABLES:
            names.add(node.value)
    # Such as `constants.BOOTSTRAP_SEEDS`. Any imported module may be meant.
    by_module = any(isinstance(node, ast.Attribute) and node.attr == SEEDS_VARIABLE for node in read)
    uses = by_module or any(isinstance(node, ast.Name) and node.id in local_names for node in read)
    return Source(literals, uses, [*imports, *(modules if by_module else ())], names)


def _used_files(read_sources: t.Mapping[str, Source]) -> set[str]:
    """The files whose value is used, by the file itself or by others that import it directly or indirectly."""
    stems: dict[str, list[str]] = {}
    for path in read_sources:
        name = path.rpartition("/")[2][:-3]
        stems.setdefault(path.rpartition("/")[0].rpartition("/")[2] if name == "__init__" else name, []).append(path)
    used: set[str] = set()
    waiting = [path for path, source in read_sources.items() if source.uses]
    while waiting:
        path = waiting.pop()
        if path in used:
            continue
        used.add(path)
        for module in read_sources[path].imports:
            waiting += [item for item in stems.get(module, []) if item != path]
    return used


def read(files: Files, path: str, environment: t.Mapping[str, str]) -> tuple[list[SeedList], set[str]]:
    """The result of `find_lists` for the source below an orchestrator's folder."""
    sources = (item for folder in FOLDERS for item in python_sources(files, f"{path}/{folder}"))
    texts = {name: data for name, data in sources if SEEDS_VARIABLE.encode() in data}
    # In all its releases, the embedded orchestrator reads its environment here.
    text = files.text(f"{path}/{EMBEDDED_PACKAGE}/configuration.py") or ""
    names = {name for name in invocation.SEED_VARIABLES if f'"{name}"' in text or f"'{name}'" in text}
    literals, read_names = find_lists(texts, environment) if texts else ([], set())
    return literals, read_names | names


def python_sources(files: Files, folder: str) -> t.Iterator[tuple[str, bytes]]:
    """The path and content of Python files below a folder, without tests and packages. At most MAXIMUM_FILES."""
    found = (name for name in files.walk(folder, _SKIPPED) if name.endswith(".py"))
    return files.contents(itertools.islice(found, MAXIMUM_FILES), SOURCE_LIMIT)
