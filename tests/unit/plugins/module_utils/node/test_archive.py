# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The code for nodes, imported from an archive as on a node."""

from __future__ import annotations

import json
import subprocess
import sys

from ansible_collections.ringrift.p2p.tests.unit import controller_code

COUNTS = """
import collections, json, sys, zipimport
compiled, really = collections.Counter(), zipimport._compile_source

def counted(path, *others):
    compiled[path.rpartition("ringrift_node/")[2]] += 1
    return really(path, *others)

zipimport._compile_source = counted
sys.path.insert(0, sys.argv[1])
import ringrift_node._node
import ringrift_node._locks.program
print(json.dumps(compiled))
"""


def test_each_file_in_the_archive_is_compiled_once(tmp_path):
    archive = tmp_path / "guard.pyz"
    archive.write_bytes(controller_code.lock_guard_archive())
    done = subprocess.run(
        [sys.executable, "-I", "-c", COUNTS, str(archive)], capture_output=True, text=True, check=True
    )
    compiled = json.loads(done.stdout)
    # These two are imported before the cache is installed.
    assert {path for path, times in compiled.items() if times > 1} <= {"__init__.py", "_node/__init__.py"}
    assert {"_locks/program.py", "_node/procfs.py"} <= set(compiled)
