# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A container's on-start script starts `tailscaled` with its saved login, unless something else does."""

import os
import subprocess
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import tailscale


@pytest.mark.parametrize(
    ("has_login", "is_running", "has_tun", "arguments"),
    [
        (True, False, True, ""),
        (True, False, False, "--tun=userspace-networking --socks5-server=localhost:1055"),
        (True, True, True, None),
        (False, False, True, None),
    ],
)
def test_the_daemon_starts_only_if_it_is_needed(tmp_path, has_login, is_running, has_tun, arguments):
    (tmp_path / "proc/7").mkdir(parents=True)
    (tmp_path / "proc/7/comm").write_text("tailscaled\n" if is_running else "sshd\n")
    (tmp_path / "state").write_text("{}" if has_login else "")
    for name, body in {
        "sleep": ":",
        "tailscaled": f'echo "$@" >{tmp_path}/new; mv {tmp_path}/new {tmp_path}/started',
    }.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{body}\n")
        (tmp_path / name).chmod(0o755)
    script = tailscale.START.replace("/var/lib/tailscale/tailscaled.state", f"{tmp_path}/state")
    script = script.replace("/proc/", f"{tmp_path}/proc/").replace(
        "/dev/net/tun", "/dev/null" if has_tun else "/missing"
    )
    environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    subprocess.run(["sh", "-c", f"{script}\nwait", "on-start", "keep"], env=environment, check=True)
    started, deadline = tmp_path / "started", time.monotonic() + (1 if arguments is None else 30)
    while not started.exists() and time.monotonic() < deadline:
        time.sleep(0.05)
    assert (started.read_text().strip() if started.exists() else None) == arguments
