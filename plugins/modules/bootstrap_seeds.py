#!/usr/bin/python

# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: bootstrap_seeds
short_description: Put bootstrap seeds into lists in Python source
version_added: 1.0.0
description:
  - Edits the lists that a Python source file assigns to a variable, C(BOOTSTRAP_SEEDS) by default. Afterwards each of
    them begins with the given seeds, followed by its other entries.
  - Finds lists and tuples anywhere in the file, including conditional expressions, functions and classes.
  - If a list has several lines, each entry gets its own line. Comments stay with their entries, and nothing outside
    the brackets changes.
  - A value that is computed, such as a list comprehension, is left alone and returned with the reason.
  - Before the file is written, the result is parsed again. If a list doesn't have the wanted entries, nothing is
    written.
extends_documentation_fragment:
  - ringrift.p2p.attributes
options:
  path:
    description: The Python source file. If it is a symbolic link to a file of the same owner, that file is edited.
    type: path
    required: true
  variable:
    description: The name of the variable.
    type: str
    default: BOOTSTRAP_SEEDS
  seeds:
    description: The seeds as C(host:port), in the order in which to try them. Put IPv6 addresses in brackets.
    type: list
    elements: str
    required: true
  backup:
    description: Whether to keep a copy of the old file beside the new one, with the time in its name.
    type: bool
    default: true
notes:
  - When to use it. If an orchestrator reads its seeds only from its source. Otherwise set them on its command line or
    in its environment.
  - What it may destroy. The old content of the file; O(backup) keeps a copy.
  - Files in a user's folder are read and written with the rights of that user.
  - The next update of the code may overwrite the edit. The command line and the environment of the service stay.
  - The Python that runs the module parses the source. If the source has newer syntax, the task fails and names the
    line.
author:
  - RingRift P2P contributors (@ringrift)
"""

EXAMPLES = r"""
- name: Put public seeds before those of the overlay network
  ringrift.p2p.bootstrap_seeds:
    path: /root/ringrift/ai-service/scripts/p2p/managers/initialization_manager.py
    seeds:
      - 203.0.113.60:8770
      - 203.0.113.40:8770
"""

RETURN = r"""
path:
  description: The file that was edited, with symbolic links resolved.
  returned: success
  type: str
  sample: /root/ringrift/ai-service/scripts/p2p_orchestrator.py
literals:
  description: Every place where the variable gets a value, with C(line), C(column), C(scope) (function or class),
    whether it is C(annotated), its entries C(before) and afterwards (C(entries)), whether it was C(changed), and why it
    can't be edited (C(refusal)).
  returned: success
  type: list
  elements: dict
done:
  description: What was done, or would be.
  returned: success
  type: list
  elements: str
  sample: ['put seeds into /root/ringrift/ai-service/scripts/p2p_orchestrator.py']
backup_file:
  description: The copy of the old file.
  returned: changed, and O(backup=true)
  type: str
  sample: /root/ringrift/ai-service/scripts/p2p_orchestrator.py.4711.2026-01-25@12:00:00~
"""

import os
import time

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._node import files
from ansible_collections.ringrift.p2p.plugins.module_utils._release import seed_edit
from ansible_collections.ringrift.p2p.plugins.module_utils._release.seed_literals import SeedLiteralsError, decode

_LARGEST_SOURCE = 16 * 1024 * 1024


def described(edited: seed_edit.EditedSource) -> list[dict[str, object]]:
    """The module's result for each literal."""
    return [
        {
            **{name: getattr(before, name) for name in ("line", "column", "scope", "annotated", "refusal")},
            "before": before.entries,
            "entries": after.entries,
            "changed": before.entries != after.entries,
        }
        for before, after in zip(edited.before, edited.after)
    ]


def place_of(path: str) -> str:
    """The target of a link. Raises PermissionError if the target belongs to somebody else."""
    real = os.path.realpath(path)
    if real != os.path.abspath(path) and files.actor_at(os.path.dirname(real)) != files.actor_at(os.path.dirname(path)):
        raise PermissionError(1, f"it is a link to {real}, which belongs to somebody else; give the path of that file")
    return real


def back_up(path: str, source: bytes) -> str:
    """Copies the old content to a file beside it. Returns the path of the copy."""
    copy = f"{path}.{os.getpid()}.{time.strftime('%Y-%m-%d@%H:%M:%S')}~"
    with files.open_folder(os.path.dirname(path)) as folder:
        files.create(folder, os.path.basename(copy), source, files.lstat(path).st_mode & 0o777)
    return copy


def edit(module: AnsibleModule, path: str, source: bytes) -> tuple[seed_edit.EditedSource, list[dict[str, object]]]:
    """The edited source and the result for each literal. Fails if nothing can be edited."""
    params = module.params
    try:
        edited = seed_edit.edit(source, params["seeds"], params["variable"])
    except SeedLiteralsError as exc:
        module.fail_json(msg=f"{path}: {exc}. Nothing was written; put the seeds on the command line (--peers) instead")

    literals = described(edited)
    if not literals:
        module.fail_json(
            msg=f"{path} doesn't set {params['variable']}. Give the path of the file that does, or another variable",
            literals=[],
        )
    if all(literal.refusal for literal in edited.before):
        reasons = "; ".join(f"line {literal.line}: {literal.refusal}" for literal in edited.before)
        module.fail_json(
            msg=f"{path}: no list of {params['variable']} can be edited ({reasons}). "
            "Put the seeds on the command line (--peers) instead",
            literals=literals,
        )
    return edited, literals


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "path": {"type": "path", "required": True},
            "variable": {"type": "str", "default": "BOOTSTRAP_SEEDS"},
            "seeds": {"type": "list", "elements": "str", "required": True},
            "backup": {"type": "bool", "default": True},
        },
        supports_check_mode=True,
    )
    # Ansible would add facts about the path, read as root, although a user may have replaced the file by a link.
    module.add_path_info = dict
    params = module.params
    faults = seed_edit.validate_seeds(params["seeds"])
    if not params["variable"].isidentifier():
        faults.append(f"variable: {params['variable']!r} is not a name in Python")
    if faults:
        module.fail_json(msg="; ".join(faults))

    try:
        path = place_of(params["path"])
        source = files.read(path, _LARGEST_SOURCE)
    except OSError as exc:
        module.fail_json(msg=f"path: {params['path']} can't be read: {exc.strerror}")
    edited, literals = edit(module, path, source)
    changed = edited.source != source
    done = [f"put seeds into {path}"] if changed else []
    result = {"changed": changed, "path": path, "literals": literals, "done": done}
    if module._diff:
        result["diff"] = {
            "before": decode(source)[0],
            "after": decode(edited.source)[0],
            "before_header": path,
            "after_header": path,
        }
    if changed and not module.check_mode:
        try:
            if params["backup"]:
                result["backup_file"] = back_up(path, source)
            files.write(path, edited.source)
        except OSError as exc:
            module.fail_json(msg=f"{path} can't be written: {exc.strerror}; nothing was changed", literals=literals)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
