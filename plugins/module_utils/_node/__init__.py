# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base package of all code that runs on nodes.

Ansible sends it in a ZIP archive. Python compiles each file of an archive twice, once to find its path and once to run
it (github.com/python/cpython/issues/141276). The cache below avoids the second compilation.
"""

from __future__ import annotations

import functools
import zipimport

_compile_module = getattr(zipimport, "_get_module_code", None)
if _compile_module and __spec__ and isinstance(__spec__.loader, zipimport.zipimporter):
    zipimport._get_module_code = functools.lru_cache(maxsize=None)(_compile_module)
