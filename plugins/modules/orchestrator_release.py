#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: orchestrator_release
short_description: "Private: install a release of the orchestrator on a node"
version_added: 1.0.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Copies an archive from the controller to the node, checks its digest and unpacks it into C(releases/), beside the
    existing releases. Running processes are not affected.
  - Points the link C(current) to the release if O(switch=true). Usually M(ringrift.p2p.node_config) does that, as part
    of a generation.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes
notes:
  - When to use it. To install a release before a restart.
  - What it may destroy. Releases older than the newest O(keep), but never the current one.
options:
  root:
    description: The absolute path of the folder on the node that contains C(releases/) and C(current).
    type: path
    required: true
  release:
    description: The identity of the release.
    type: str
    required: true
  bundle:
    description: The archive on the controller. It is not needed if the release is already installed, or in check mode.
    type: path
  sha256:
    description: The digest of the archive.
    type: str
  switch:
    description: Whether to point C(current) to the release.
    type: bool
    default: false
  shared:
    description: Paths that all releases share. In the release, they become links to the same paths below O(root).
    type: list
    elements: str
    default: []
  interpreter:
    description:
      - An interpreter on the node. The task fails if it lacks a package that a new release adds to O(requirements), or
        if a version that fits the current code no longer fits. Nothing is installed, and the release is not run.
      - The current code is the release that C(current) points to, or else the orchestrator in O(root).
      - In check mode, this is only checked if the release is already unpacked.
    type: path
  requirements:
    description: Requirements files of the release, in pip's format, for O(interpreter). Lines that only an installer
      understands are returned in RV(requirements). If the interpreter has neither C(packaging) nor C(pip), these are
      all lines.
    type: list
    elements: str
    default: []
  import_folders:
    description: Further folders in which the orchestrator finds packages, such as those in its C(PYTHONPATH).
    type: list
    elements: path
    default: []
    version_added: 1.5.0
  user_base:
    description: The folder of C(pip install --user) for the orchestrator's user, such as C(/home/ubuntu/.local).
    type: path
    version_added: 1.5.0
  owner:
    description: The owner of the new files. The default is the user that the module runs as. If it is root, the user
      who runs the release can't change it.
    type: str
  group:
    description: The group of the new files. The default is the owner's primary group.
    type: str
  keep:
    description: How many releases to keep. The current release and this one are always kept.
    type: int
    default: 8
  archive:
    description: The path of the archive on the node. The action plugin sets it.
    type: path
seealso:
  - module: ringrift.p2p.node_config
"""

EXAMPLES = r"""
- name: Install a release that the controller has packed
  ringrift.p2p.orchestrator_release:
    root: /home/ubuntu/ringrift/ai-service
    release: 3f9a1c07d2be4455
    bundle: ~/.cache/ringrift-p2p/3f9a1c07d2be4455.tar.gz
    sha256: "{{ archive_digest }}"
    owner: ubuntu
"""

RETURN = r"""
release:
  description: The identity of the release.
  returned: success
  type: str
path:
  description: The folder of the release on the node.
  returned: success
  type: str
current:
  description: The release that C(current) points to afterwards; V(null) if there is none.
  returned: success
  type: str
requirements:
  description: The requirements files that were checked (C(checked)), and their lines that only an installer understands
    (C(unread)).
  returned: when the requirements were checked
  type: dict
  sample: {"checked": ["requirements.txt"], "unread": ["requirements.txt:9: -e ."]}
done:
  description: What was done, or would be.
  returned: success
  type: list
  elements: str
  sample: ["unpacked release 3f9a1c07d2be4455", "pointed current to release 3f9a1c07d2be4455"]
done_kinds:
  description: For each entry of RV(done), its C(kind), such as C(release_installed), and its C(subject) or null.
  returned: if RV(done) is not empty
  type: list
  elements: dict
  version_added: 1.7.0
"""

import os

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._node.changes import with_kinds
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import ids_of
from ansible_collections.ringrift.p2p.plugins.module_utils._release.install import install
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import ReleaseError, validate_shared_path


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "root": {"type": "path", "required": True},
            "release": {"type": "str", "required": True},
            "bundle": {"type": "path"},
            "sha256": {"type": "str"},
            "switch": {"type": "bool", "default": False},
            "shared": {"type": "list", "elements": "str", "default": []},
            "interpreter": {"type": "path"},
            "requirements": {"type": "list", "elements": "str", "default": []},
            "import_folders": {"type": "list", "elements": "path", "default": []},
            "user_base": {"type": "path"},
            "owner": {"type": "str"},
            "group": {"type": "str"},
            "keep": {"type": "int", "default": 8},
            "archive": {"type": "path"},
        },
        supports_check_mode=True,
    )
    # Ansible would add facts about the path, read as root, although a user may have replaced the file by a link.
    module.add_path_info = dict
    wanted = module.params
    if not os.path.isabs(wanted["root"]):
        module.fail_json(msg=f"root: {wanted['root']!r} is not an absolute path")
    faults = [fault for fault in map(validate_shared_path, wanted["shared"]) if fault]
    if faults:
        module.fail_json(msg="; ".join(faults))
    try:
        owner = ids_of(wanted["owner"], wanted["group"])
        result = install(wanted, owner, module.check_mode)
    except LookupError as exc:
        module.fail_json(msg=exc.args[0])
    except ReleaseError as exc:
        module.fail_json(msg=str(exc))
    except OSError as exc:
        module.fail_json(msg=f"{exc.filename or wanted['root']}: {exc.strerror or exc}")
    module.exit_json(**with_kinds(result))


if __name__ == "__main__":
    main()
