# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The owner of RingRift's token file."""

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import TOKEN_FILE
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _desired_state
from ansible_collections.ringrift.p2p.tests.support import partial


@pytest.mark.parametrize(
    ("of_token", "user", "of_checkout", "owner"),
    [("ubuntu", "root", "root", "ubuntu"), (None, "root", "ubuntu", "ubuntu"), (None, "root", "root", "root")],
)
def test_the_token_belongs_to_the_user_of_the_other_services(of_token, user, of_checkout, owner):
    owners = {TOKEN_FILE: of_token, "/srv/hosts.yaml": of_checkout}
    files = {path: {"owner": name} for path, name in owners.items()}
    seen = partial.observation({"hosts_file": {"path": "/srv/hosts.yaml"}}) | {"files": files}
    assert _desired_state.token_entry("x", user, seen)["owner"] == owner
