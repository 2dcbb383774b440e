# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Looks at a node like the module `node_info`, but without Ansible's own library: loading that takes a node longer.

Ansible calls this a JSONARGS module, and puts the arguments in place of the marker at the end.
"""

import sys

if __name__ == "__main__":
    # The folder that this runs in may be a user's, and this may run as root.
    del sys.path[0]

import base64
import gc
import json
import os
import types
import zlib
from importlib.machinery import ModuleSpec


class Importer:
    """Imports from memory. A zip archive would need room on the disk, and Python compiles its modules twice."""

    def __init__(self, sources: "dict[str, str]") -> None:
        """`sources`: {path: text}"""
        self.sources = sources

    def find_spec(self, name: str, _path: object, _target: object = None) -> "ModuleSpec | None":
        base = name.replace(".", "/")
        path = next((path for path in (f"{base}.py", f"{base}/__init__.py") if path in self.sources), None)
        if path is None:
            return None
        return ModuleSpec(name, self, origin=path, is_package=path.endswith("/__init__.py"))  # type: ignore[arg-type]

    def create_module(self, _spec: ModuleSpec) -> None:
        """Leaves that to Python."""

    def exec_module(self, module: types.ModuleType) -> None:
        path = module.__spec__.origin  # type: ignore[union-attr]
        exec(compile(self.sources[str(path)], str(path), "exec"), vars(module))


def main(arguments: "dict[str, object]") -> None:
    """Prints the observation. `code` is what `_node_code.for_look` returns, the others are those of `node_info`."""
    # Nearly all that a look creates is needed until its end.
    gc.set_threshold(100_000)
    sys.meta_path.insert(0, Importer(json.loads(zlib.decompress(base64.b64decode(str(arguments["code"]))))))
    from ringrift_node._observation import table  # type: ignore[import-not-found]

    sys.stdout.write(json.dumps({"changed": False, "observation": table.observe(arguments)}))


if __name__ == "__main__":
    main(json.loads(r"""<<INCLUDE_ANSIBLE_MODULE_JSON_ARGS>>"""))
    sys.stdout.flush()
    # A look has nothing to clean up, and must not wait for a probe that hangs.
    os._exit(0)
