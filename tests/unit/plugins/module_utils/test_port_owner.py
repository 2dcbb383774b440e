# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The probe finds the program that holds the orchestrator's port."""

from __future__ import annotations

import contextlib
import subprocess
import sys

from ansible_collections.ringrift.p2p.plugins.module_utils._observation import probe_runner

SERVER = """
import http.server, sys
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write((sys.argv[1] + " " * int(sys.argv[2]) * (self.path == "/status")).encode())
server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
print(server.server_port, flush=True)
server.serve_forever()
"""


@contextlib.contextmanager
def serving(folder, body, status_padding=0):
    """Yield the process of a web server and what the probes report about its port."""
    (folder / "dashboard.py").write_text(SERVER)
    argv = [sys.executable, "dashboard.py", body, str(status_padding)]
    with subprocess.Popen(argv, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
        try:
            parameters = {"node_id": "gpu1", "port": int(process.stdout.readline()), "probes": ["view"]}
            observation = probe_runner.observe(parameters)
            yield (
                process,
                {key: observation[key] for key in ("view", "health", "health_error", "status_error", "port_owner")},
            )
        finally:
            process.kill()


def test_another_program_on_the_port_is_identified(tmp_path):
    with serving(tmp_path, "<html>") as (process, probed):
        assert probed["port_owner"]["pid"] == process.pid and " dashboard.py " in probed["port_owner"]["command"]
