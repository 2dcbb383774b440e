#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: run_pause
short_description: "Private: set or remove the pause that keeps runs from changing nodes"
version_added: 1.1.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Writes or removes a small file on a voter. It records who has paused the runs, why and since when. If a run finds
    this file on any voter, it changes nothing.
  - The playbook C(ringrift.p2p.pause) writes it on all nodes that it reaches, and needs a quorum of the voters. Each
    run queries the voters before its first change and each wave, and checks a node's own copy just before its stop.
  - The file stays after a reboot. Only O(state=resumed) removes it.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes
notes:
  - When to use it. To prevent changes by other runs while you work on the cluster. Usually the playbooks
    C(ringrift.p2p.pause) and C(ringrift.p2p.resume) do that.
  - What it may destroy. O(state=resumed) also removes a pause that somebody else has set.
options:
  state:
    description:
      - V(paused) pauses runs. An existing pause is not changed, even if somebody else has set it.
      - V(resumed) removes the pause. RV(done) reports who had set it.
      - Without it, the module only returns the current pause.
    type: str
    choices: [paused, resumed]
  why:
    description: The reason for the pause. Required with O(state=paused).
    type: str
  who:
    description: Who is pausing the runs. Required with O(state=paused).
    type: str
  since:
    description: The start of the pause, in UTC. Required with O(state=paused).
    type: str
  path:
    description: The path of the pause file.
    type: path
    default: /var/lib/ringrift-p2p/paused.json
seealso:
  - module: ringrift.p2p.restart_lease
"""

EXAMPLES = r"""
- name: Pause the runs on a voter
  ringrift.p2p.run_pause:
    state: paused
    why: changing disks
    who: anna on controller-1
    since: "2026-01-25T03:00:00Z"
  become: true

- name: Resume the runs
  ringrift.p2p.run_pause:
    state: resumed
  become: true
"""

RETURN = r"""
done:
  description: What was done, or would be done in check mode.
  returned: success
  type: list
  elements: str
pause:
  description: The pause afterwards, or the predicted one in check mode, with C(who), C(why) and C(since); V(none) if
    there is none.
  returned: success
  type: dict
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import pause as pauses


def format_pause(pause: pauses.Pause | None) -> str:
    """Format a pause for the diff."""
    return "".join(f"{key}: {value}\n" for key, value in pause.items()) if pause else "no pause\n"


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["paused", "resumed"]},
            "why": {"type": "str"},
            "who": {"type": "str"},
            "since": {"type": "str"},
            "path": {"type": "path", "default": pauses.PATH},
        },
        required_if=[("state", "paused", ("why", "who", "since"))],
        supports_check_mode=True,
    )
    parameters = module.params
    path = parameters["path"]
    try:
        before = pauses.read(path)
        after, done = before, []
        if parameters["state"] == "paused" and not before:
            after = {"who": parameters["who"], "why": parameters["why"], "since": parameters["since"]}
            done = [f"paused the runs: {after['why']}"]
        elif parameters["state"] == "resumed" and before:
            after = None
            done = [f"removed the pause set by {before['who']}: {before['why']}"]
        if done and not module.check_mode:
            if after:
                pauses.write(path, after)
            else:
                pauses.remove(path)
    except OSError as error:
        module.fail_json(msg=f"The pause {path} can't be {'written' if parameters['state'] else 'read'}: {error}.")
    result = {"changed": bool(done), "done": done, "pause": after}
    if done:
        result["diff"] = {"before": format_pause(before), "after": format_pause(after)}
    module.exit_json(**result)


if __name__ == "__main__":
    main()
