# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds placeholder values for TypedDicts whose facts have not been collected yet."""

from __future__ import annotations

import sys
import typing as t

_Record = t.TypeVar("_Record")


def empty_record(record_type: t.Callable[..., _Record]) -> _Record:
    """Return an instance of a TypedDict in which every value is empty.

    A value is None if its type allows that, and otherwise False, 0, or an empty string or collection. A `Literal` has
    no empty value, so the caller must set it.
    """
    typed_dict: t.Any = record_type
    # The type hints are read as text, because some of them name types that only exist for type checks.
    hints = {key: hint.__forward_arg__ for key, hint in typed_dict.__annotations__.items()}
    return t.cast(
        _Record, {key: _empty_value(hint, vars(sys.modules[typed_dict.__module__])) for key, hint in hints.items()}
    )


def _empty_value(hint: str, namespace: t.Mapping[str, t.Any]) -> object:
    if hint.endswith("| None") or "Literal" in hint:
        return None
    if hint.startswith("list["):
        return []
    if hint.startswith("dict["):
        return {}
    return (
        empty_record(namespace[hint]) if hint in namespace else {"bool": False, "int": 0, "float": 0.0, "str": ""}[hint]
    )
