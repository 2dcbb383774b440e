# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A queue that the leader sends, but that can't be read, is a failed probe."""

from __future__ import annotations

import contextlib
import json
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import http, work_queue


@pytest.mark.parametrize(
    ("status", "body", "has_failed"),
    [(200, json.dumps({"history": ["x" * http.MAXIMUM_BODY]}), True), (200, '{"history": [', True), (404, "", False)],
    ids=["too large", "cut off", "older leader"],
)
def test_only_a_missing_route_is_no_failure(status, body, has_failed):
    class Leader(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(status)
            self.end_headers()
            with contextlib.suppress(OSError):
                self.wfile.write(body.encode())

    with HTTPServer(("127.0.0.1", 0), Leader) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        result = work_queue.read(f"127.0.0.1:{server.server_port}", {}, 10)
    assert result.queue is None and bool(result.error) is has_failed
