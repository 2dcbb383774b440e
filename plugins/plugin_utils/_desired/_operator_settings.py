# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Distinguish a change of code or settings that the operator requests from the changes of a plain repair. Pure.

A generation's identity covers both. So the process also carries a digest of the operator's settings alone.
"""

import hashlib
import json
import typing as t

from ...module_utils._observation.schema import Observation
from ...module_utils._ringrift.launch import SETTINGS_VARIABLE
from .._facts import _facts
from ._types import Generation, NodeSettings

# The options that affect the running process.
_OPTIONS = frozenset(
    "autostart cluster_token consensus environment extra_args firewall hosts_content path port python "
    "restart_seconds sandbox service_manager stop_seconds user".split()
)
# A provider has defaults for these. They always count, because running processes carry digests that include them.
_SET_BY_PROVIDERS = ("path", "user")

Change = t.Literal["code", "settings"]


def digest(settings: NodeSettings) -> str:
    """Return the digest of the options that the operator has set."""
    names = _OPTIONS.intersection([*settings["asked"], *_SET_BY_PROVIDERS])
    given = {name: value for name, value in settings.items() if name in names}
    return hashlib.sha256(json.dumps(given, sort_keys=True, default=str).encode()).hexdigest()[:12]


def untested_changes(settings: NodeSettings, generation: Generation, observation: Observation) -> list[Change]:
    """Return what the node's next process gets that the last one has not run with."""
    running, written, software = observation["running"], observation["written"], observation["orchestrator"]
    target = generation["target"]
    revision = software["running_revision"] or software["revision"]
    has_new_code = target["revision"] not in (None, revision)
    last = running if running["pid"] else written
    known = last["environment"].get(SETTINGS_VARIABLE)
    # Without a digest, the process has its original startup configuration or that of an earlier release.
    differs = known != digest(settings) if known else not _OPTIONS.isdisjoint(settings["unmet"])
    # A node's first start has no earlier settings to which a failure could be compared.
    differs = differs and not _facts.is_fresh(observation)
    changes: list[Change] = ["code"] if has_new_code and software["present"] else []
    return [*changes, "settings"] if differs and last["generation"] != generation["generation"] else changes
