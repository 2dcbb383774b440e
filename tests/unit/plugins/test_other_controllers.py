# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller's side without what Linux alone has, and what later releases of ansible-core drop."""

from __future__ import annotations

import os
import pathlib
import subprocess
import sys

COLLECTIONS = pathlib.Path(__file__).resolve().parents[3] / "playbooks" / "collections"
CODE = """
import ctypes, importlib, os, pathlib, select, signal, subprocess, sys, tempfile, time

# Deprecated from ansible-core 2.23 on.
sys.modules["ansible.utils.unsafe_proxy"] = None
missing = {
    os: "O_PATH O_TMPFILE O_DIRECT memfd_create pidfd_open setresuid setresgid sched_getaffinity",
    time: "CLOCK_BOOTTIME",
    select: "epoll",
    signal: "pidfd_send_signal",
}
for module, names in missing.items():
    for name in names.split():
        if hasattr(module, name):
            delattr(module, name)
package = "ansible_collections.ringrift.p2p.plugins"
root = pathlib.Path(sys.argv[1], *package.split("."))
for folder in ("plugin_utils", "action", "callback", "inventory"):
    for path in sorted((root / folder).rglob("*.py")):
        importlib.import_module(".".join([package, *path.relative_to(root).with_suffix("").parts]))
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import lease
from ansible_collections.ringrift.p2p.plugins.module_utils._node import files

path = os.path.join(sys.argv[2], "lease")
with lease.exclusive(path, 0):
    lease.write_lease(path, {"holder": lease.identity(os.getpid()), **lease.node_clock()})
files.write_link(path + ".link", "lease")
print(lease.read_lease(path)["holder"]["pid"] == os.getpid(), os.readlink(path + ".link"))
"""


def test_everything_is_there_and_files_are_written(tmp_path):
    done = subprocess.run(
        [sys.executable, "-c", CODE, str(COLLECTIONS), str(tmp_path)],
        env={**os.environ, "PYTHONPATH": str(COLLECTIONS)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.stdout.split() == ["True", "lease"], done.stderr
