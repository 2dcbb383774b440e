# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pack the code of a direct call (`_direct_call`) for `_observation/bootstrap.py`.

Every call uploads it, so it only has the modules that its entry point imports, without comments and docstrings.
Regular expressions find these, because Python's parser would add a noticeable delay to each run. The unit tests compare
the result for every module with that of the parser.
"""

from __future__ import annotations

import base64
import functools
import json
import posixpath
import re
import typing as t
import zlib

from . import _node_code

_NEEDED_BY_BOOTSTRAP = "_observation.bytecode"
_TRIPLE_QUOTED = r'"""[^"\\]*(?:(?:\\.|"(?!""))[^"\\]*)*"""'
_OTHER_STRINGS = r"""'''.*?'''|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'"""
# All strings are matched, because a `#` inside one does not start a comment.
_STRING_OR_COMMENT = re.compile(
    rf"(?P<comment>#[^\n]*)|:\n +r?(?P<docstring>{_TRIPLE_QUOTED})|{_TRIPLE_QUOTED}|{_OTHER_STRINGS}", re.DOTALL
)
_MODULE_DOCSTRING = re.compile(rf"\s*r?(?P<docstring>{_TRIPLE_QUOTED})", re.DOTALL)
_RELATIVE_IMPORT = re.compile(r"^ *from (\.+)([\w.]*) import (\([^)]*|.*)", re.MULTILINE)


@functools.lru_cache(maxsize=None)
def packed(entry_point: str) -> str:
    """Return `sources` as compressed JSON in base64. Raises OSError."""
    return base64.b64encode(zlib.compress(json.dumps(sources(entry_point)).encode("ascii"))).decode("ascii")


def sources(entry_point: str) -> dict[str, str]:
    """Return `{path: code}` for a module, such as `_cluster.lease`, and all that it may import. Raises OSError."""
    available = _node_code.all_sources()
    needed: dict[str, str] = {}
    pending = [f"{_node_code.PACKAGE}/{name.replace('.', '/')}.py" for name in (entry_point, _NEEDED_BY_BOOTSTRAP)]
    while pending:
        path = pending.pop()
        if path in available and path not in needed:
            needed[path] = without_documentation(available[path].decode("utf-8"))
            pending += _possible_imports(path, needed[path])
    return needed


@functools.lru_cache(maxsize=None)
def without_documentation(source: str) -> str:
    """Remove the comments, and empty the docstrings. Every statement keeps its line number."""
    source = _STRING_OR_COMMENT.sub(_replacement, source)
    docstring = _MODULE_DOCSTRING.match(source)
    return _replacement(docstring) + source[docstring.end() :] if docstring else source


def _replacement(match: re.Match[str]) -> str:
    if match.lastgroup == "docstring":
        return match.string[match.start() : match.start("docstring")] + '""' + "\n" * match["docstring"].count("\n")
    return "" if match.lastgroup == "comment" else match.group()


def _possible_imports(path: str, source: str) -> t.Iterator[str]:
    """Yield the paths that a module may import. Some don't exist, because an imported name need not be a module."""
    folder = posixpath.dirname(path)
    yield from (f"{_node_code.PACKAGE}/__init__.py", f"{folder}/__init__.py")
    for dots, module, names in _RELATIVE_IMPORT.findall(source):
        origin = posixpath.normpath(posixpath.join(folder, *[".."] * (len(dots) - 1), *module.split(".")))
        yield from (f"{origin}.py", f"{origin}/__init__.py")
        yield from (f"{origin}/{name}.py" for name in re.findall(r"\w+", names))
