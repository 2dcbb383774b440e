# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The JSON schemas of `report.json` and `plan.json`, from the types in `_records/_types.py`."""

import json
import typing as t

from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _catalogue
from ansible_collections.ringrift.p2p.plugins.plugin_utils._records import _types

# Objects that may have further keys.
OPEN = (_types.Activity, _types.ReportedFinding, _types.NodeSummary, _types.ReportedRun)
PLAIN = {str: {"type": "string"}, bool: {"type": "boolean"}, int: {"type": "integer", "minimum": 0}}
PLAIN.update({float: {"type": "number"}, object: {}, t.Any: {}})


def of(kind: t.Any, objects: dict[str, t.Any]) -> dict[str, t.Any]:
    """The schema of a type. An annotation is its description, or more of the schema. Its records go to `objects`."""
    outer, inner = t.get_origin(kind), t.get_args(kind)
    if outer is t.Annotated:
        found = of(inner[0], objects)
        for more in inner[1:]:
            found = {**found, **({"description": more} if isinstance(more, str) else more)}
        return found
    if kind == _types.Code:
        objects["Code"] = {"enum": list(inner)}
        return {"$ref": "#/$defs/Code"}
    if kind == _catalogue.Cause:
        # The report of an earlier release may have a retired cause.
        return {"enum": [*inner, *_catalogue.RETIRED_CAUSES]}
    if outer is t.Literal:
        return {"enum": list(inner)}
    if outer is t.Union:
        if t.get_origin(inner[0]) is t.Literal:
            return {"enum": [*t.get_args(inner[0]), None]}
        if len(inner) > 2:
            return {"anyOf": [{"type": "null"} if item is type(None) else of(item, objects) for item in inner]}
        found = of(inner[0], objects)
        return {**found, "type": [found["type"], "null"]} if "type" in found else {"anyOf": [found, {"type": "null"}]}
    if outer is list:
        return {"type": "array", "items": of(inner[0], objects)}
    if outer:
        return {"type": "object", "additionalProperties": of(inner[1], objects)}
    if kind in PLAIN:
        return PLAIN[kind]
    if kind.__name__ not in objects:
        objects[kind.__name__] = _record(kind, objects)
    return {"$ref": f"#/$defs/{kind.__name__}"}


def _record(kind: t.Any, objects: dict[str, t.Any]) -> dict[str, t.Any]:
    hints = t.get_type_hints(kind, include_extras=True)
    optional = {name for name, hint in hints.items() if t.get_origin(hint) is t.NotRequired}
    return {
        "type": "object",
        "properties": {
            name: of(t.get_args(hint)[0] if name in optional else hint, objects) for name, hint in hints.items()
        },
        "required": [name for name in hints if name not in optional],
        "additionalProperties": kind in OPEN,
    }


def page(name: str, kind: t.Any) -> str:
    """The text of a schema file."""
    head = {"$schema": "https://json-schema.org/draft/2020-12/schema", "title": f"{name} of ringrift.p2p"}
    objects: dict[str, t.Any] = {}
    return json.dumps({**head, **_record(kind, objects), "$defs": objects}, indent=2) + "\n"
