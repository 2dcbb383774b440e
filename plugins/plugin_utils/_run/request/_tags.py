# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turn `--tags` and `--skip-tags` into a selection of repairs. Pure.

Tags can't simply skip tasks here: every repair needs the same diagnosis, leases and verification, and a node's files
are written as a whole. So the tags select which nodes a run repairs, and which keys of the hosts file it corrects.

In the operator's own playbook, a tag such as `restart` may be meant for other tasks. There, `--tags` only selects
repairs with `p2p_use_tags`. `--skip-tags` applies unless that is false, because skipping a repair changes nothing.
"""

import typing as t

from ..._findings import _findings
from ..._findings._catalogue import CATALOGUE, RepairKind
from ..._findings._findings import Finding
from ..._hosts_file._hosts_edit import EditedKey, Edits

REPAIR_KINDS: tuple[RepairKind, ...] = t.get_args(RepairKind)
TAGS = tuple(kind for kind in REPAIR_KINDS if kind != "other")


class Tags(t.NamedTuple):
    """The values of `--tags` and `--skip-tags`."""

    run: t.Collection[str]
    skip: t.Collection[str]

    @classmethod
    def of(cls, variables: t.Mapping[str, t.Any]) -> Tags:
        """Return the tags of the command line, from Ansible's variables."""
        return cls(variables.get("ansible_run_tags") or (), variables.get("ansible_skip_tags") or ())

    def for_repairs(self, use_tags: bool | None) -> Tags:
        """Return the tags that apply to the repairs with this value of `p2p_use_tags`."""
        return Tags(self.run if use_tags else (), () if use_tags is False else self.skip)


def task_tags(tags: Tags, use_tags: bool | None) -> list[str]:
    """Return the tags for all tasks of a playbook. Each repair needs every task, so no task may be skipped."""
    if use_tags:
        return [name for name in TAGS if name not in tags.skip]
    # Ansible does not count a task as untagged if a template gives it an empty list of tags.
    return ["untagged"] if {"tagged", "untagged"} & {*tags.run, *tags.skip} else []


def is_offered(tags_of_task: t.Collection[str], tags: Tags) -> bool:
    """Return whether a task has the tags of all repairs, which shows that its playbook offers a choice of them."""
    return set(task_tags(tags, True)) <= set(tags_of_task)


def ambiguity_warnings(tags: Tags) -> list[str]:
    """Return what the tags do in the operator's own playbook without `p2p_use_tags`, and how to change that."""
    warnings = []
    if options := as_options(tags.run, ()):
        warnings.append(
            f"{' '.join(options)} does not choose repairs of ringrift.p2p in your own playbook. To choose repairs, add "
            "-e p2p_use_tags=true. If the tags are only for your own tasks, add -e p2p_use_tags=false."
        )
    if options := as_options((), tags.skip):
        warnings.append(
            f"{' '.join(options)} also applies to the repairs of ringrift.p2p. If the tags are only for your own "
            "tasks, add -e p2p_use_tags=false. Otherwise, -e p2p_use_tags=true hides this warning."
        )
    return warnings


def chosen_repairs(run_tags: t.Collection[str], skip_tags: t.Collection[str]) -> list[str] | None:
    """Return the names of the repairs that the tags select, or None if they select all.

    Unknown tags belong to the operator's own playbook, and select nothing here.
    """
    requested = [] if "all" in run_tags else [name for name in TAGS if name in run_tags]
    skipped = [name for name in TAGS if name in skip_tags and name != "restart"]
    if not (requested or skipped):
        return None
    return [name for name in requested or REPAIR_KINDS if name not in skipped]


def as_options(run_tags: t.Collection[str], skip_tags: t.Collection[str]) -> list[str]:
    """Return the command-line options that select the same repairs, without the tags of the operator's playbook."""
    options = []
    for option, tags in (("--tags", () if "all" in run_tags else run_tags), ("--skip-tags", skip_tags)):
        names = [name for name in TAGS if name in tags]
        options += [option, ",".join(names)] if names else []
    return options


def _repair_of_key(key: EditedKey) -> RepairKind:
    """Return the repair that corrects this key of a host's entry."""
    if key in ("role", "training_enabled", "selfplay_enabled"):
        return "gpu_roles"
    return "relays" if "relay" in key or key == "nat_blocked" else "other"


class RepairSelection:
    """The repairs that a run makes."""

    def __init__(self, names: t.Collection[str] | None) -> None:
        self.repairs = {kind for kind in REPAIR_KINDS if names is None or kind in names}
        self.is_partial = self.repairs != set(REPAIR_KINDS)

    def edits(self, edits: Edits) -> Edits:
        """Return the chosen corrections of the hosts file."""
        chosen: Edits = {}
        for name, values in edits.items():
            for key, value in values.items():
                if _repair_of_key(key) in self.repairs:
                    chosen.setdefault(name, {})[key] = value
        return chosen

    def file_findings(self, findings: t.Iterable[Finding]) -> list[Finding]:
        """Return the findings about the hosts file, with those that this run won't correct marked as such."""
        return [
            finding if CATALOGUE[finding["code"]].tag in self.repairs else _findings.without_repair(finding)
            for finding in findings
        ]

    def nodes(self, scope: t.Iterable[str], findings: t.Iterable[Finding], edits: Edits) -> list[str]:
        """Return the nodes to repair. `findings` and `edits` are those of a run that makes all repairs."""
        tagged = [(finding, CATALOGUE[finding["code"]].tag) for finding in findings]
        if "other" in self.repairs:
            # Any change of a node's files would also make the repair that the operator has skipped.
            skipped = {
                finding["node"]
                for finding, repair in tagged
                if repair not in self.repairs and finding["repair"] == "configure"
            }
            return [name for name in scope if name not in skipped]
        chosen = {*self.edits(edits), *(finding["node"] for finding, repair in tagged if repair in self.repairs)}
        return [name for name in scope if name in chosen]
