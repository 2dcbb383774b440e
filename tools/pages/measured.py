# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format the result of a benchmark or a drill as Markdown."""

import re
import textwrap
from typing import Any, TypedDict


class Table(TypedDict):
    """`rows` have as many cells as there are `columns`."""

    columns: list[str]
    rows: list[list[str]]


class Measurement(TypedDict):
    """What was measured, how, and on which machine. `missed` describes a missed bound, and is otherwise empty."""

    title: str
    method: str
    command: str
    machine: str
    day: str
    commit: str
    missed: str
    tables: list[Table]
    notes: list[str]


def _table(table: Table) -> str:
    headings = [_heading(column) for column in table["columns"]]
    lines = [headings, ["---"] * len(headings), *table["rows"]]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def _heading(column: str) -> str:
    """Return the heading of a column that may be named after a key in a benchmark's output."""
    text = "within bound" if column == "kept" else re.sub(r"\bcpu\b", "CPU", column)
    return text[:1].upper() + text[1:]


def _wrapped(text: str, indent: str = "") -> str:
    return textwrap.fill(text, 120, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False)


def section(measurement: Measurement) -> str:
    """Return a measurement with its method, its machine and its command."""
    facts = {"Machine": measurement["machine"], "Command": f"`{measurement['command']}`"}
    parts = [
        f"## {measurement['title']}",
        _wrapped(measurement["method"]),
        "\n".join(_wrapped(f"- {name}: {value}", "  ") for name, value in facts.items()),
        *map(_table, measurement["tables"]),
        _wrapped(f"**Missed:** {measurement['missed']}") if measurement["missed"] else "",
        *map(_wrapped, measurement["notes"]),
    ]
    return "\n\n".join(part for part in parts if part) + "\n"


def words(value: Any) -> str:
    """Format one figure."""
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, float):
        return f"{value:g}"
    if isinstance(value, dict):
        return ", ".join(f"{_name(key)} {words(item)}" for key, item in value.items())
    if isinstance(value, list):
        return ", ".join(map(words, value))
    return str(value)


def _name(key: str) -> str:
    return key.replace("_", " ")


def tables(figures: list[dict[str, Any]]) -> list[Table]:
    """Convert a benchmark's output to tables, with a row for each case, or for each figure if there is one case.

    Figures that only some cases have share the last column. A list of records becomes a table of its own.
    """
    found: list[Table] = []
    cases = []
    for figure in figures:
        plain = {}
        for key, value in figure.items():
            if isinstance(value, list) and value and all(isinstance(item, dict) for item in value):
                rows = [[words(cell) for cell in item.values()] for item in value]
                found.append({"columns": [_name(column) for column in value[0]], "rows": rows})
            else:
                plain[key] = value
        title = plain.pop("case", None) or plain.pop("benchmark", None) or ""
        cases.append((str(title), plain))
    if len(cases) == 1:
        rows = [[_name(key), words(value)] for key, value in cases[0][1].items() if key != "benchmark"]
        return [{"columns": ["figure", "value"], "rows": rows}, *found] if rows else found
    common = [key for key in cases[0][1] if all(key in plain for _title, plain in cases)] if cases else []
    rest = [{key: value for key, value in plain.items() if key not in common} for _title, plain in cases]
    columns = ["case", *map(_name, common), *(["other figures"] if any(rest) else [])]
    rows = [
        [title, *(words(plain[key]) for key in common), *([words(more)] if any(rest) else [])]
        for (title, plain), more in zip(cases, rest)
    ]
    return [{"columns": columns, "rows": rows}, *found] if rows else found
