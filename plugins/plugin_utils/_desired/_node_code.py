# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Package the modules' code, so that it runs on nodes without Ansible.

The packages consist of the same files that the modules use, so all of them make the same decisions. The same files
always produce the same bytes.
"""

import base64
import functools
import hashlib
import io
import json
import posixpath
import re
import typing as t
import zipfile
import zlib
from pathlib import Path

PACKAGE = "ringrift_node"
_MODULE_UTILS = Path(__file__).resolve().parents[2] / "module_utils"
# The parts of `_node` that the lock guard needs. Changes to the other parts don't change the lock guard.
_NEEDED_BY_LOCKS = ("__init__", "command", "files", "safe_paths", "procfs", "records", "privileges", "users")
# Python's parser would delay each run. The unit tests compare the results of both.
_RELATIVE_IMPORT = re.compile(r"^ *from (\.+)([\w.]*) import (\([^)]*|.*)", re.MULTILINE)
_MAIN = """# As root: see {0}/{1}/{2}.py.
from {0}.{1} import {2}

raise SystemExit({2}.main())
"""


@functools.cache
def package() -> t.Mapping[str, bytes]:
    """Return the files of the Python package `ringrift_node`, with `_node` and `_locks`. Raises OSError."""
    return _sources("_node", "_locks")


def _sources(*folders: str) -> dict[str, bytes]:
    sources = sorted(path for folder in folders for path in (_MODULE_UTILS / folder).glob("[!.]*.py"))
    contents = {f"{PACKAGE}/{path.parent.name}/{path.name}": path.read_bytes() for path in sources}
    return {f"{PACKAGE}/__init__.py": b"", **contents}


@functools.cache
def lock_guard() -> bytes:
    """Return the zip archive for `python3 -I /etc/ringrift/lock_guard.pyz`. Raises OSError."""
    node_folder = f"{PACKAGE}/_node/"
    unneeded = {name for name in package() if name.startswith(node_folder) and Path(name).stem not in _NEEDED_BY_LOCKS}
    members = {name: content for name, content in package().items() if name not in unneeded}
    return _archive("_locks", "program", members, zipfile.ZIP_STORED)


@functools.cache
def undo() -> bytes:
    """Return the zip archive `/etc/ringrift/undo.pyz`, which rolls back without a controller. Raises OSError."""
    return _archive("_undo", "entry", needed_by("_undo.entry"), zipfile.ZIP_DEFLATED)


def runner() -> bytes:
    """Return the zip archive that runs a declared training. Raises OSError."""
    return _archive("_training", "program", needed_by("_training.program"), zipfile.ZIP_DEFLATED)


@functools.cache
def packed(entry_point: str) -> str:
    """Return the code of a direct call, in the form that `_observation/bootstrap.py` reads. Raises OSError."""
    sources = {path: content.decode("utf-8") for path, content in needed_by(entry_point).items()}
    return base64.b64encode(zlib.compress(json.dumps(sources).encode("ascii"))).decode("ascii")


@functools.cache
def version() -> str:
    """Return a name for the current state of all node code. Raises OSError."""
    return hashlib.sha256(b"".join(content for _path, content in sorted(all_sources().items()))).hexdigest()[:16]


def needed_by(entry_point: str) -> dict[str, bytes]:
    """Return the files of a module, such as `_cluster.lease`, and of all that it may import. Raises OSError."""
    available = all_sources()
    needed: dict[str, bytes] = {}
    pending = [f"{PACKAGE}/{entry_point.replace('.', '/')}.py"]
    while pending:
        path = pending.pop()
        if path in available and path not in needed:
            needed[path] = available[path]
            pending += _possible_imports(path, available[path].decode("utf-8"))
    return dict(sorted(needed.items()))


def _possible_imports(path: str, source: str) -> t.Iterator[str]:
    """Yield the paths that a module may import. Some don't exist, because an imported name need not be a module."""
    folder = posixpath.dirname(path)
    yield from (f"{PACKAGE}/__init__.py", f"{folder}/__init__.py")
    for dots, module, names in _RELATIVE_IMPORT.findall(source):
        origin = posixpath.normpath(posixpath.join(folder, *[".."] * (len(dots) - 1), *module.split(".")))
        yield from (f"{origin}.py", f"{origin}/__init__.py")
        yield from (f"{origin}/{name}.py" for name in re.findall(r"\w+", names))


@functools.cache
def all_sources() -> t.Mapping[str, bytes]:
    """Return all files of the Python package `ringrift_node`. Raises OSError."""
    return _sources(*(path.name for path in _MODULE_UTILS.glob("_[!_]*")))


def _archive(main_folder: str, main_module: str, members: t.Mapping[str, bytes], compression: int) -> bytes:
    """Return an archive that runs `main_module` in `main_folder`."""
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", compression) as archive:
        for name, content in {
            "__main__.py": _MAIN.format(PACKAGE, main_folder, main_module).encode("ascii"),
            **members,
        }.items():
            member = zipfile.ZipInfo(name, (1980, 1, 1, 0, 0, 0))
            member.external_attr = 0o644 << 16
            archive.writestr(member, content, compression)
    return packed.getvalue()
