# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse YAML into a tree with the position of every value, so that messages can point to it and edits can replace it.

The values are those of `yaml.safe_load`, except that all of them can be written as JSON: timestamps, `.inf` and `.nan`
remain strings, and so do keys that YAML reads as a number, a boolean or null. All functions are pure.
"""

from __future__ import annotations

import codecs
import dataclasses
import functools
import math
import re
import typing as t

import yaml
from yaml.events import AliasEvent, CollectionEndEvent, DocumentStartEvent, MappingStartEvent, NodeEvent, ScalarEvent
from yaml.nodes import ScalarNode

from . import _yaml_mistakes

Loader: type[yaml.SafeLoader] = getattr(yaml, "CSafeLoader", yaml.SafeLoader)

# This is deeper than any hand-written file, but not so deep that the parser overflows its stack.
MAX_DEPTH = 64
# With all aliases expanded, a file may have this many values for each one in its text.
MAX_ALIAS_FACTOR = 100

Scalar = t.Union[str, int, float, bool, None]
Tag = t.Literal["str", "null", "bool", "int", "float", "timestamp", "merge", "value", "map", "seq"]

_TAG = "tag:yaml.org,2002:"
_FORBIDDEN = re.compile("[^\t\n\r\x20-\x7e\x85\xa0-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")
_IN_BRACKETS = ("while parsing a flow mapping", "while parsing a flow sequence")
LINE_BREAK = re.compile("\r\n|[\r\n\x85\u2028\u2029]")
_BLANKS = " \t\r\n\x85\u2028\u2029"
# A hosts file of 200 nodes has about 100 kB. Parsing takes a hundred times the file's size in memory.
MAX_BYTES = 2 * 1024 * 1024


class ValidationError(t.NamedTuple):
    """A validation error at one position in the file."""

    # Such as `hosts.node-1.role`. Empty for the whole file.
    path: str
    # Both start at 1.
    line: int
    column: int
    message: str
    # Whether runs continue with the value as written. In that case, the error becomes a finding.
    accepted: bool = False


class YamlError(Exception):
    """The text is not a valid YAML document."""

    def __init__(self, errors: list[ValidationError]):
        self.errors = errors
        super().__init__("; ".join(f"line {error.line}: {error.message}" for error in errors))


@dataclasses.dataclass(frozen=True)
class YamlNode:
    """A YAML value, with its style and its position in the text."""

    # The value as a Python object.
    data: t.Any
    tag: Tag
    # The text of a scalar, without its quotes.
    text: str
    # The quote character, { for any flow collection, | or > for a block scalar, * for an alias, or empty.
    style: str
    # The positions of its first character, and of the one after its last.
    start: int
    end: int
    # Both start at 1.
    line: int
    column: int
    # The items of a list.
    items: t.Sequence[YamlNode] = ()
    # The keys and values of a mapping as written, and by name including those merged from an anchor (<<).
    pairs: t.Sequence[tuple[YamlNode, YamlNode]] = ()
    members: t.Mapping[str, tuple[YamlNode, YamlNode]] = dataclasses.field(default_factory=dict)
    # The number of values in it, with aliases expanded.
    size: int = 1

    @property
    def lines(self) -> dict[str, int]:
        """The line number of each key of a mapping."""
        return {name: key.line for name, (key, _value) in self.members.items()}


class YamlTree(t.NamedTuple):
    """A parsed YAML document."""

    # Its value and its root node. Both are None if the document is empty.
    root: t.Any
    node: YamlNode | None
    # Keys that appear twice in a mapping. The later value wins, as in every YAML parser.
    duplicates: list[ValidationError]
    # Scalars that make RingRift's orchestrator reject the whole file, each with its path. For example, it takes
    # 2026-02-30 for a date.
    misread: list[tuple[str, YamlNode]]


def check_size(content: bytes) -> None:
    """Raise YamlError if the content is too large for a hosts file."""
    if len(content) > MAX_BYTES:
        message = f"the file has {len(content)} bytes, more than the limit of {MAX_BYTES // 2**20} MiB"
        raise YamlError([ValidationError("", 1, 1, f"{message}; check that it is the hosts file")])


def decode(content: bytes) -> tuple[str, bool]:
    """Return the text without its byte order mark, and whether it had one. Raises YamlError if it is not UTF-8."""
    if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        raise YamlError(
            [ValidationError("", 1, 1, "the file is UTF-16, which the cluster's software can't read; save it as UTF-8")]
        )
    try:
        return content.decode("utf-8-sig"), content.startswith(codecs.BOM_UTF8)
    except UnicodeDecodeError as exc:
        # The exception's text and position exclude the byte order mark.
        text, start = exc.object, int(exc.start)
        lines = text[:start].split(b"\n")
        message = f"byte 0x{text[start]:02x} is not UTF-8; save the file as UTF-8"
        raise YamlError([ValidationError("", len(lines), len(lines[-1]) + 1, message)]) from exc


def check_syntax(content: bytes) -> None:
    """Raise YamlError if the content is invalid YAML or a single string. Any tags and values are accepted."""
    text = decode(content)[0]
    try:
        nodes = [event for event in yaml.parse(text, Loader=Loader) if isinstance(event, NodeEvent)]
    except yaml.YAMLError as exc:
        raise YamlError([syntax_error(text, exc)]) from exc
    first: t.Any = nodes[0] if nodes else None
    # An encrypted file is decrypted later, with its vault password.
    if getattr(first, "value", "") and first.tag is None and not text.startswith("$ANSIBLE_VAULT"):
        line = first.start_mark.line + 1
        cause = _yaml_mistakes.find(LINE_BREAK.split(text), line, None) or (line, "expected a key, a colon and a value")
        raise YamlError([ValidationError("", cause[0], 1, cause[1])])


def syntax_error(text: str, exc: yaml.YAMLError) -> ValidationError:
    """Convert the parser's exception to a validation error, with the likely mistake if it is a common one."""
    if isinstance(exc, yaml.MarkedYAMLError):
        mark, context = exc.problem_mark or exc.context_mark, exc.context_mark
        line, column = (mark.line + 1, mark.column + 1) if mark else (1, 1)
        bracket_line = context.line + 1 if context and exc.context in _IN_BRACKETS else None
        cause = _yaml_mistakes.find(LINE_BREAK.split(text), line, bracket_line)
        if cause:
            return ValidationError("", cause[0], 1, f"not valid YAML: {cause[1]}")
        problem = exc.problem or exc.context or "it can't be read"
        about = f" ({exc.context})" if exc.context and exc.problem else ""
        return ValidationError("", line, column, f"not valid YAML: {problem}{about}")
    forbidden = _FORBIDDEN.search(text)
    if forbidden:
        before = LINE_BREAK.split(text[: forbidden.start()])
        return ValidationError(
            "",
            len(before),
            len(before[-1]) + 1,
            f"the control character U+{ord(forbidden.group()):04X} is not allowed in YAML; remove it",
        )
    return ValidationError("", 1, 1, f"not valid YAML: {exc}")


# The type stubs don't know all of its methods.
_CONSTRUCTOR: t.Any = yaml.SafeLoader("")


def _scalar_value(tag: Tag, text: str) -> Scalar:
    """Convert a text with one of YAML's standard tags. Raises ValueError or LookupError if it does not fit the tag."""
    if tag in ("str", "timestamp", "merge", "value"):
        return text
    if tag not in ("null", "bool", "int", "float"):
        raise ValueError(tag)
    value: Scalar = _CONSTRUCTOR.yaml_constructors[_TAG + tag](_CONSTRUCTOR, ScalarNode(_TAG + tag, text))
    return text if isinstance(value, float) and not math.isfinite(value) else value


def _is_rejected(tag: Tag, text: str) -> bool:
    """Return whether `yaml.safe_load` fails to construct a value from a text to which it gives this tag."""
    if tag not in ("int", "float", "timestamp"):
        return tag == "value"
    try:
        _CONSTRUCTOR.yaml_constructors[_TAG + tag](_CONSTRUCTOR, ScalarNode(_TAG + tag, text))
    except (ValueError, OverflowError):
        return True
    return False


def rejected_tabs(text: str) -> list[int]:
    """Return the positions of tabs that `yaml.safe_load` rejects, although they only separate words as a space would.

    libyaml, which this module uses, accepts them. Tabs in quotes, block scalars and comments are harmless. Raises
    YamlError.
    """
    if "\t" not in text or load(text).node is None:
        return []
    events: t.Iterator[t.Any] = yaml.parse(text, Loader=Loader)
    kept = [(event.start_mark.index, event.end_mark.index) for event in events if getattr(event, "style", None)]
    tabs, position = [], 0
    for start, end in [*kept, (len(text), len(text))]:
        matches = re.finditer(r"(?<!\S)#.*|\t", text[position:start])
        tabs += [position + match.start() for match in matches if match.group() == "\t"]
        position = end
    return tabs


@functools.lru_cache(maxsize=4)
def check_readable(text: str) -> None:
    """Raise YamlError if `yaml.safe_load`, which RingRift's orchestrator uses, rejects a text that `load` accepts."""
    try:
        yaml.safe_load(text)
    except yaml.YAMLError as exc:
        raise YamlError([syntax_error(text, exc)]) from exc


@functools.lru_cache(maxsize=4)
def load(text: str) -> YamlTree:
    """Parse one YAML document. Callers share the result, so they must not change it. Raises YamlError."""
    reader = _Reader(text)
    try:
        node = reader.document()
    except yaml.YAMLError as exc:
        raise YamlError([syntax_error(text, exc)]) from exc
    return YamlTree(node.data if node else None, node, reader.duplicates, reader.misread)


def _fail(event: t.Any, message: str, path: str = "") -> t.NoReturn:
    raise YamlError([ValidationError(path, event.start_mark.line + 1, event.start_mark.column + 1, message)])


class _Reader:
    """A reader that builds nodes from the parser's events.

    An alias shares the value of its anchor, so aliases take no memory until the values are serialized.
    """

    def __init__(self, text: str) -> None:
        self.text = text
        # The type stubs don't know the fields of events.
        self.events: t.Iterator[t.Any] = yaml.parse(text, Loader=Loader)
        self.anchors: dict[str, YamlNode] = {}
        self.duplicates: list[ValidationError] = []
        self.misread: list[tuple[str, YamlNode]] = []
        self.node_count = 0

    def document(self) -> YamlNode | None:
        node = None
        for event in self.events:
            if isinstance(event, DocumentStartEvent) and node:
                _fail(event, "a second document starts here; the file must contain only one")
            if isinstance(event, NodeEvent):
                node = self._node(event, "", 1)
        return node

    def _node(self, event: t.Any, path: str, depth: int) -> YamlNode:
        anchor = event.anchor
        if isinstance(event, AliasEvent):
            if anchor not in self.anchors:
                _fail(event, f"the alias *{anchor} is used before the value of its anchor &{anchor} ends", path)
            return dataclasses.replace(self.anchors[anchor], style="*", **_position(event, event))
        if depth > MAX_DEPTH:
            _fail(event, f"nested deeper than {MAX_DEPTH} levels")
        self.node_count += 1
        if isinstance(event, ScalarEvent):
            node = self._scalar(event, path)
        elif event.tag not in (None, "!", _TAG + "map", _TAG + "seq"):
            _fail(event, f"the tag {event.tag.replace(_TAG, '!!')} is not supported; remove it", path)
        else:
            node = (self._mapping if isinstance(event, MappingStartEvent) else self._list)(event, path, depth)
        if node.size > MAX_ALIAS_FACTOR * (1000 + self.node_count):
            _fail(event, "the aliases expand to too much data; write the values out", path)
        if anchor in self.anchors:
            _fail(event, f"the anchor &{anchor} is defined twice; rename one of them", path)
        if anchor:
            self.anchors[anchor] = node
        return node

    def _scalar(self, event: t.Any, path: str) -> YamlNode:
        text = event.value
        has_tag = event.tag not in (None, "!")
        tag = event.tag if has_tag else _CONSTRUCTOR.resolve(ScalarNode, text, event.implicit)
        tag = tag.replace(_TAG, "" if tag.startswith(_TAG) else "!!")
        try:
            data = _scalar_value(tag, text)
        except (ValueError, LookupError):
            if has_tag:
                _fail(
                    event, f"{text[:40]!r} does not fit the tag {event.tag.replace(_TAG, '!!')}; remove the tag", path
                )
            # It looks like a number or a date but is not one, so it is text.
            data = text
        position = _position(event, event)
        # The parser includes the blank lines after a scalar in its range.
        position["end"] = position["start"] + len(self.text[position["start"] : position["end"]].rstrip(_BLANKS))
        node = YamlNode(data, tag, text, event.style or "", **position)
        if _is_rejected(tag, text):
            self.misread.append((path, node))
        return node

    def _list(self, start: t.Any, path: str, depth: int) -> YamlNode:
        items: list[YamlNode] = []
        while not isinstance(event := next(self.events), CollectionEndEvent):
            items.append(self._node(event, f"{path}[{len(items)}]", depth + 1))
        return _collection([item.data for item in items], start, event, items, items=items)

    def _mapping(self, start: t.Any, path: str, depth: int) -> YamlNode:
        pairs: list[tuple[YamlNode, YamlNode]] = []
        written: dict[str, tuple[YamlNode, YamlNode]] = {}
        merged: dict[str, tuple[YamlNode, YamlNode]] = {}
        while not isinstance(event := next(self.events), CollectionEndEvent):
            if not isinstance(event, ScalarEvent):
                kind = "an alias" if isinstance(event, AliasEvent) else "a mapping or a list"
                _fail(event, f"{kind} cannot be a key; write the key as text", path)
            key = self._scalar(event, path)
            name, key_path = key.text, f"{path}.{key.text}" if path else key.text
            if not key.style and name[:1].isspace():
                _fail(event, "the line starts with a character that looks like a space; replace it by spaces", path)
            value = self._node(next(self.events), key_path, depth + 1)
            pairs.append((key, value))
            if key.tag == "merge":
                sources = value.items or [value]
                if not all(isinstance(source.data, dict) for source in sources):
                    _fail(event, "'<<' needs an alias of a mapping, or a list of such aliases", path)
                for source in reversed(sources):
                    merged.update(source.members)
                continue
            if name in written:
                message = f"the key {name!r} appears twice, first on line {written[name][0].line}; keep one of them"
                self.duplicates.append(ValidationError(key_path, key.line, key.column, message))
            written[name] = key, value
        members = {**merged, **written}
        data = {name: value.data for name, (_key, value) in members.items()}
        return _collection(data, start, event, [value for _key, value in pairs], pairs=pairs, members=members)


def _position(first: t.Any, last: t.Any) -> dict[str, t.Any]:
    """Return the position of a value, from its first and its last event."""
    start = first.start_mark
    return {"start": start.index, "end": last.end_mark.index, "line": start.line + 1, "column": start.column + 1}


def _collection(data: object, start: t.Any, end: t.Any, children: t.Sequence[YamlNode], **content: t.Any) -> YamlNode:
    """Build the node of a mapping or a list. `start` and `end` are its events, and `children` are its values."""
    position = _position(start, end)
    if not start.flow_style:
        # The parser also includes the comments after a block collection in its range.
        position["end"] = children[-1].end
    return YamlNode(
        data,
        "map" if isinstance(data, dict) else "seq",
        "",
        "{" if start.flow_style else "",
        **position,
        **content,
        size=1 + sum(value.size for value in children),
    )
