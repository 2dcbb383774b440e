# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The advice in an error stays readable, and a value after the same name is still masked."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import secrets


@pytest.mark.parametrize(
    "line",
    [
        "RuntimeError: no cluster auth token: set RINGRIFT_CLUSTER_AUTH_TOKEN_FILE (preferred), "
        "RINGRIFT_CLUSTER_AUTH_TOKEN or --auth-token. The orchestrator does not start without one.",
        "ValueError: missing token: put one in a file or pass --auth-token to the service",
        "cannot read the token: [Errno 13] Permission denied",
        "empty token: /etc/ringrift/cluster_auth_token",
        "AuthTokenError: no file was found",
        "the request has no Bearer token",
    ],
)
def test_a_sentence_stays(line):
    assert secrets.mask_text(line) == line


@pytest.mark.parametrize(
    "line",
    [
        "password: swordfish and more words",
        "login failed with password: swordfish",
        "ERROR login with password: swordfish was rejected",
        "ERROR peer sent token: swordfish, which is wrong",
        "ERROR peer sent secret: swordfish --retry",
        "using token: swordfish42 for the peer",
        'sent {"token": "swordfish is it"}',
        "with token=swordfish and more",
        "python main.py --auth-token swordfish start",
        "Authorization: Bearer swordfish is wrong",
    ],
)
def test_a_value_is_masked(line):
    assert "swordfish" not in secrets.mask_text(line)
