# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The bootstrap program that observes a node like the module `node_info`, but without Ansible's module library.

Loading that library would take a node longer than the observation's own code. Ansible calls this kind of file a
JSONARGS module, and replaces the marker at its end with the arguments.
"""

import sys

if __name__ == "__main__":
    # The script's folder may belong to a user while this runs as root, so nothing may be imported from it.
    del sys.path[0]

import base64
import gc
import json
import os
import types
import zlib
from importlib.machinery import ModuleSpec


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
        return ModuleSpec(name, self, origin=path, is_package=path.endswith("/__init__.py"))  # type: ignore[arg-type]

    def create_module(self, _spec: ModuleSpec) -> None:
        """Let Python create the module in the default way."""

    def exec_module(self, module: types.ModuleType) -> None:
        path = module.__spec__.origin  # type: ignore[union-attr]
        exec(compile(self.sources[str(path)], str(path), "exec"), vars(module))


def main(arguments: "dict[str, object]") -> None:
    """Print the observation. `code` comes from `_observation_code`; the other arguments are options of `node_info`."""
    # Garbage collection would be wasted, because nearly every object is needed until the observation is complete.
    gc.set_threshold(100_000)
    # The probes only use plain HTTP. This entry keeps `http.client` from loading the TLS library.
    sys.modules["ssl"] = None  # type: ignore[assignment]
    sys.meta_path.insert(0, MemoryImporter(json.loads(zlib.decompress(base64.b64decode(str(arguments["code"]))))))
    from ringrift_node._observation import probe_runner  # type: ignore[import-not-found]

    sys.stdout.write(json.dumps({"changed": False, "observation": probe_runner.observe(arguments)}))


if __name__ == "__main__":
    main(json.loads(r"""<<INCLUDE_ANSIBLE_MODULE_JSON_ARGS>>"""))
    sys.stdout.flush()
    # An observation has nothing to clean up, and must not wait for a hung probe.
    os._exit(0)
