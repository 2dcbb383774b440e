# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Findings for tests in which the exact cause does not matter."""

from __future__ import annotations

from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _catalogue, _findings


def causes_of(code):
    return [cause for cause in _catalogue.CAUSES if _catalogue.code_of(cause) == code]


def any_finding(name, node=None, evidence=(), **keys):
    """Return a finding of a cause, or of a code's first cause, with some keys replaced."""
    cause = name if name in _catalogue.CAUSES else causes_of(name)[0]
    return {**_findings.make(cause, node, evidence), **keys}
