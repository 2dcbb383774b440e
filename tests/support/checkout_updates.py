# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of checkouts that are offered a newer commit."""

from __future__ import annotations

from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _settings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _checkout_update, _role_options
from ansible_collections.ringrift.p2p.tests.support import healthy

OLD, NEW, NEWER = "a" * 40, "b" * 40, "c" * 40
TEXT = healthy.hosts_file(6, voters=3)


def given(**settings):
    return lambda *_node: _settings.validate(_role_options.options("orchestrator"), settings)


def checkouts(monkeypatch):
    """Return a healthy cluster that runs RingRift's orchestrator from checkouts of one revision."""
    plain = healthy.observation

    def observation(*words):
        found = plain(*words)
        found["orchestrator"].update(revision=OLD, running_revision=OLD)
        return found

    monkeypatch.setattr(healthy, "observation", observation)
    monkeypatch.setattr(healthy, "given", given())
    return healthy.cluster(TEXT)


def offered(observed, **revisions):
    """Set the revision, or the error, that each node's remote returns."""
    for node, item in observed.items():
        revision = revisions.get(node.replace("-", "_"), NEWER)
        judgement = {"name": "main", "reference": "refs/heads/main", "revision": revision, "error": None}
        if not revision:
            judgement.update(reference=None, revision=None, error="git ls-remote: Permission denied (publickey).")
        item["observation"]["offered"] = judgement
    return _checkout_update.agreed_revisions(observed)
