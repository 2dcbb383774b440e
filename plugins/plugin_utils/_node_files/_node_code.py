# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The modules' code for nodes, as files that run there without Ansible.

It is made of the same files that the modules use, so that all of them decide alike. The same files always make the same
bytes.
"""

from __future__ import annotations

import base64
import functools
import io
import json
import typing as t
import zipfile
import zlib
from pathlib import Path

PACKAGE = "ringrift_node"
_MODULE_UTILS = Path(__file__).resolve().parents[2] / "module_utils"
# The parts of `_node` that the lock guard needs. Changes of the others don't change it.
_NEEDED_BY_LOCKS = ("__init__", "command", "files", "places", "procfs", "records", "rights", "users")
_MAIN = """# As root: see {0}/{1}/program.py.
from {0}.{1} import program

raise SystemExit(program.main())
"""


@functools.lru_cache(maxsize=None)
def package() -> t.Mapping[str, bytes]:
    """`{path: content}` of the Python package `ringrift_node`, with `_node` and `_locks`. Raises OSError."""
    return _sources("_node", "_locks")


def _sources(*folders: str) -> dict[str, bytes]:
    sources = sorted(path for folder in folders for path in (_MODULE_UTILS / folder).glob("[!.]*.py"))
    found = {f"{PACKAGE}/{path.parent.name}/{path.name}": path.read_bytes() for path in sources}
    return {f"{PACKAGE}/__init__.py": b"", **found}


@functools.lru_cache(maxsize=None)
def lock_guard() -> bytes:
    """The lock guard: a zip archive for `python3 -I /etc/ringrift/lock_guard.pyz`. Raises OSError."""
    node = f"{PACKAGE}/_node/"
    left_out = {name for name in package() if name.startswith(node) and Path(name).stem not in _NEEDED_BY_LOCKS}
    members = {name: content for name, content in package().items() if name not in left_out}
    return _archive("_locks", members, zipfile.ZIP_STORED)


@functools.lru_cache(maxsize=None)
def undo() -> bytes:
    """The way back without a controller: a zip archive for `python3 -I /etc/ringrift/undo.pyz`. Raises OSError."""
    return _archive("_undo", _all_sources(), zipfile.ZIP_DEFLATED)


def for_look() -> str:
    """What `_observation/sent.py` imports from: {path: text} as JSON, compressed, in base64. Raises OSError."""
    texts = {path: content.decode("utf-8") for path, content in _all_sources().items()}
    return base64.b64encode(zlib.compress(json.dumps(texts).encode("ascii"))).decode("ascii")


def _all_sources() -> dict[str, bytes]:
    return _sources(*(path.name for path in _MODULE_UTILS.glob("_[!_]*") if path.name != "_released"))


def _archive(started: str, members: t.Mapping[str, bytes], compression: int) -> bytes:
    """An archive that runs `program.py` in the folder `started`."""
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", compression) as archive:
        for name, content in {"__main__.py": _MAIN.format(PACKAGE, started).encode("ascii"), **members}.items():
            member = zipfile.ZipInfo(name, (1980, 1, 1, 0, 0, 0))
            member.external_attr = 0o644 << 16
            archive.writestr(member, content, compression)
    return packed.getvalue()
