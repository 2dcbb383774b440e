# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the setting `p2p_trainings`."""

import os
import re
import typing as t

from ...module_utils._ringrift import layout
from ._loop_options import OWN_OPTIONS
from ._name_matching import NameMatcher

# All of RingRift's published runs have these. The loop's own defaults lower the learning rate twice, which has stopped
# the learning.
DEFAULT_OPTIONS = {"--lr": "5e-5", "--lr-schedule": "fixed"}
KEYS = ("node", "network", "series", "iterations", "options", "revision")


class Declaration(t.TypedDict):
    """A valid entry."""

    node: str
    # The path of its first network, or of the saved series that it continues.
    source: str
    is_series: bool
    iterations: int
    # The words for the loop's command line.
    options: list[str]
    revision: str


def parse(entries: t.Mapping[t.Any, t.Any]) -> tuple[dict[str, Declaration], list[str]]:
    """Return the valid entries, and an error for each mistake."""
    declared: dict[str, Declaration] = {}
    errors, names_by_node = [], dict[str, str]()
    for name, entry in entries.items():
        if not isinstance(entry, dict):
            errors.append(f"p2p_trainings.{name} is {entry!r}; expected a mapping with node, network and iterations")
            continue
        options, problems = _options(entry.get("options") or {})
        problems = [*_name_problems(str(name)), *_entry_problems(entry), *problems]
        node = str(entry.get("node") or "").strip()
        if node and names_by_node.setdefault(node.lower(), name) != name:
            problems.append(f"{node} is also the node of {names_by_node[node.lower()]}, and runs only one training")
        errors += [f"p2p_trainings.{name}: {problem}" for problem in problems]
        if not problems:
            declared[str(name)] = {
                "node": node,
                "source": (entry.get("series") or entry["network"]).strip(),
                "is_series": bool(entry.get("series")),
                "iterations": int(entry["iterations"]),
                "options": options,
                "revision": (entry.get("revision") or "").strip().lower(),
            }
    return declared, errors


def _name_problems(name: str) -> t.Iterator[str]:
    if not re.fullmatch(r"[A-Za-z0-9][\w-]{0,63}", name, re.ASCII):
        yield "its name may only have letters, digits, _ and -, because it names a folder"
    elif word := layout.KILLED_WORDS.search(name):
        yield f"its name contains {word[0]}, and RingRift kills processes with that word"


def _entry_problems(entry: t.Mapping[t.Any, t.Any]) -> t.Iterator[str]:
    for key in entry.keys() - set(KEYS):
        match = NameMatcher(KEYS).match(str(key))
        intended = match.name or next(iter(match.suggestions), None)
        yield f"{key} is unknown. " + (
            f"Did you mean {intended}?" if intended else "The loop's options go under options"
        )
    if not isinstance(entry.get("node"), (str, int)) or not str(entry["node"]).strip():
        yield f"node is {entry.get('node')!r}; expected the name of one node"
    sources = [entry[key] for key in ("network", "series") if entry.get(key)]
    if len(sources) != 1 or not isinstance(sources[0], str):
        yield "expected either network, with the path of the first network, or series, with that of a saved series"
    elif not sources[0].strip().isprintable():
        yield f"the path {sources[0]!r} has a control character"
    elif os.path.expanduser(sources[0].strip()).startswith("~"):
        yield f"the path {sources[0]!r} begins with an unknown user's home folder. Your own is ~/"
    if not re.fullmatch(r"[1-9][0-9]{0,5}", str(entry.get("iterations")).strip()):
        yield f"iterations is {entry.get('iterations')!r}; expected a whole number above 0"
    revision = entry.get("revision")
    if revision and not (isinstance(revision, str) and re.fullmatch(r"\s*[0-9a-fA-F]{7,40}\s*", revision)):
        yield f"revision is {revision!r}; expected the ID of a commit, in quotes"


def _options(options: object) -> tuple[list[str], list[str]]:
    """Return the words for the loop's command line, and the problems."""
    if not isinstance(options, dict):
        return [], [f"options is {options!r}; expected a mapping, such as {{board-type: hex8}}"]
    words, problems = {}, []
    for key, value in options.items():
        option = "--" + str(key).strip().lstrip("-").replace("_", "-")
        if not re.fullmatch(r"--[a-z][a-z0-9-]*", option) or not isinstance(value, (str, int, float)):
            problems.append(f"options has {key}: {value!r}; expected a name with a text, a number, true or false")
        # The loop's parser also accepts the beginning of an option's name.
        elif own := next((own for own in OWN_OPTIONS if own.startswith(option)), None):
            problems.append(f"options has {key}, but the collection sets {own} itself")
        elif layout.SUPPLEMENT_OPTION.startswith(option):
            problems.append(f"options has {key}, whose data would be lost with the machine")
        elif option in words:
            problems.append(f"options has {option[2:]} twice")
        else:
            words[option] = [] if value is False else [option] if value is True else [f"{option}={value}"]
    for option, value in DEFAULT_OPTIONS.items():
        is_abbreviated = any(option.startswith(given) for given in words.keys() - DEFAULT_OPTIONS.keys())
        if not (option in words or is_abbreviated):
            words[option] = [f"{option}={value}"]
    return [word for option in sorted(words) for word in words[option]], problems
