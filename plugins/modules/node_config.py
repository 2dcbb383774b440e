#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_config
short_description: "Private: write a node's configuration as one generation"
version_added: 1.0.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Writes a set of files as one I(generation). Either all of them are written or none. The old files are kept, so that
    the generation can be rolled back.
  - Each file is written beside its place, synced to disk and renamed. If a run is killed, the next one undoes its
    unfinished change.
  - Files in a user's folder are read and written with the rights of that user, and belong to that user.
  - Directories, devices and sockets are never replaced. The task fails instead.
  - An edited shell script is only written if its own shell can parse it.
  - If a systemd unit or drop-in changes, systemd reloads its units. If another drop-in overrides
    C(zz-ringrift-p2p.conf), nothing is written.
  - A generation is I(proved) once a process with it has joined the cluster. A rollback only leads to a proved
    generation, or to the original files. Generations that are written without O(situation) need no proof.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes
attributes:
  diff_mode:
    details: The content of secrets is left out, and values of other files that look like secrets are masked.
notes:
  - When to use it. To write files that belong together, so that they can be rolled back together. Usually the role
    P(ringrift.p2p.orchestrator#role) does that.
  - What it may destroy. The old content of the given files. It keeps a copy of the original files, and of the last
    O(keep) generations.
options:
  state:
    description:
      - V(present) writes the files as in O(files) and O(remove). This replaces the current generation if it needs a
        proof and was never proved.
      - V(proved) notes that a process with O(generation), which must be the current one, has joined the cluster. If
        the generation brought new firewall rules, their trial period ends. No file changes.
      - V(rolled_back) goes back to the last proved generation before the current one, or to the original files. With
        O(generation), it only does that if this generation is the current one, so that it can be repeated safely.
      - V(withdrawn) does the same, but only if the current generation is not proved. So a run that ends early leaves
        files that work.
      - V(forward) undoes the last rollback, for example because the old files don't run.
      - V(absent) restores the original files, from before the first generation.
      - V(synchronized) replaces the hosts file with O(hosts_file), without a new generation. The replaced file is kept
        as C(replaced-hosts-file.yaml) in O(state_dir). Added in version 1.5.0.
    type: str
    choices: [present, proved, rolled_back, withdrawn, forward, absent, synchronized]
    default: present
  generation:
    description: The identity of the generation. The default is a digest of O(files) and O(remove). Required with
      O(state=proved).
    type: str
  files:
    description:
      - The files of the generation. Each has exactly one of O(files[].content), O(files[].content_base64),
        O(files[].secret), O(files[].environment), O(files[].link), O(files[].revision), O(files[].command_of), or an
        edit (O(files[].on_start), O(files[].at_end), O(files[].disable_lines) or O(files[].seeds)).
      - The system's log doesn't show any of it.
    type: list
    elements: dict
    default: []
    suboptions:
      path:
        description: The absolute, normalised path of the file.
        type: path
        required: true
      content:
        description: The whole content.
        type: str
      content_base64:
        description: The whole content of a file that is not text, in base64.
        type: str
      secret:
        description: The whole content, which is never shown. The file always ends with one newline. The default of
          O(files[].mode) is then V(0600).
        type: str
      environment:
        description: Variables for a file that systemd can read as C(EnvironmentFile), and a shell can source. Their
          values are secret, as with O(files[].secret).
        type: dict
      link:
        description: The target of a symbolic link. Outside check mode, it must exist.
        type: str
      revision:
        description:
          - The full ID of a commit. The path is a folder in a git checkout, which moves to this commit with the rights
            of its owner. Edited lists of seeds are reset first. If other changes are in the way, nothing is moved.
          - Fetch the commit with M(ringrift.p2p.orchestrator_checkout) first.
        type: str
      branch:
        description: The branch of the checkout afterwards. Without it, HEAD is detached.
        type: str
      command_of:
        description:
          - Creates a shell script with the command that currently starts the node's orchestrator, its folder, and the
            variables that its unit doesn't set. Later calls keep that command.
          - The script may contain secrets, so it is created on the node and never shown. The default of O(files[].mode)
            is V(0700).
        type: dict
        version_added: 1.2.0
        suboptions:
          service:
            description: The orchestrator's service.
            type: str
            required: true
          user:
            description: Ignores the commands of users other than this one and root, except in the service's unit.
            type: str
            version_added: 1.5.0
          is_first_start:
            description: Uses O(files[].command_of.otherwise), whatever runs on the node.
            type: bool
            default: false
            version_added: 3.0.0
          port:
            description: The orchestrator's port.
            type: int
            required: true
          otherwise:
            description: The command to use if the node has none, as C(python), C(script), C(arguments) and
              C(directory).
            type: dict
            required: true
          overridden:
            description: The names of the options and variables that the collection's other files set. If an earlier
              release of the collection has started the orchestrator, they are not saved as the node's own.
            type: list
            elements: str
            default: []
            version_added: 1.3.0
      on_start:
        description:
          - Whether the file is a script that a container runs at its start. Where it starts an orchestrator, it will
            run O(files[].block) instead, or nothing. All other lines stay.
          - If a start can't be replaced, or the script's shell can't parse the result, nothing is written. The error
            shows the line to change by hand.
        type: bool
        default: false
      block:
        description:
          - Lines to keep between markers near the top of the script. They run where the script used to start an
            orchestrator, or else first. They must be safe to run twice.
          - If the script doesn't exist, it is created.
          - It needs O(files[].on_start).
        type: str
      at_end:
        description: Lines to keep between markers at the end of the file. Use it for settings where the last value
          counts, such as those of supervisord.
        type: str
        version_added: 1.2.0
      without:
        description: Variables that the script must not set to true.
        type: list
        elements: str
        default: []
      disable_lines:
        description: Regular expressions. Lines that match one of them are disabled by a marker, together with their
          continuation lines.
        type: list
        elements: str
        default: []
      seeds:
        description:
          - Bootstrap seeds as C(host:port). The file is Python source. Its lists C(BOOTSTRAP_SEEDS) are edited to begin
            with these seeds, as by M(ringrift.p2p.bootstrap_seeds). A list that can't be edited safely stays as it is.
          - A rollback only restores the source if nobody has changed it since.
        type: list
        elements: str
        default: []
      mode:
        description: The permissions in octal. An edited file keeps its own.
        type: str
      owner:
        description: The name or number of the owner. The default is the user that the module runs as. An edited file
          keeps its owner.
        type: str
      group:
        description: The name or number of the group. The default is the owner's primary group. An edited file keeps its
          group.
        type: str
      readable_by:
        description: The name or number of a user. The file gets the primary group of this user. Use it instead of
          O(files[].group).
        type: str
      modified:
        description:
          - The modification time for C(config/distributed_hosts.yaml), in epoch seconds. The default is now.
          - RingRift's orchestrators adopt the newest copy of that file, so give the time of its last edit. A copy that
            is restored later keeps the time that it had.
        type: float
        version_added: 1.6.0
      sensitive:
        description: Whether to leave the content out of the diff.
        type: bool
        default: false
      brief:
        description: Whether the diff shows digests instead of the content, for example of long files.
        type: bool
        default: false
  remove:
    description: Files to remove. They are kept for a rollback.
    type: list
    elements: path
    default: []
  situation:
    description:
      - Any information about the node before O(state=present) changes it. It is stored, and a rollback returns it.
        With it, the generation has to be proved.
      - If C(connected) is true and C(generation) is the current generation, that generation is proved.
    type: dict
  run:
    description:
      - The name of a run. O(state=present) stores it.
      - With O(state=rolled_back), the files go back to how they were before this run. Later runs are undone, too. The
        default is the last run that changed a file.
    type: str
    version_added: 1.3.0
  hosts_file:
    description:
      - The hosts file that the node must have after O(state=rolled_back), instead of its own old copy. RingRift's
        orchestrators adopt the newest hosts file of any node. Required with O(state=synchronized).
      - A node that would have no hosts file gets none.
    type: dict
    version_added: 1.5.0
    suboptions:
      path:
        description: The absolute path of the file.
        type: path
        required: true
      content:
        description: Its content. The default is the node's own copy.
        type: str
      preferred_leader:
        description: The value of C(preferred_leader) in the file. Without this option, the key is removed.
        type: str
      modified:
        description: When the content was last edited, in epoch seconds. The default is now.
        type: float
        version_added: 1.7.0
  retain:
    description: What a rollback leaves as it is now. V(code) is the git checkout. V(repairs) are the files that an
      update has written along with its code. V(token) is the cluster's token, in whichever file.
    type: list
    elements: str
    choices: [code, hosts_file, repairs, token]
    default: []
    version_added: 1.7.0
  branch:
    description: The branch on which a rollback leaves a checkout that it moves, instead of its earlier one.
    type: str
    version_added: 3.0.0
  untested:
    description:
      - Keeps the files of O(state=present) from taking effect before somebody watches a start with them, as
        M(ringrift.p2p.orchestrator_service) does. Other starts run a copy of the start script that has worked.
      - It is ignored if the node has no proved generation and C(answered) in O(situation) is not true.
    type: dict
    version_added: 1.5.0
    suboptions:
      stage:
        description: Whether to write nothing before that start. O(state=withdrawn) discards a staged generation.
        type: bool
        default: false
      manual_restart:
        description: Whether a restart of the service by the operator counts as such a start.
        type: bool
        default: false
  writable_by:
    description: The user who runs the orchestrator, and the paths that this user must be able to write to. Otherwise
      nothing is written, and the task fails.
    type: dict
    suboptions:
      user:
        description: Name or number of the user.
        type: str
        required: true
      paths:
        description: Absolute paths, which may contain V(*). If a path doesn't exist, the nearest existing folder must
          be writable.
        type: list
        elements: str
        required: true
  keep:
    description: How many generations to keep. The original files are always kept.
    type: int
    default: 5
  state_dir:
    description: The folder that stores the generations. Only its owner can read it.
    type: path
    default: /var/lib/ringrift-p2p/generations
seealso:
  - module: ringrift.p2p.orchestrator_service
    description: Restarts the orchestrator, so that it uses the new files.
"""

EXAMPLES = r"""
- name: Write two files as one generation
  ringrift.p2p.node_config:
    generation: 4f2c9d
    files:
      - path: /etc/ringrift/node-id
        content: "vast-30274241\n"
      - path: /etc/ringrift/cluster_auth_token
        secret: "{{ cluster_token }}"
        owner: ubuntu

- name: Replace the start command in somebody else's script
  ringrift.p2p.node_config:
    files:
      - path: /root/onstart.sh
        on_start: true
        block: /etc/ringrift/on-start

- name: Roll back a generation that didn't start
  ringrift.p2p.node_config:
    state: rolled_back
    generation: 4f2c9d
"""

RETURN = r"""
generation:
  description: The current generation afterwards; V(null) if there is none.
  returned: success
  type: str
previous:
  description: The current generation before.
  returned: success
  type: str
files:
  description: The files, each with its C(path) and C(action). The action is V(unchanged), V(created), V(changed) or
    V(removed).
  returned: success
  type: list
  elements: dict
  sample: [{"path": "/etc/ringrift/node-id", "action": "created"}]
done:
  description: What was done, or would be.
  returned: success
  type: list
  elements: str
  sample: ["wrote generation 4f2c9d: /etc/ringrift/node-id (created)"]
done_kinds:
  description: For each entry of RV(done), its C(kind), such as C(files_written), and its C(subject) or null.
  returned: if RV(done) is not empty
  type: list
  elements: dict
  version_added: 1.7.0
situation:
  description: The O(situation) that was given for the generation that is rolled back.
  returned: when a generation is rolled back
  type: dict
runs:
  description: The oldest and the newest run that is undone. Runs between them are undone, too. Where an earlier release
    wrote the files, the time stands for the run.
  returned: when a generation is rolled back
  type: list
  elements: str
  sample: ["20260201T030000.000000Z", "20260201T030000.000000Z"]
  version_added: 1.3.0
written_at:
  description: When the newest of these runs wrote the files, in epoch seconds.
  returned: when a generation is rolled back
  type: float
  version_added: 1.3.0
first_written_at:
  description: When the oldest of these runs wrote files, in epoch seconds, or 0 if that is no longer known.
  returned: when a generation is rolled back
  type: float
  version_added: 1.6.0
restores:
  description: What the restored files mean for leadership. It has C(hosts_file) (whether one is among them), its
    C(preferred_leader), the managed C(variables) for the coordinator and Raft, and C(sets_coordinator) (whether one of
    the node's own files sets the coordinator variable again). C(revision) is the commit to which the checkout moves.
  returned: when a generation is rolled back
  type: dict
  version_added: 1.5.0
reverted_run:
  description: The last run that wrote files, if it has withdrawn them.
  returned: after such a run, until the next change
  type: str
  version_added: 1.5.0
service_files:
  description: For each changed file that a service manager may read, a digest of the settings that a process gets from
    it.
  returned: success
  type: dict
  version_added: 1.5.0
daemon_reload:
  description: Whether systemd reloaded its units, because one of them changed.
  returned: success
  type: bool
faults:
  description: All reasons for the failure. Nothing was changed.
  returned: failure
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.restored_state import (
    HOSTS_FILE_OPTIONS,
    RETAIN_OPTION,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._service import config_request

# The options of each file.
FILE_OPTIONS = {
    "path": {"type": "path", "required": True},
    "content": {"type": "str"},
    "content_base64": {"type": "str"},
    "secret": {"type": "str", "no_log": True},
    # Not no_log: Ansible would remove short values, such as 1, from all output. See called_with.
    "environment": {"type": "dict"},
    "link": {"type": "str"},
    "revision": {"type": "str"},
    "branch": {"type": "str"},
    "command_of": {
        "type": "dict",
        "options": {
            "service": {"type": "str", "required": True},
            "port": {"type": "int", "required": True},
            "otherwise": {"type": "dict", "required": True},
            "overridden": {"type": "list", "elements": "str", "default": []},
            "user": {"type": "str"},
            "is_first_start": {"type": "bool", "default": False},
        },
    },
    "on_start": {"type": "bool", "default": False},
    "block": {"type": "str"},
    "at_end": {"type": "str"},
    "without": {"type": "list", "elements": "str", "default": []},
    "disable_lines": {"type": "list", "elements": "str", "default": []},
    "seeds": {"type": "list", "elements": "str", "default": []},
    "mode": {"type": "str"},
    "owner": {"type": "str"},
    "group": {"type": "str"},
    "readable_by": {"type": "str"},
    "modified": {"type": "float"},
    "sensitive": {"type": "bool", "default": False},
    "brief": {"type": "bool", "default": False},
}
ARGUMENTS = {
    "state": {
        "type": "str",
        "choices": ["present", "proved", "rolled_back", "withdrawn", "forward", "absent", "synchronized"],
        "default": "present",
    },
    "generation": {"type": "str"},
    "files": {"type": "list", "elements": "dict", "default": [], "options": FILE_OPTIONS},
    "remove": {"type": "list", "elements": "path", "default": []},
    "situation": {"type": "dict"},
    "run": {"type": "str"},
    "hosts_file": {"type": "dict", "options": HOSTS_FILE_OPTIONS},
    "retain": RETAIN_OPTION,
    "branch": {"type": "str"},
    "untested": {
        "type": "dict",
        "options": {name: {"type": "bool", "default": False} for name in ("stage", "manual_restart")},
    },
    "writable_by": {
        "type": "dict",
        "options": {
            "user": {"type": "str", "required": True},
            "paths": {"type": "list", "elements": "str", "required": True},
        },
    },
    "keep": {"type": "int", "default": 5},
    "state_dir": {"type": "path", "default": "/var/lib/ringrift-p2p/generations"},
}
REQUIRED_IF = [("state", "proved", ["generation"]), ("state", "synchronized", ["hosts_file"])]


class Module(AnsibleModule):
    """Keeps all contents out of the system's log and the results.

    Ansible's `no_log` would only remove a secret in exactly the form in which it was given.
    """

    def called_with(self) -> dict[str, object]:
        """The harmless parameters."""
        paths = [item.get("path") for item in self.params.get("files") or [] if isinstance(item, dict)]
        return {"state": self.params.get("state"), "generation": self.params.get("generation"), "paths": paths}

    def _log_invocation(self) -> None:
        self.log(f"Invoked with {self.called_with()}")

    def exit_json(self, **result: object) -> None:
        super().exit_json(invocation={"module_args": self.called_with()}, **result)

    def fail_json(self, msg: str, **result: object) -> None:
        super().fail_json(msg, invocation={"module_args": self.called_with()}, **result)


def main() -> None:
    """Run the module."""
    module = Module(argument_spec=ARGUMENTS, required_if=REQUIRED_IF, supports_check_mode=True)
    result = config_request.run(module.params, module.check_mode)
    if result.pop("failed", False):
        module.fail_json(**result)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
