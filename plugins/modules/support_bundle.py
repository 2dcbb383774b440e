#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: support_bundle
short_description: Pack the files of a run into one archive for support
version_added: 1.1.0
author:
  - RingRift P2P contributors (@ringrift)
description:
  - This is a step of the playbook C(ringrift.p2p.bundle).
  - Packs the files of a run on the controller. These are its report, the evidence from its nodes, the end of the audit
    log, the hosts file, and the versions of ansible-core, the collection and Python.
  - C(p2p_run) selects the run. The default is the newest one in C(p2p_reports_directory). The archive is written there
    as C(p2p-support-RUN.tar.gz), with mode 0600. Its C(CONTENTS.txt) lists all files with size and digest.
  - The secrets in the hosts file are masked everywhere. All other secrets were masked when the files were written.
    Unless C(p2p_mask_addresses) is false, each address is replaced by the same placeholder everywhere.
  - The module runs on the controller, and connects to no node or other host.
extends_documentation_fragment:
  - ringrift.p2p.attributes
attributes:
  diff_mode:
    support: none
notes:
  - When to use it. To send the files of a run to somebody who is helping you debug it.
  - What it may destroy. An earlier archive of the same run.
options:
  hosts_file:
    description: The path of the cluster's hosts file. Without it, the archive has none.
    type: path
seealso:
  - module: ringrift.p2p.node_evidence
  - module: ringrift.p2p.run_report
"""

EXAMPLES = r"""
- name: Pack the files of the newest run
  ringrift.p2p.support_bundle:
    hosts_file: "{{ p2p_hosts_file | default(omit) }}"
"""

RETURN = r"""
path:
  description: The path of the archive.
  type: str
  returned: success
  sample: /srv/ringrift/reports/p2p-support-20260125T030000.000000Z.tar.gz
bytes:
  description: The size of the archive.
  type: int
  returned: success
contents:
  description: The files in the archive, with their sizes.
  type: dict
  returned: success
lines:
  description: A summary with the path, the contents, and what was masked or omitted.
  type: list
  elements: str
  returned: success
"""
