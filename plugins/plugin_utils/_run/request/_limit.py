# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the words after -l, because Ansible only warns about one that matches nothing, and then goes on. Pure."""

import contextlib
import fnmatch
import re
import typing as t

from ansible.inventory.manager import split_host_pattern

from ..._base import _tasks, _text
from ..._base._name_matching import NameMatcher
from ..._findings import _catalogue

# The hosts of each group of the inventory.
Groups = t.Mapping[str, t.Sequence[str]]

_LOCAL = ("localhost", "127.0.0.1")


def _names_of(word: str, groups: Groups) -> list[str]:
    """Return the hosts and groups that a word matches."""
    names = [*groups, *groups.get("all", ())]
    if word.startswith("~"):
        with contextlib.suppress(re.error):
            return [name for name in names if re.match(word[1:], name)]
    return fnmatch.filter(names, re.sub(r"\[(-?\d+|\d+[:-]\d*)\]\Z", "", word)) or fnmatch.filter(names, word)


def hosts_of(word: str, groups: Groups) -> set[str]:
    """Return the hosts that a word selects."""
    return {host for name in _names_of(word, groups) for host in groups.get(name, [name])}


def errors(limit: str, groups: Groups, is_task: bool) -> list[str]:
    """Return why words of the limit can't be used. Only a task refuses the name of an excluded host."""
    matcher = NameMatcher([*groups, *groups.get("all", ())], in_text=True)
    members = set(groups.get("all", ())).difference(groups.get("p2p_excluded", ()))
    messages = []
    for pattern in split_host_pattern(limit):
        word = pattern.lstrip("!&")
        if word in _LOCAL or word.startswith("@"):
            continue
        if _names_of(word, groups):
            if is_task and not pattern.startswith("!") and members.isdisjoint(hosts_of(word, groups)):
                messages.append(f"-l {word} matches no member of the cluster. Remove it.")
        elif intended := matcher.missing(word, ()):
            messages.append(f"-l {word} matches no node. Did you mean {' or '.join(intended)}?")
        else:
            messages.append(f"-l {word} matches no node and no provider. Correct or remove it.")
    return messages


def is_task_on_macs(playbooks: t.Sequence[str | None], selected: t.Iterable[str], groups: Groups) -> bool:
    """Return whether a task that can change a Mac is limited to Macs. A second playbook would rely on that limit."""
    members = set(selected).difference(groups.get("p2p_excluded", ()))
    is_task = len(playbooks) == 1 and _tasks.traits(playbooks[0]).changes_mac
    return is_task and members.isdisjoint(groups.get("p2p", ())) and not members.isdisjoint(groups.get("mac", ()))


def why_no_node(limit: str, excluded: t.Mapping[str, object]) -> str:
    """Explain that a limit selects no managed node. `excluded` has its hosts, and why each is not a member."""
    names_by_reason: dict[str, list[str]] = {}
    for name, reason in excluded.items():
        if name not in _LOCAL:
            text = f"not in the cluster ({reason})" if reason else "not managed over SSH"
            names_by_reason.setdefault(text, []).append(name)
    reasons = [
        f" {_text.join_names(names, 4)} {'is' if len(names) == 1 else 'are'} {text}."
        for text, names in names_by_reason.items()
    ]
    advice = f" To check the whole cluster, run `{_catalogue.DIAGNOSE}`."
    return _text.one_line(f"-l {limit} selects no node to work on, so nothing was done.{''.join(reasons)}{advice}")
