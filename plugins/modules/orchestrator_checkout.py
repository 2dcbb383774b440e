#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: orchestrator_checkout
short_description: "Private: fetch a revision into a node's git checkout"
version_added: 1.1.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Fetches a commit from the remote of the checkout, as the owner of the checkout and with the owner's git
    configuration and credentials.
  - If a run has built the node's environment and the commit changes its requirements, builds another one beside it.
  - Otherwise, only checks that the interpreter has the packages that the commit adds to O(requirements), and that those
    whose versions fit the checked-out commit still fit. The new code is never run.
  - The work tree doesn't change. M(ringrift.p2p.node_config) moves it as part of a generation.
  - Fails if tracked files have local changes other than edited lists of seeds, or if the checkout has commits that its
    remote doesn't have. Files that remain from a commit that was checked out earlier are not local changes.
  - If git has run as root in a user's checkout, the folders that it has created in the repository are given to that
    user. Fails if root has made a file or folder unreadable for the user.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes
attributes:
  check_mode:
    details:
      - The commit is fetched into a temporary folder, not into the repository.
  diff_mode:
    details:
      - Shows the old and the new revision, and the number of commits between them.
notes:
  - When to use it. Before you update a node's code. Usually the playbook C(update) does that.
  - What it may destroy. Nothing.
options:
  path:
    description: The absolute path of the orchestrator's folder, which is in a git checkout.
    type: path
    required: true
  revision:
    description: The full ID of the commit.
    type: str
    required: true
  reference:
    description:
      - The branch or tag to fetch, such as C(refs/heads/main). Without it, all branches and tags are fetched.
    type: str
  branch:
    description:
      - The local branch that will be moved to the revision. The task fails if that has unpushed commits.
    type: str
    version_added: 3.0.0
  id_length:
    description: The value for C(core.abbrev), which decides the length of the commit ID in the orchestrator's version.
    type: int
    version_added: 3.0.0
  interpreter:
    description: The interpreter that runs the orchestrator.
    type: path
    required: true
  requirements:
    description:
      - Requirements files of the revision, in pip's format, relative to O(path). Missing files are ignored.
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
  gpus:
    description: The driver of the node's GPUs, and whether the test of a new environment has to use them and may.
    type: dict
    version_added: 4.0.0
seealso:
  - module: ringrift.p2p.node_config
"""

EXAMPLES = r"""
- name: Fetch the next revision
  ringrift.p2p.orchestrator_checkout:
    path: /home/ubuntu/ringrift/ai-service
    revision: 3f9a1c07d2be44553f9a1c07d2be44553f9a1c07
    reference: refs/heads/main
    interpreter: /home/ubuntu/ringrift/ai-service/venv/bin/python
    requirements: [requirements.txt]
  become: true
"""

RETURN = r"""
done:
  description: The old and the new revision, and the number of commits between them. Empty if the checkout already has
    the new revision and its files.
  returned: success
  type: list
  elements: str
  sample: ["fetched the next revision: from 3f9a1c07d2be to 90b1d7c2a4ee, 12 commits forward"]
done_kinds:
  description: For each entry of RV(done), its C(kind), such as C(routine), and its C(subject) or null.
  returned: if RV(done) is not empty
  type: list
  elements: dict
  version_added: 1.7.0
environment:
  description: The C(target) to which C(venv) has to link with the revision, whether it C(is_built) already, whether it
    C(changes_python), and whether it C(sets_aside) the environment of an earlier release.
  returned: if the revision needs another environment
  type: dict
  version_added: 4.0.0
has_access_policy:
  description: Whether the revision is today's RingRift, which requires a token and listens only on Tailscale.
  returned: if the revision was downloaded
  type: bool
  version_added: 3.0.0
unmet:
  description: The requirements that the interpreter does not meet.
  returned: if packages are missing
  type: str
  version_added: 3.0.0
install:
  description: The command for root that installs them. It leaves an installed PyTorch as it is.
  returned: if packages are missing
  type: str
  version_added: 3.0.0
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._release import checkout_request

ARGUMENTS = {
    "path": {"type": "path", "required": True},
    "revision": {"type": "str", "required": True},
    "reference": {"type": "str"},
    "branch": {"type": "str"},
    "id_length": {"type": "int"},
    "interpreter": {"type": "path", "required": True},
    "requirements": {"type": "list", "elements": "str", "default": []},
    "import_folders": {"type": "list", "elements": "path", "default": []},
    "user_base": {"type": "path"},
    "gpus": {"type": "dict"},
}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    # Ansible would add facts about the path and read them as root, although a user may have replaced it with a link.
    module.add_path_info = dict
    result = checkout_request.run(module.params, module.check_mode)
    if result.pop("failed", False):
        module.fail_json(**result)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
