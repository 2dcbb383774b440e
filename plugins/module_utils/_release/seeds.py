# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the seed lists in an orchestrator's source, and determines which of them it uses."""

from __future__ import annotations

import ast
import itertools
import re
import sys
import typing as t

from .._node.files import Files
from .._ringrift.launch import SEED_VARIABLES

if t.TYPE_CHECKING:
    from . import seed_literals

SEEDS_VARIABLE = "BOOTSTRAP_SEEDS"
SOURCE_FOLDERS = ("scripts", "app")
_SKIPPED_FOLDERS = frozenset(("__pycache__", "tests", "test", "node_modules", "venv", ".venv", ".git", "site-packages"))
MAXIMUM_FILES = 6000
SOURCE_LIMIT = 4 * 1024 * 1024
# A `def` line and the lines after it that are indented further, close its parameters, or have no code.
_FUNCTION = re.compile(r"^( *)(?:async )?def .*\n(?:\1[ )].*\n| *(?:#.*|\r)?\n)*", re.MULTILINE)


class SeedList(t.TypedDict):
    """A seed list in the orchestrator's source."""

    file: str
    line: int
    variable: str
    entries: list[str]
    in_effect: bool
    # This is the reason if the list can't be edited.
    refusal: str | None


class SourceAnalysis(t.NamedTuple):
    """What one Python file does with the seeds variable."""

    literals: list[seed_literals.SeedLiteral]
    # This is true if the file reads the variable.
    uses: bool = False
    # The variable may be imported from these modules.
    imports: t.Sequence[str] = ()
    # The file mentions these environment variables for seeds.
    names: t.Collection[str] = ()


def find_lists(texts: t.Mapping[str, bytes], environment: t.Mapping[str, str]) -> tuple[list[SeedList], set[str]]:
    """Return the seed lists in these files, and the environment variables for seeds that the files read.

    `texts` has the source of every file that mentions the variable. A list is active if it is used by its own file or
    by one that imports the variable. If the variable also has a computed value, that value is the active one when the
    environment has seeds.
    """
    sources = {path: _analyze_source(text) for path, text in sorted(texts.items())}
    used = _used_files(sources)
    seed_lists: list[SeedList] = []
    for path, source in sources.items():
        has_environment_seeds = any(environment.get(name, "").strip() for name in source.names)
        computed = has_environment_seeds and any(literal.refusal for literal in source.literals)
        seed_lists += [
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
    return seed_lists, {name for path in used for name in sources[path].names}


def _analyze_source(text: bytes) -> SourceAnalysis:
    # Imported here, because it is large and rarely needed.
    from . import seed_literals

    try:
        tree, literals = _parse(seed_literals.decode(text)[0])
    except seed_literals.SeedLiteralsError as exc:
        refusal = f"Python {sys.version.split()[0]} can't parse this file: {exc}"
        return SourceAnalysis([seed_literals.SeedLiteral(0, 0, "", False, [], refusal, None)])
    imports: list[str] = []
    local_names, modules, names = {SEEDS_VARIABLE}, set(), set()
    loads: list[ast.Name | ast.Attribute] = []
    for node in ast.walk(tree):
        if isinstance(node, (ast.Name, ast.Attribute)) and isinstance(node.ctx, ast.Load):
            loads.append(node)
        elif isinstance(node, (ast.Import, ast.ImportFrom)):
            for alias in node.names:
                modules.add(alias.name.rpartition(".")[2])
                if isinstance(node, ast.ImportFrom) and alias.name == SEEDS_VARIABLE:
                    imports.append((node.module or "").rpartition(".")[2])
                    local_names.add(alias.asname or alias.name)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and node.value in SEED_VARIABLES:
            names.add(node.value)
    # The variable may be read as an attribute, such as `constants.BOOTSTRAP_SEEDS`, of any imported module.
    by_module = any(isinstance(node, ast.Attribute) and node.attr == SEEDS_VARIABLE for node in loads)
    uses = by_module or any(isinstance(node, ast.Name) and node.id in local_names for node in loads)
    return SourceAnalysis(literals, uses, [*imports, *(modules if by_module else ())], names)


def _parse(source: str) -> tuple[ast.Module, list[seed_literals.SeedLiteral]]:
    """Return a tree with all code that concerns the seeds, and the seed lists. Raises SeedLiteralsError."""
    from . import seed_literals

    try:
        tree, literals = seed_literals.parse(_without_unrelated_functions(source), SEEDS_VARIABLE)
    except seed_literals.SeedLiteralsError:
        return seed_literals.parse(source, SEEDS_VARIABLE)
    # A list can only be edited if its whole file can be parsed.
    return tree, seed_literals.find_in(source, SEEDS_VARIABLE) if literals else []


def _without_unrelated_functions(source: str) -> str:
    """Empty the functions that can't concern the seeds. Parsing all of RingRift's 14,000 lines would be slow."""
    aliases = re.findall(rf"{SEEDS_VARIABLE}[\s\\]+as[\s\\]+(\w+)", source)
    words = [SEEDS_VARIABLE, *SEED_VARIABLES, *aliases]

    def replacement(function: re.Match[str]) -> str:
        text = function[0]
        splits_string = text.count('"""') % 2 or text.count("'''") % 2
        return text if splits_string or any(word in text for word in words) else f"{function[1]}def _(): pass\n"

    return _FUNCTION.sub(replacement, source)


def _used_files(sources: t.Mapping[str, SourceAnalysis]) -> set[str]:
    """Return the files whose value is used, either by the file itself or by others that import it, even indirectly."""
    paths_by_module: dict[str, list[str]] = {}
    for path in sources:
        name = path.rpartition("/")[2][:-3]
        paths_by_module.setdefault(
            path.rpartition("/")[0].rpartition("/")[2] if name == "__init__" else name, []
        ).append(path)
    used: set[str] = set()
    pending = [path for path, source in sources.items() if source.uses]
    while pending:
        path = pending.pop()
        if path in used:
            continue
        used.add(path)
        for module in sources[path].imports:
            pending += [imported for imported in paths_by_module.get(module, []) if imported != path]
    return used


def read(files: Files, path: str, environment: t.Mapping[str, str]) -> tuple[list[SeedList], set[str]]:
    """Apply `find_lists` to the source below an orchestrator's folder."""
    sources = (source for folder in SOURCE_FOLDERS for source in python_sources(files, f"{path}/{folder}"))
    texts = {name: data for name, data in sources if SEEDS_VARIABLE.encode() in data}
    return find_lists(texts, environment) if texts else ([], set())


def python_sources(files: Files, folder: str) -> t.Iterator[tuple[str, bytes]]:
    """Yield the path and content of up to MAXIMUM_FILES Python files below a folder, without tests and libraries."""
    paths = (name for name in files.walk(folder, _SKIPPED_FOLDERS) if name.endswith(".py"))
    return files.contents(itertools.islice(paths, MAXIMUM_FILES), SOURCE_LIMIT)
