# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds seed lists in Python source by parsing it. `seed_edit` edits these lists. The functions are pure."""

from __future__ import annotations

import ast
import io
import re
import tokenize
import typing as t

NEWLINE = re.compile(r"\r\n|\r|\n")
_MUTATORS = frozenset(("append", "clear", "extend", "insert", "pop", "remove", "reverse", "sort"))


class SeedLiteralsError(ValueError):
    """The source is not valid Python. The message gives the location and the reason."""


class ListEntry(t.NamedTuple):
    """An entry of a literal, with its offsets in the text."""

    value: str
    start: int
    end: int


class ListSpan(t.NamedTuple):
    """A list or tuple. `start` and `end` are the offsets of its content, without the brackets."""

    start: int
    end: int
    items: list[ListEntry]
    is_tuple: bool


class SeedLiteral(t.NamedTuple):
    """An assignment to the variable. Line and column start at 1. `refusal` is the reason if it can't be edited."""

    line: int
    column: int
    scope: str
    annotated: bool
    entries: list[str]
    refusal: str | None
    container: ListSpan | None


def decode(source: bytes) -> tuple[str, str]:
    """Return the text and the encoding of Python source, without changing its newlines. Raises SeedLiteralsError."""
    try:
        encoding = tokenize.detect_encoding(io.BytesIO(source).readline)[0]
        text = source.decode(encoding)
    except (SyntaxError, UnicodeDecodeError, LookupError) as exc:
        raise SeedLiteralsError(f"it can't be decoded: {exc}") from exc
    if text.encode(encoding) != source:
        raise SeedLiteralsError(f"it can't be written back unchanged in its encoding {encoding}")
    return text, encoding


class _AssignmentFinder(ast.NodeVisitor):
    """Collects every assignment to the variable, and every in-place change of it."""

    def __init__(self, text: str, variable: str) -> None:
        self._text = text
        self._line_starts = [0] + [match.end() for match in NEWLINE.finditer(text)]
        self._variable = variable
        self._scope: list[str] = []
        self.literals: list[SeedLiteral] = []

    def _is_variable(self, node: ast.AST) -> bool:
        return isinstance(node, ast.Name) and node.id == self._variable

    def _visit_scope(self, node: ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef) -> None:
        # RingRift's orchestrator is a single file of 14,000 lines, so functions that do not mention the variable are
        # skipped.
        if self._variable in self._text[slice(*self._span(node))]:
            self._scope.append(node.name)
            self.generic_visit(node)
            self._scope.pop()

    visit_FunctionDef = visit_AsyncFunctionDef = visit_ClassDef = _visit_scope

    def _visit_assignment(self, node: ast.Assign | ast.AnnAssign | ast.NamedExpr) -> None:
        if node.value is None or self._variable not in self._text[slice(*self._span(node))]:
            return
        for target in node.targets if isinstance(node, ast.Assign) else [node.target]:
            if self._is_variable(target):
                self._add_value(node.value, isinstance(node, ast.AnnAssign))
            else:
                self.visit(target)
        self.visit(node.value)

    visit_Assign = visit_AnnAssign = visit_NamedExpr = _visit_assignment

    def visit_Name(self, node: ast.Name) -> None:
        if self._is_variable(node) and isinstance(node.ctx, ast.Store):
            self._add(node, refusal="not a plain assignment")

    def visit_Subscript(self, node: ast.Subscript) -> None:
        if self._is_variable(node.value) and isinstance(node.ctx, ast.Store):
            self._add(node, refusal="changed in place")
        self.generic_visit(node)

    def visit_Attribute(self, node: ast.Attribute) -> None:
        if self._is_variable(node.value) and node.attr in _MUTATORS:
            self._add(node, refusal="changed in place")
        self.generic_visit(node)

    def _add_value(self, node: ast.expr, annotated: bool) -> None:
        if isinstance(node, (ast.IfExp, ast.BoolOp)):
            for value in node.values if isinstance(node, ast.BoolOp) else (node.body, node.orelse):
                self._add_value(value, annotated)
            return
        start, end = self._span(node)
        # Only text between brackets can be edited, and the tuple `"a", "b"` has no brackets.
        if isinstance(node, (ast.List, ast.Tuple)) and self._text[start] in "[(":
            values = [entry.value for entry in node.elts if isinstance(entry, ast.Constant)]
            texts = [value for value in values if isinstance(value, str)]
            if len(texts) == len(node.elts):
                items = [ListEntry(text, *self._span(entry)) for text, entry in zip(texts, node.elts)]
                container = ListSpan(start + 1, end - 1, items, isinstance(node, ast.Tuple))
                self._add(node, annotated, container)
                return
        self._add(node, annotated, refusal="not a plain list of strings")

    def _add(
        self, node: ast.expr, annotated: bool = False, container: ListSpan | None = None, refusal: str | None = None
    ) -> None:
        column = self._span(node)[0] - self._line_starts[node.lineno - 1] + 1
        entries = [item.value for item in container.items] if container else []
        self.literals.append(
            SeedLiteral(node.lineno, column, ".".join(self._scope), annotated, entries, refusal, container)
        )

    def _span(self, node: ast.expr | ast.stmt) -> tuple[int, int]:
        """Return the start and end offsets of a node in the text."""
        end_line, end_column = node.end_lineno or node.lineno, node.end_col_offset or node.col_offset
        return self._offset(node.lineno, node.col_offset), self._offset(end_line, end_column)

    def _offset(self, line: int, column: int) -> int:
        """Convert a position from `ast`, whose columns count UTF-8 bytes, to an offset in the text."""
        start = self._line_starts[line - 1]
        # `column` bytes are at most `column` characters.
        return start + len(self._text[start : start + column].encode("utf-8")[:column].decode("utf-8"))


def parse(text: str, variable: str) -> tuple[ast.Module, list[SeedLiteral]]:
    """Return the syntax tree and every assignment to `variable`. Raises SeedLiteralsError."""
    finder = _AssignmentFinder(text, variable)
    try:
        tree = ast.parse(text, "source")
        finder.visit(tree)
    except RecursionError as exc:
        raise SeedLiteralsError("it is nested too deeply") from exc
    except (SyntaxError, ValueError, MemoryError) as exc:
        raise SeedLiteralsError(f"it can't be parsed: {str(exc) or type(exc).__name__}") from exc
    return tree, sorted(finder.literals, key=lambda literal: (literal.line, literal.column))


def find_in(text: str, variable: str) -> list[SeedLiteral]:
    """Return every assignment to `variable` in a text. Raises SeedLiteralsError if it can't be parsed."""
    return parse(text, variable)[1]


def find(source: bytes, variable: str) -> list[SeedLiteral]:
    """Return every assignment to `variable` in the bytes of a file. Raises SeedLiteralsError."""
    return find_in(decode(source)[0], variable)
