# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The bootstrap program that runs a module's code without Ansible's module library (see `_direct_call`).

Ansible calls this kind of file a JSONARGS module, and replaces the marker at its end with the arguments.
"""

import sys

# The oldest Python that the nodes' code supports. This file must still compile on older ones, to refuse them.
MINIMUM_PYTHON = (3, 10)
MINIMUM_PYTHON_TEXT = ".".join(map(str, MINIMUM_PYTHON))

if __name__ == "__main__":
    if sys.version_info < MINIMUM_PYTHON:
        version = sys.version.split()[0]
        raise SystemExit(f"ringrift.p2p requires Python {MINIMUM_PYTHON_TEXT}, but {sys.executable} is {version}")
    # The script's folder may belong to a user while this runs as root, so nothing may be imported from it.
    del sys.path[0]

import base64
import contextlib
import gc
import hashlib
import importlib
import json
import os
import re
import stat
import types
import zlib
from importlib.machinery import ModuleSpec

# The node keeps the packed code of each entry point here, as `<version>-<entry point>`.
CODE_FOLDER = "/run/ringrift-p2p-code"
_CODE_FILE = re.compile(r"([0-9a-f]{16})-[\w.]+")


def _is_private(status: os.stat_result) -> bool:
    return status.st_uid == os.geteuid() and not status.st_mode & (stat.S_IWGRP | stat.S_IWOTH)


def _has_private_folder() -> bool:
    status = os.lstat(CODE_FOLDER)
    return stat.S_ISDIR(status.st_mode) and _is_private(status)


def read_code(name: str, digest: str) -> "bytes | None":
    """Return the kept code, if it has the controller's digest and nobody else could have written it."""
    path = f"{CODE_FOLDER}/{name}"
    with contextlib.suppress(OSError):
        status = os.lstat(path)
        if _has_private_folder() and stat.S_ISREG(status.st_mode) and _is_private(status):
            with open(path, "rb") as stream:
                code = stream.read()
            if hashlib.sha256(code).hexdigest() == digest:
                return code
    return None


def keep_code(name: str, code: bytes) -> None:
    """Keep the code for later calls, and delete that of other versions. A failure only costs the next upload."""
    path, draft = f"{CODE_FOLDER}/{name}", f"{CODE_FOLDER}/{name}.new"
    with contextlib.suppress(OSError):
        os.makedirs(CODE_FOLDER, 0o700, exist_ok=True)
        if not _has_private_folder():
            return
        for other in os.listdir(CODE_FOLDER):
            match = _CODE_FILE.fullmatch(other)
            # A killed call may have left its draft.
            if match and (not name.startswith(match[1]) or other == f"{name}.new"):
                os.unlink(f"{CODE_FOLDER}/{other}")
        with open(os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb", buffering=0) as stream:
            try:
                if stream.write(code) == len(code):
                    os.replace(draft, path)
            finally:
                if os.path.exists(draft):
                    os.unlink(draft)


class MemoryImporter:
    """Imports modules from memory. A zip archive would need disk space, and Python would compile each module twice."""

    def __init__(self, sources: "dict[str, str]") -> None:
        """Take `sources`, which maps each path to its source code."""
        self.sources = sources

    def find_spec(self, name: str, _path: object, _target: object = None) -> "ModuleSpec | None":
        base = name.replace(".", "/")
        path = next((path for path in (f"{base}.py", f"{base}/__init__.py") if path in self.sources), None)
        if path is None:
            return None
        spec = ModuleSpec(name, self, origin=path, is_package=path.endswith("/__init__.py"))  # type: ignore[arg-type]
        spec.has_location = True
        return spec

    def get_data(self, path: str) -> bytes:
        """Return the source of a module, for `pkgutil.get_data`."""
        return self.sources[path].encode()

    def create_module(self, _spec: ModuleSpec) -> None:
        """Let Python create the module in the default way."""

    def exec_module(self, module: types.ModuleType) -> None:
        path = module.__spec__.origin  # type: ignore[union-attr]
        exec(compile(self.sources[str(path)], str(path), "exec"), vars(module))


def _code_of(arguments: "dict[str, object]") -> "bytes | None":
    """Return the code that the controller has sent, with this call or with an earlier one."""
    if "code" not in arguments:
        return read_code(str(arguments["code_file"]), str(arguments["digest"]))
    code = str(arguments["code"]).encode("ascii")
    if "code_file" in arguments:
        keep_code(str(arguments["code_file"]), code)
    return code


def main(arguments: "dict[str, object]") -> None:
    """Print the result of the entry point. The arguments come from `_direct_call`."""
    # Garbage collection would be wasted, because nearly every object is needed until the end.
    gc.set_threshold(100_000)
    code = _code_of(arguments)
    if code is None:
        print(json.dumps({"needs_code": True}), flush=True)
        return
    importer = MemoryImporter(json.loads(zlib.decompress(base64.b64decode(code))))
    # Only the download of uv needs TLS. Elsewhere, this entry keeps `http.client` from loading that library.
    if "ringrift_node/_release/uv.py" not in importer.sources:
        sys.modules["ssl"] = None  # type: ignore[assignment]
    sys.meta_path.insert(0, importer)
    entry_point = importlib.import_module(f"ringrift_node.{arguments['entry_point']}")
    sys.stdout.write(json.dumps(entry_point.run(arguments["parameters"], bool(arguments.get("_ansible_check_mode")))))
    sys.stdout.flush()


if __name__ == "__main__":
    main(json.loads(r"""<<INCLUDE_ANSIBLE_MODULE_JSON_ARGS>>"""))
    # There is nothing to clean up, and a hung probe must not delay the exit.
    os._exit(0)
