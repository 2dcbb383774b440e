# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse YAML into a tree with the position of every value, so that messages can point to it and edits can replace it.

The values are those of `yaml.safe_load`, except that all of them can be written as JSON: timestamps, `.inf` and `.nan`
remain strings, and so do keys that YAML reads as a number, a boolean or null. All functions are pure.
"""

import codecs
import dataclasses
import functools
import math
import re
import typing as t

import yaml

from . import _yaml_mistakes

# This is deeper than any hand-written file, but not so deep that a later step overflows its stack.
MAX_DEPTH = 64
# With all aliases expanded, a file may have this many values for each one in its text.
MAX_ALIAS_FACTOR = 100

Scalar = str | int | float | bool | None
Tag = t.Literal["str", "null", "bool", "int", "float", "timestamp", "merge", "value", "map", "seq"]

_TAG = "tag:yaml.org,2002:"
_TAGS = {"mapping": {"map"}, "sequence": {"seq"}, "scalar": set(t.get_args(Tag)) - {"map", "seq"}}
_TOO_DEEP = f"nested deeper than {MAX_DEPTH} levels"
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
        events = yaml.parse(text, Loader=getattr(yaml, "CSafeLoader", yaml.SafeLoader))
        nodes = [event for event in events if isinstance(event, yaml.NodeEvent)]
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
        is_syntax = not isinstance(exc, yaml.composer.ComposerError)
        if is_syntax and (cause := _yaml_mistakes.find(LINE_BREAK.split(text), line, bracket_line)):
            return ValidationError("", cause[0], 1, f"not valid YAML: {cause[1]}")
        problem = exc.problem or exc.context or "it can't be read"
        about = f" ({exc.context})" if exc.context and exc.problem else ""
        return ValidationError("", line, column, f"not valid YAML: {problem}{about}")
    if isinstance(exc, yaml.reader.ReaderError):
        character = chr(exc.character)
        before = LINE_BREAK.split(text.partition(character)[0])
        message = f"the control character U+{ord(character):04X} is not allowed in YAML; remove it"
        return ValidationError("", len(before), len(before[-1]) + 1, message)
    return ValidationError("", 1, 1, f"not valid YAML: {exc}")


class _Alias(yaml.Node):
    """The place of an alias. Its `value` is the node of its anchor."""


class _Loader(yaml.SafeLoader):
    """The loader of RingRift's orchestrator. It also keeps the position of an alias, which an edit may replace."""

    def compose_node(self, parent: t.Any, index: t.Any) -> t.Any:
        event = t.cast(t.Any, self).peek_event()
        node = super().compose_node(parent, index)
        is_alias = isinstance(event, yaml.AliasEvent)
        return _Alias("", node, event.start_mark, event.end_mark) if is_alias else node


@functools.lru_cache(maxsize=4)
def load(text: str) -> YamlTree:
    """Parse one YAML document. Callers share the result, so they must not change it. Raises YamlError."""
    reader = _Reader(text)
    try:
        composed = yaml.compose(text, Loader=_Loader)
        node = reader.read(composed, "") if composed else None
    except yaml.YAMLError as exc:
        raise YamlError([syntax_error(text, exc)]) from exc
    except RecursionError:
        raise YamlError([ValidationError("", 1, 1, _TOO_DEEP)]) from None
    return YamlTree(node.data if node else None, node, reader.duplicates, reader.misread)


def _fail(node: t.Any, message: str, path: str = "") -> t.NoReturn:
    raise YamlError([ValidationError(path, node.start_mark.line + 1, node.start_mark.column + 1, message)])


class _Reader:
    """A reader that adds the values to PyYAML's nodes.

    An alias shares the value of its anchor, so aliases take no memory until the values are serialized.
    """

    def __init__(self, text: str) -> None:
        self.text = text
        self.constructor: t.Any = yaml.SafeLoader("")
        self.nodes: dict[yaml.Node, YamlNode] = {}
        self.duplicates: list[ValidationError] = []
        self.misread: list[tuple[str, YamlNode]] = []

    def read(self, node: t.Any, path: str, depth: int = 1) -> YamlNode:
        if isinstance(node, _Alias):
            if node.value not in self.nodes:
                _fail(node, "this alias is inside the value of its own anchor", path)
            return dataclasses.replace(self.nodes[node.value], style="*", **self._position(node))
        tag = node.tag.replace(_TAG, "")
        if depth > MAX_DEPTH:
            _fail(node, _TOO_DEEP)
        if tag not in _TAGS[node.id]:
            _fail(node, f"the tag {node.tag.replace(_TAG, '!!')} is not supported; remove it", path)
        if node.id == "scalar":
            result = self._scalar(node, tag, path)
        elif node.id == "mapping":
            result = self._mapping(node, path, depth)
        else:
            items = [self.read(item, f"{path}[{index}]", depth + 1) for index, item in enumerate(node.value)]
            result = self._collection(node, [item.data for item in items], items, items=items)
        if result.size > MAX_ALIAS_FACTOR * (1000 + len(self.nodes)):
            _fail(node, "the aliases expand to too much data; write the values out", path)
        self.nodes[node] = result
        return result

    def _scalar(self, node: t.Any, tag: Tag, path: str) -> YamlNode:
        result = YamlNode(node.value, tag, node.value, node.style or "", **self._position(node))
        try:
            value = node.value if tag == "merge" else self.constructor.construct_object(node, deep=True)
        except ValueError, LookupError, ArithmeticError, AttributeError, yaml.YAMLError:
            if self.text[result.start] == "!":
                _fail(node, f"{node.value[:40]!r} does not fit the tag !!{tag}; remove the tag", path)
            # It looks like a number or a date but is not one, so it is text.
            self.misread.append((path, result))
            return result
        is_json = tag in ("null", "bool", "int") or (tag == "float" and math.isfinite(value))
        return dataclasses.replace(result, data=value) if is_json else result

    def _mapping(self, node: t.Any, path: str, depth: int) -> YamlNode:
        pairs: list[tuple[YamlNode, YamlNode]] = []
        written: dict[str, tuple[YamlNode, YamlNode]] = {}
        merged: dict[str, tuple[YamlNode, YamlNode]] = {}
        for key_node, value_node in node.value:
            if not isinstance(key_node, yaml.ScalarNode):
                _fail(key_node, "an alias, a mapping or a list cannot be a key; write the key as text", path)
            key = self.read(key_node, path)
            name, key_path = key.text, f"{path}.{key.text}" if path else key.text
            if not key.style and name[:1].isspace():
                _fail(key_node, "the line starts with a character that looks like a space; replace it by spaces", path)
            value = self.read(value_node, key_path, depth + 1)
            pairs.append((key, value))
            if key.tag == "merge":
                sources = value.items or [value]
                if not all(isinstance(source.data, dict) for source in sources):
                    _fail(key_node, "'<<' needs an alias of a mapping, or a list of such aliases", path)
                for source in reversed(sources):
                    merged.update(source.members)
                continue
            if name in written:
                message = f"the key {name!r} appears twice, first on line {written[name][0].line}; keep one of them"
                self.duplicates.append(ValidationError(key_path, key.line, key.column, message))
            written[name] = key, value
        members = {**merged, **written}
        data = {name: value.data for name, (_key, value) in members.items()}
        return self._collection(node, data, [value for _key, value in pairs], pairs=pairs, members=members)

    def _collection(self, node: t.Any, data: object, children: t.Sequence[YamlNode], **content: t.Any) -> YamlNode:
        position = self._position(node)
        if children and not node.flow_style:
            # The parser includes the comments after a block collection in its range.
            position["end"] = children[-1].end
        tag: Tag = "map" if isinstance(data, dict) else "seq"
        size = 1 + sum(child.size for child in children)
        return YamlNode(data, tag, "", "{" if node.flow_style else "", **position, **content, size=size)

    def _position(self, node: t.Any) -> dict[str, t.Any]:
        start, end = node.start_mark, node.end_mark.index
        # The parser includes the blank lines after a scalar in its range.
        while end > start.index and self.text[end - 1] in _BLANKS:
            end -= 1
        return {"start": start.index, "end": end, "line": start.line + 1, "column": start.column + 1}
