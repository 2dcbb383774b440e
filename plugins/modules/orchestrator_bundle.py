#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: orchestrator_bundle
short_description: Build an archive with the embedded orchestrator
version_added: 1.0.0
description:
  - Builds an archive with the embedded orchestrator, the lock guard and their dependencies, so that nodes don't need
    access to a package registry.
  - On the controller, pip downloads the dependencies for the node's Python version and machine. Their versions are
    pinned, and their hashes are checked.
  - The archive is stored in a cache on the controller. Its release is a digest of the sources, the locked requirements,
    the Python version and the machine.
  - The module doesn't connect to the node.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes
attributes:
  check_mode:
    details: Returns the release, but builds no archive.
  diff_mode:
    support: N/A
    details: The archive only contains copies of files.
notes:
  - When to use it. To build the archive before a run, for example because the controller will be offline then.
  - What it may destroy. Nothing; it only adds files to its cache on the controller.
options:
  kind:
    description:
      - V(embedded) is the embedded orchestrator.
      - V(supervisor) is only supervisord, for a container that has its own orchestrator.
    type: str
    choices: [embedded, supervisor]
    default: embedded
  python_version:
    description: The node's Python version, such as V(3.11.2).
    type: str
    required: true
  machine:
    description: The node's machine, as in the output of C(uname -m).
    type: str
    required: true
  cache_dir:
    description: The folder of the cache on the controller.
    type: str
    default: ~/.cache/ringrift-p2p
requirements:
  - pip and a package index, on the controller, for the first archive of each Python version and machine
seealso:
  - module: ringrift.p2p.orchestrator_release
"""

EXAMPLES = r"""
- name: Build the bundle for this node
  ringrift.p2p.orchestrator_bundle:
    python_version: "{{ p2p_observation.python.version }}"
    machine: "{{ p2p_observation.machine }}"
  register: bundle
"""

RETURN = r"""
path:
  description: The archive on the controller; V(null) in check mode.
  returned: success
  type: str
sha256:
  description: The digest of the archive; V(null) in check mode.
  returned: success
  type: str
release:
  description: The identity of the release.
  returned: success
  type: str
  sample: 3f9a1c07d2be4455
built:
  description: Whether the archive was built now. Otherwise it was in the cache.
  returned: success
  type: bool
"""
