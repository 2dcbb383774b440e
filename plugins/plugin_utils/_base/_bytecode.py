# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let Python cache the bytecode of the collection's shared code.

Ansible's collection loader compiles every module at each start, which takes a third of the controller's time in an idle
run on a small cluster.
"""

import functools
import sys
import typing as t
from importlib.machinery import SOURCE_SUFFIXES, FileFinder, ModuleSpec, SourceFileLoader

_PACKAGES = tuple(f"ansible_collections.ringrift.p2p.plugins.{name}." for name in ("plugin_utils", "module_utils"))


@functools.cache
def _finder_for(folder: str) -> FileFinder:
    return FileFinder(folder, (SourceFileLoader, SOURCE_SUFFIXES))


class _StandardFinder:
    """Finds the shared code with Python's standard loader, and leaves all other modules to Ansible."""

    def find_spec(self, name: str, path: t.Sequence[str] | None, target: object = None) -> ModuleSpec | None:
        return _finder_for(path[0]).find_spec(name) if path and name.startswith(_PACKAGES) else None


@functools.cache
def enable_cache() -> None:
    """Use `__pycache__` for all later imports of the shared code."""
    sys.meta_path.insert(0, _StandardFinder())
