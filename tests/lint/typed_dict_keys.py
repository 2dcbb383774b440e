# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A mypy plugin that rejects `record.get("key")` if the TypedDict has no such key.

mypy itself only checks `record["key"]`. Task results and stored reports have optional keys, which are read with `get`.
"""

from __future__ import annotations

import typing as t

from mypy import errorcodes
from mypy.plugin import MethodContext, Plugin
from mypy.plugins.default import typed_dict_get_callback
from mypy.typeops import try_getting_str_literals
from mypy.types import Type, TypedDictType


def check_get(context: MethodContext) -> Type:
    """Report unknown literal keys, and return the type that mypy infers without this plugin."""
    if isinstance(context.type, TypedDictType) and context.args and context.args[0]:
        for key in try_getting_str_literals(context.args[0][0], context.arg_types[0][0]) or ():
            if key not in context.type.items:
                message = f'TypedDict "{context.type.fallback.type.name}" has no key "{key}"'
                context.api.fail(message, context.context, code=errorcodes.TYPEDDICT_ITEM)
    return typed_dict_get_callback(context)


class TypedDictKeys(Plugin):
    """Checks the keys that are passed to `get`."""

    def get_method_hook(self, fullname: str) -> t.Callable[[MethodContext], Type] | None:
        """Return the check for calls of `get`."""
        return check_get if fullname == "typing.Mapping.get" else None


def plugin(_version: str) -> type[Plugin]:
    """Return the plugin. mypy calls this."""
    return TypedDictKeys
