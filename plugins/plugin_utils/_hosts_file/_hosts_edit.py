# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Edit host entries, the voters and the preferred leader, and keep every other byte of the file.

The parser provides the position of each value, and only those characters are replaced. The result is parsed again. It
must differ from the original in exactly the requested keys, or the edit is rejected. All functions are pure.
"""

import functools
import json
import math
import re
import typing as t

import yaml

from .._base import _settings
from . import _yaml_tree
from ._yaml_tree import LINE_BREAK, Scalar, YamlNode

# A lone surrogate can't be encoded in any file.
_SURROGATE = re.compile("[\ud800-\udfff]")
# The keys of a host's entry that runs edit. A playbook may pass any other key to `hosts_file`.
EditedKey = t.Literal[
    "role", "training_enabled", "p2p_voter", "status", "tailscale_ip", "nat_blocked", "force_relay_mode",
    "relay_capable", "relay_primary", "relay_secondary", "relay_tertiary", "relay_quaternary",
    "selfplay_enabled", "ssh_key", "p2p_voter_lost", "needs_userspace_tailscale", "ssh_user", "ringrift_path",
]  # fmt: skip
# The new values of each host's keys. None removes the key.
Edits = dict[str, dict[EditedKey, Scalar]]
# The first character to replace, the one after the last, and the replacement.
Splice = tuple[int, int, str]


class HostsEditError(Exception):
    """The edits can't be made. `problems` has all reasons."""

    def __init__(self, source: str, problems: t.Sequence[str]):
        self.problems = list(problems)
        super().__init__("\n".join([f"{source} was not changed:", *(f"  {problem}" for problem in self.problems)]))


class KeyChange(t.TypedDict):
    """One changed key."""

    # None for a key at the top level of the file.
    host: str | None
    key: str
    line: int
    # None means that the key is missing.
    before: object
    after: object


class EditedFile(t.NamedTuple):
    """The edited file, and the changes that were made."""

    content: bytes
    changes: list[KeyChange]


def edit(
    content: bytes, edits: Edits, source: str, voters: t.Sequence[str] | None = None, leader: str | None = None
) -> EditedFile:
    """Return the file with these edits, and with new `p2p_voters` and `preferred_leader`. Raises HostsEditError."""
    problems = _argument_errors(edits)
    if problems:
        raise HostsEditError(source, problems)
    try:
        _yaml_tree.check_size(content)
        text, has_bom = _yaml_tree.decode(content)
        tree = _yaml_tree.load(text)
    except _yaml_tree.YamlError as exc:
        raise HostsEditError(
            source, [f"line {error.line}, column {error.column}: {error.message}" for error in exc.errors]
        ) from exc
    if not isinstance(tree.root, dict) or not isinstance(tree.root.get("hosts"), dict):
        raise HostsEditError(source, ["it has no mapping `hosts`"])
    editor = _Editor(text, tree)
    if voters is not None:
        editor.edit_voters(list(voters))
    for name, values in edits.items():
        editor.edit_host(name, values)
    if leader is not None:
        editor.edit_leader(leader)
    result = editor.result()
    if editor.problems:
        raise HostsEditError(source, editor.problems)
    return EditedFile(
        ("\ufeff" * has_bom + result).encode("utf-8"), sorted(editor.changes, key=lambda change: change["line"])
    )


def split_editable(content: bytes, edits: Edits, source: str) -> tuple[Edits, dict[str, list[str]]]:
    """Return the edits that can be made, and for each remaining host the reasons why its edits can't."""
    blocked = _blocked(content, list(edits.items()), source)
    return {name: values for name, values in edits.items() if name not in blocked}, blocked


def _blocked(content: bytes, edits: list[tuple[str, dict[EditedKey, Scalar]]], source: str) -> dict[str, list[str]]:
    """Find the hosts that can't be edited by bisection, because each attempt parses the whole file."""
    if not edits:
        return {}
    try:
        edit(content, dict(edits), source)
    except HostsEditError as exc:
        if len(edits) == 1:
            return {edits[0][0]: exc.problems}
        half = len(edits) // 2
        return {**_blocked(content, edits[:half], source), **_blocked(content, edits[half:], source)}
    return {}


def _argument_errors(edits: object) -> list[str]:
    if not isinstance(edits, dict):
        return ["edits: expected a mapping of hosts to keys and values"]
    errors = []
    for name, values in edits.items():
        if not isinstance(values, dict):
            errors.append(f"edits.{name}: expected a mapping of keys to values")
            continue
        errors += [
            f"edits.{name}.{key}: only text, numbers, booleans and null (which removes the key) can be written"
            for key, value in values.items()
            if not isinstance(key, str) or not _is_writable(value)
        ]
    return errors


def _is_writable(value: object) -> bool:
    if isinstance(value, float):
        return math.isfinite(value)
    return value is None or isinstance(value, int) or (isinstance(value, str) and not _SURROGATE.search(value))


def yaml_equal(left: object, right: object) -> bool:
    """Return whether two YAML values are equal. Unlike in Python, true, 1 and 1.0 all differ."""
    return json.dumps(left, sort_keys=True) == json.dumps(right, sort_keys=True)


class _Editor:
    """An editor that collects the edits of one file, and the reasons why some can't be made."""

    def __init__(self, text: str, tree: _yaml_tree.YamlTree) -> None:
        self.tree = tree
        # A last line without a line break gets a temporary one.
        line_break = LINE_BREAK.search(text)
        self.added_line_break = "" if LINE_BREAK.match(text[-1:]) else line_break.group() if line_break else "\n"
        self.text = text + self.added_line_break
        self.sections: dict[str, YamlNode] = {key.text: value for key, value in tree.node.pairs} if tree.node else {}
        # The data that the edited file must contain.
        self.hosts: dict[str, t.Any] = dict(tree.root["hosts"])
        self.expected: dict[str, t.Any] = {**tree.root, "hosts": self.hosts}
        self.splices: list[Splice] = []
        self.changes: list[KeyChange] = []
        self.problems = [
            f"line {error.line}: {error.path}: {error.message}" for error in tree.duplicates if "." not in error.path
        ]

    @functools.cached_property
    def _written_entries(self) -> dict[str, tuple[YamlNode, YamlNode]]:
        """Return the name and the entry of each host that is written out, and does not come from an anchor."""
        return {name.text: (name, entry) for name, entry in self.sections["hosts"].pairs if entry.style != "*"}

    def edit_host(self, name: str, values: t.Mapping[EditedKey, Scalar]) -> None:
        before = self.hosts.get(name)
        if not isinstance(before, dict):
            problem = "its entry is not a mapping" if name in self.hosts else "there is no such host"
            self.problems.append(f"hosts.{name}: {problem}")
            return
        self.problems += [
            f"line {error.line}: {error.path}: {error.message}"
            for error in self.tree.duplicates
            if f"{error.path}.".startswith(f"hosts.{name}.")
        ]
        values = {
            key: value
            for key, value in values.items()
            if (key in before if value is None else key not in before or not yaml_equal(before[key], value))
        }
        if not values:
            return
        after = {**before, **values}
        self.hosts[name] = {key: value for key, value in after.items() if key not in values or value is not None}
        if name not in self._written_entries:
            self.problems.append(f"hosts.{name}: the entry comes from an anchor (&); write it out first")
            return
        self._edit_entry(*self._written_entries[name], before, values)

    def _edit_entry(
        self, name: YamlNode, entry: YamlNode, before: t.Mapping[str, object], values: t.Mapping[EditedKey, Scalar]
    ) -> None:
        if not before or not self.hosts[name.text]:
            problem = "would have no keys left; remove the host" if before else "has no keys yet; write it"
            self.problems.append(f"line {name.line}: hosts.{name.text}: the entry {problem} by hand")
            return
        written = {key.text: (key, value) for key, value in entry.pairs}
        last, last_value = entry.pairs[-1]
        added = {}
        for key, value in values.items():
            key_node, old = written.get(key, (name, None))
            reason = self._why_not_editable(entry, last if old is None else key_node, old, value)
            if reason:
                self.problems.append(f"line {key_node.line}: hosts.{name.text}.{key}: {reason}")
            elif old is None:
                added[key] = value
            elif value is None:
                self._remove_lines(key_node, old)
            else:
                # The position of an empty value is right after the colon.
                space = " " if old.start == old.end else ""
                self.splices.append((old.start, old.end, space + render(value, old.style)))
            self.changes.append(
                {"host": name.text, "key": key, "line": key_node.line, "before": before.get(key), "after": value}
            )
        if entry.style:
            # If the last key has quotes, as in JSON, the new ones get them, too.
            keys = [f", {render(key, last.style)}: {render(value, last.style)}" for key, value in added.items()]
            self.splices.append((last_value.end, last_value.end, "".join(keys)))
        else:
            start = self._line_prefix(last)
            self._add_lines(last_value, [f"{start}{render(key)}: {render(value)}" for key, value in added.items()])

    def _why_not_editable(self, entry: YamlNode, key: YamlNode, old: YamlNode | None, value: Scalar) -> str | None:
        """Return why a key can't get this value. `key` is the one to change, or the one after which a key is added."""
        own_line = not entry.style and not self._line_prefix(key).strip(" ")
        if old is None:
            is_possible = own_line or entry.style
            return None if is_possible else "the entry's last key is not on a line of its own; add the key by hand"
        if value is None:
            return None if own_line else "the key is not on a line of its own; remove it by hand"
        is_scalar = old.style == "*" or not isinstance(old.data, (dict, list))
        return None if is_scalar else "the value is a mapping or a list; change it by hand"

    def edit_voters(self, names: list[str]) -> None:
        before = self.tree.root.get("p2p_voters")
        if yaml_equal(before, names):
            return
        self.expected["p2p_voters"] = names
        line = self.tree.node.lines.get("p2p_voters", 1) if self.tree.node else 1
        self.changes.append({"host": None, "key": "p2p_voters", "line": line, "before": before, "after": names})
        voters = self.sections.get("p2p_voters")
        items = voters.items if voters and voters.style != "*" else ()
        if voters and voters.style == "{" and names:
            self.splices.append((voters.start, voters.end, render(names)))
        elif not items or not names or any(self._line_prefix(item).strip(" ") != "-" for item in items):
            self.problems.append(
                f"line {line}: p2p_voters: the list can't be edited as it is written; change it to {names}"
            )
        else:
            for item in items:
                if item.text not in names:
                    self._remove_lines(item, item)
            existing = {item.text for item in items}
            start = self._line_prefix(items[-1])
            self._add_lines(items[-1], [f"{start}{render(name)}" for name in names if name not in existing])

    def edit_leader(self, name: str) -> None:
        """Set `preferred_leader`. If the key is missing, add it at the end of the file."""
        key, root = "preferred_leader", t.cast(YamlNode, self.tree.node)
        before, old = self.tree.root.get(key), self.sections.get(key)
        if yaml_equal(before, name):
            return
        self.expected[key] = name
        line = root.lines.get(key) or len(LINE_BREAK.findall(self.text)) + 1
        self.changes.append({"host": None, "key": key, "line": line, "before": before, "after": name})
        first = root.pairs[0][0]
        if old is not None:
            space = " " if old.start == old.end else ""
            self.splices.append((old.start, old.end, space + render(name, old.style)))
        elif root.style:
            self.splices.append(
                (first.start, first.start, f"{render(key, first.style)}: {render(name, first.style)}, ")
            )
        else:
            end, line_break = len(self.text), self._line_end(first).group()
            self.splices.append((end, end, f"{self._line_prefix(first)}{key}: {render(name)}{line_break}"))

    def _line_prefix(self, node: YamlNode) -> str:
        """Return the text before a value on its line."""
        return self.text[node.start - node.column + 1 : node.start]

    def _line_end(self, node: YamlNode) -> re.Match[str]:
        """Return the line break after a value."""
        return t.cast("re.Match[str]", LINE_BREAK.search(self.text, node.end))

    def _remove_lines(self, first: YamlNode, last: YamlNode) -> None:
        self.splices.append((first.start - first.column + 1, self._line_end(last).end(), ""))

    def _add_lines(self, last: YamlNode, lines: t.Iterable[str]) -> None:
        line_break = self._line_end(last)
        self.splices.append((line_break.end(), line_break.end(), "".join(line + line_break.group() for line in lines)))

    def result(self) -> str:
        """Return the edited text. It is parsed again, and any difference beyond the requested edits is a problem."""
        if self.problems:
            return ""
        result = apply_splices(self.text, self.splices)
        result = result[: len(result) - len(self.added_line_break)]
        try:
            path = _first_difference(_yaml_tree.load(result).root, self.expected)
        except _yaml_tree.YamlError as exc:
            self.problems.append(f"the edits would have made it unreadable: {exc}")
            return result
        if path is not None:
            cause = "if that is because of an anchor (&), write its values out"
            self.problems.append(f"{path}: the edits would also have changed this; {cause}")
        return result


def render(value: object, style: str = "") -> str:
    """Format a value as one line of YAML. `style` has the preferred quotes. By default, quotes are added if needed."""
    quotes = style if isinstance(value, str) and style in ("'", '"') else None
    if isinstance(value, str) and not value.isprintable():
        quotes = '"'
    # Inside a flow sequence, the dumper quotes everything that would need quotes in any context.
    listed = [_settings.to_builtin(value)]
    text = yaml.safe_dump(listed, default_flow_style=True, default_style=quotes, allow_unicode=True, width=math.inf)
    return text.strip()[1:-1]


def apply_splices(text: str, splices: t.Iterable[Splice]) -> str:
    """Apply the replacements to the text."""
    parts = []
    position = 0
    # Text that is inserted at the same place keeps its order.
    for start, end, replacement in sorted(splices, key=lambda splice: splice[:2]):
        parts += [text[position:start], replacement]
        position = end
    return "".join([*parts, text[position:]])


def _first_difference(left: object, right: object) -> str | None:
    """Return the path of the first key that differs, or None if there is no difference."""
    if yaml_equal(left, right):
        return None
    if isinstance(left, dict) and isinstance(right, dict):
        for key in [*left, *right]:
            if key not in left or key not in right:
                return str(key)
            path = _first_difference(left[key], right[key])
            if path is not None:
                return f"{key}.{path}" if path else key
    return ""
