# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: orchestrator_source
short_description: Create a release of your own orchestrator
version_added: 1.0.0
deprecated:
  removed_in: 2.0.0
  why: Only playbooks from the first release need it.
  alternative: Use the playbooks of the collection, or the stages of its role p2p.
description:
  - Packs the orchestrator from a git repository, or from a folder or a tar archive on the controller, into an archive
    for M(ringrift.p2p.orchestrator_release).
  - This happens on the controller, which keeps the archives in a cache. Nodes need neither git nor keys.
  - A branch is only resolved once in a run, so that all nodes get the same revision.
author:
  - RingRift P2P contributors (@ringrift)
options:
  source:
    description: Whether the orchestrator comes from a git repository or from the controller.
    type: str
    choices: [git, local]
    required: true
  repository:
    description: The address of the git repository, as seen from the controller.
    type: str
    default: ""
  revision:
    description: A branch, a tag or a commit.
    type: str
    default: ""
  key_file:
    description: The path of a private key on the controller that can read the repository.
    type: str
    default: ""
  path:
    description: The folder or tar archive on the controller. The orchestrator may be in its subfolder C(ai-service/).
    type: str
    default: ""
  shared:
    description: Paths below the orchestrator's folder that all releases of a node share. They are not packed.
    type: list
    elements: str
    default: []
  cache_dir:
    description: The folder of the cache on the controller.
    type: str
    default: ~/.cache/ringrift-p2p
seealso:
  - module: ringrift.p2p.orchestrator_release
"""

EXAMPLES = r"""
- name: Show the release of a folder
  ansible.builtin.debug:
    msg: "{{ (query('ringrift.p2p.orchestrator_source', source='local', path='~/src/ringrift') | first).release }}"
"""

RETURN = r"""
_raw:
  description: One dictionary.
  type: list
  elements: dict
  contains:
    release:
      description: The identity of the release, which is a digest of its content.
      type: str
    revision:
      description: The commit; V(null) if the source is not a repository.
      type: str
    manifest:
      description: The text of its C(RELEASE.json).
      type: str
    path:
      description: The archive on the controller.
      type: str
    sha256:
      description: The digest of the archive.
      type: str
    left_out:
      description: What was not packed, such as links to other folders.
      type: list
      elements: str
"""

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

from ..plugin_utils._node_files import _source_release


class LookupModule(LookupBase):
    """Returns the release as a dictionary."""

    def run(self, terms: object, variables: object = None, **kwargs: object) -> list[_source_release.PackedRelease]:
        self.set_options(var_options=variables, direct=kwargs)
        wanted = self.get_options()
        try:
            return [_source_release.release(wanted["source"], wanted, wanted["cache_dir"])]
        except _source_release.SourceError as exc:
            raise AnsibleLookupError(str(exc)) from exc
