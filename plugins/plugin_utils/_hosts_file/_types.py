# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The type of a parsed hosts file."""

import typing as t

from .._base._host import Host
from .._findings._findings import Finding
from ._hosts_edit import Edits


class Cluster(t.TypedDict):
    """The cluster as the hosts file describes it."""

    # The path of the hosts file, and its digest.
    source: str
    digest: str
    hosts: dict[str, Host]
    voters: list[str]
    # The hosts that the file declares as coordinators, in order of precedence.
    coordinators: list[str]
    # The same without `preferred_leader`, unless another key also lists that host.
    declared_coordinators: list[str]
    preferred_leader: str | None
    # The section `protocols` as it is written.
    protocols: dict[str, object]
    # {host: {key: value}}: corrections for GPU nodes that the file keeps from training by mistake.
    gpu_edits: Edits
    # The findings about the file.
    findings: list[Finding]
