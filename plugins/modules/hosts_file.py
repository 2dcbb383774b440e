#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: hosts_file
short_description: Edit distributed_hosts.yaml and keep its comments and layout
version_added: 1.0.0
description:
  - Sets, adds and removes keys of host entries in a cluster's C(distributed_hosts.yaml). The module runs on the
    controller, where the file is, and doesn't connect to the hosts.
  - Comments, quotes, indentation, line ends and the order of keys stay. A new key is added after the last one of the
    entry.
  - All edits are written at once, or none. Before that, the module reads the result again and checks that only the
    wanted keys differ.
  - If somebody else has changed the file in the meantime, nothing is written and the task fails.
  - The module can't edit mappings and lists, what several places share through an anchor, keys that occur twice, and
    files with more than one YAML document. It then fails with the reason and the place.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes
options:
  path:
    description: The file. It must exist and be UTF-8.
    type: path
    required: true
  edits:
    description:
      - For each host, a mapping of keys to their new values.
      - Values are text, numbers or booleans. V(null) removes the key.
      - V(8770) and V("8770") are different values. If the collection knows a key, its value must have the right type.
    type: dict
    required: true
  content:
    description: A text that replaces the file before the edits are made. It must be a valid hosts file with members.
    type: str
    version_added: 1.5.0
  modified:
    description:
      - When O(content) was last edited, in epoch seconds. The file gets this modification time, because RingRift's
        orchestrators adopt the newest copy. If the file is newer and has another content, the task fails.
    type: float
    version_added: 1.6.0
  voters:
    description: The new names in the list C(p2p_voters). Without it, the list stays as it is.
    type: list
    elements: str
  preferred_leader:
    description: The new value of C(preferred_leader). The key is added if it is missing.
    type: str
    version_added: 1.4.0
  spelling:
    description:
      - Whether to correct typing errors that have only one possible meaning, such as a voter C(Alpha-1) for the host
        C(alpha-1), a key C(P2P_Enabled), or a quoted V("false"). The cluster's software would misread these.
    type: bool
    default: false
    version_added: 1.2.0
  backup:
    description: Whether to keep a copy of the old file beside it, with the time in its name.
    type: bool
    default: true
  force_backup:
    description: Whether to keep that copy even if the file does not change, because an edit will follow.
    type: bool
    default: false
    version_added: 1.7.0
  digest:
    description: The SHA-256 of the file when the edits were planned, in hexadecimal. If the file has changed since
      then, the task fails.
    type: str
  return_content:
    description: Whether to return the new content of the file.
    type: bool
    default: false
notes:
  - When to use it. To edit the hosts file from a playbook and keep its comments and layout.
  - What it may destroy. The old values of the keys in O(edits); O(backup) keeps a copy of the file.
  - This is an action plugin that runs on the controller. Use C(run_once) with it.
"""

EXAMPLES = r"""
- name: Let two GPU nodes train again, and remove a dead relay
  ringrift.p2p.hosts_file:
    path: "{{ p2p_hosts_file }}"
    edits:
      nebius-l40s-1:
        role: gpu_training_primary
        training_enabled: true
      vultr-a100-40gb:
        role: gpu_training_primary
        training_enabled: true
      lambda-gh200-3:
        relay_tertiary: null
  run_once: true
"""

RETURN = r"""
path:
  description: Absolute path of the file.
  returned: success
  type: str
  sample: /home/operator/cluster/distributed_hosts.yaml
changes:
  description: The changes, or the predicted ones in check mode, in the order of the file. Each has C(host), C(key),
    C(line), and the values C(before) and C(after), which are null if the key doesn't exist.
  returned: success
  type: list
  elements: dict
  sample: [{"host": "nebius-l40s-1", "key": "role", "line": 408, "before": "coordinator", "after": "gpu_selfplay"}]
digest:
  description: The SHA-256 of the new content, or of the predicted one in check mode.
  returned: success
  type: str
  sample: 7d865e959b2466918c9863afca942d0fb89d7c9ac0c99bafc3749504ded97730
content:
  description: The new content, or the predicted one in check mode.
  returned: when O(return_content=true)
  type: str
backup_file:
  description: The copy of the old file; null if there is none.
  returned: success
  type: str
  sample: /home/operator/cluster/distributed_hosts.yaml.20260125T101500.bak
"""
