# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A mypy plugin that rejects misspelled keys of TypedDicts and misspelled values of Literal types.

mypy itself checks `record["key"]` and `state == "word"`. This adds `get`, `in`, `startswith` and operations on sets.
It also checks the options that a plugin reads against that plugin's documentation. Ansible's variables and JSON
from other programs have no types, so a plugin's word that occurs only once must not be one typo away from another.
"""

import collections
import functools
import pathlib
import re
import string
import typing as t

import yaml
from mypy import nodes, types
from mypy.plugin import FunctionSigContext, MethodContext, MethodSigContext, Plugin
from mypy.plugins.default import DefaultPlugin
from mypy.server.subexpr import get_subexpressions

METHODS = {"get", "startswith", "isdisjoint", "intersection", "difference", "issubset", "issuperset", "__contains__"}
METHODS |= {"__eq__", "__ne__", "__and__", "__or__", "__sub__", "__le__", "__ge__", "__getitem__", "pop", "setdefault"}
OPTION_VARIABLES = {"arguments", "options", "parameters", "params", "wanted"}
ROOT = pathlib.Path(__file__).parents[2]
# These words occur only once and resemble another one, but are correct.
RARE_WORDS = set(
    "CPython Enabled Expired Label Minute Now PYTHON crond exitstatus infinity is_enabled ksu os_name p2p_pause "
    "ansible_python3_interpreter reports_directory sshd syntaxerror vault_ids ways_out".split()
)


# The unions of all causes and codes have hundreds of members. Each entry keeps its union alive, and so its ID unique.
_UNION_WORDS: dict[int, tuple[types.UnionType, set[str]]] = {}


def vocabulary(kind: types.Type | None) -> set[str]:
    """Return the words that a value can be, or that a collection can contain. It is empty if any string is valid."""
    kind = types.get_proper_type(kind)
    if isinstance(kind, types.UnionType):
        if id(kind) not in _UNION_WORDS:
            _UNION_WORDS[id(kind)] = kind, {word for item in kind.items for word in vocabulary(item)}
        return _UNION_WORDS[id(kind)][1]
    if isinstance(kind, types.TypedDictType):
        return set(kind.items)
    if isinstance(kind, types.Instance) and kind.args:
        return vocabulary(kind.args[0])
    return {kind.value} if isinstance(kind, types.LiteralType) and isinstance(kind.value, str) else set()


def spelled(expression: nodes.Expression) -> list[str]:
    """Return the strings in a literal, such as `"a"` or `{"a", "b"}`, or in a Final constant."""
    if isinstance(expression, (nodes.TupleExpr, nodes.ListExpr, nodes.SetExpr)):
        return [word for item in expression.items for word in spelled(item)]
    if isinstance(expression, nodes.RefExpr) and isinstance(expression.node, nodes.Var):
        return [expression.node.final_value] if isinstance(expression.node.final_value, str) else []
    return [expression.value] if isinstance(expression, nodes.StrExpr) else []


_INFERRED: dict[nodes.Expression, t.Any] = {}


def inferred_type(checker: t.Any, value: nodes.Expression) -> t.Any:
    """Return the type of an expression. The stored type of a variable can be wider, so that one is inferred again."""
    kind = checker.lookup_type(value) if checker.has_type(value) and not isinstance(value, nodes.NameExpr) else None
    if vocabulary(kind):
        return kind
    # mypy calls a hook for each member of a union, and inferring a large union is slow.
    if not vocabulary(_INFERRED.get(value)):
        with checker.msg.filter_errors():
            _INFERRED[value] = checker.get_expression_type(value)
    return _INFERRED[value]


def mistakes(checker: t.Any, value: nodes.Expression, other: nodes.Expression, method: str) -> list[str]:
    """Return the messages for the words in `other` that `value` can never be or contain."""
    is_constant = isinstance(other, nodes.RefExpr) and other.kind == nodes.GDEF
    is_inferred = is_constant and isinstance(other.node, nodes.Var) and other.node.is_inferred
    if spelled(value) or not (spelled(other) or is_inferred):
        return []
    kind = inferred_type(checker, value)
    # mypy reduces `Literal["word"] | str` to `str`, but a variable's declaration keeps the word.
    valid = vocabulary(kind) or vocabulary(getattr(getattr(value, "node", None), "type", None))
    if valid and not spelled(other) and not vocabulary(other.node.type):
        return [f"Declare the type of {other.name}, so that its words are checked"]
    is_text = all(isinstance(item, types.LiteralType) for item in types.flatten_nested_unions([kind]))
    finds_part = method == "__contains__" and is_text and isinstance(other, nodes.StrExpr)
    matches = str.startswith if method == "startswith" else str.__contains__ if finds_part else str.__eq__
    unknown = [word for word in spelled(other) if valid and not any(matches(known, word) for known in valid)]
    return [f'"{word}" is not a valid key or value here' for word in unknown]


def operands(node: object) -> list[nodes.Expression]:
    """Return the two operands of a comparison, an operator, a subscript or a method. Other nodes have none."""
    if isinstance(node, nodes.CallExpr) and isinstance(node.callee, nodes.MemberExpr) and node.args:
        return [node.callee.expr, node.args[0]] if node.callee.name in METHODS else []
    if isinstance(node, nodes.IndexExpr):
        return [node.base, node.index]
    if isinstance(node, nodes.OpExpr):
        return [node.left, node.right]
    return node.operands[:2] if isinstance(node, nodes.ComparisonExpr) else []


def documented(value: nodes.Expression, options: dict[str, t.Any]) -> dict[str, t.Any]:
    """Return the documented keys or choices of `value`, if it holds the plugin's options or one of them."""
    if isinstance(value, nodes.RefExpr):
        return options if getattr(value, "name", "") in OPTION_VARIABLES else {}
    pair = operands(value) if isinstance(value, (nodes.IndexExpr, nodes.CallExpr)) else []
    option = (documented(pair[0], options).get("".join(spelled(pair[1]))) if pair else None) or {}
    return option.get("suboptions") or dict.fromkeys(option.get("choices", ()))


@functools.cache
def check_options(checker: t.Any) -> None:
    """Check a whole file once, because mypy calls no hook for the untyped values that Ansible passes."""
    path = checker.path.replace("module_utils/_observation/evidence", "modules/node_evidence")
    path = re.sub(r"module_utils/_observation/(?!bootstrap).*", "modules/node_info.py", path)
    module = pathlib.Path(path.replace("/action/", "/modules/"))
    found = re.search(r'^DOCUMENTATION = r?"""(.*?)"""', module.read_text(), re.M | re.S) if module.exists() else None
    options = yaml.load(found[1], yaml.CSafeLoader).get("options", {}) if found else {}
    for node in get_subexpressions(checker.tree) if options else ():
        pair = [] if isinstance(node, nodes.OpExpr) else operands(node)
        for value, other in zip(pair, reversed(pair)):
            valid = documented(value, options)
            for word in spelled(other):
                if valid and word not in valid:
                    report(checker, f'"{word}" is not a documented option or choice', node)


@functools.cache
def word_counts() -> collections.Counter[str]:
    """Return how often each word occurs in the collection's code and manual."""
    patterns = ("plugins/**/*.py", "plugins/**/*.j2", "roles/**/*.py", "roles/**/*.yml", "roles/**/*.j2")
    paths = [path for pattern in (*patterns, "playbooks/*.yml", "docs/**/*.md") for path in ROOT.glob(pattern)]
    return collections.Counter(word for path in paths for word in re.findall(r"\w+", path.read_text("utf-8")))


def typos(word: str) -> t.Iterator[str]:
    """Yield the words that have one character more, less or changed, or two neighbours swapped."""
    for start, end in ((word[:index], word[index:]) for index in range(len(word) + 1)):
        yield from (start + end[1:], start + end[1::-1] + end[2:])
        yield from (start + letter + rest for letter in string.ascii_letters + "_" for rest in (end, end[1:]))


@functools.cache
def check_rare_words(checker: t.Any) -> None:
    """Check the keys, values and compared strings of a plugin's whole file once, whatever their type is."""
    counts, folders = word_counts(), pathlib.Path(checker.path).parts
    for node in get_subexpressions(checker.tree) if "plugins" in folders and "playbooks" not in folders else ():
        pairs = node.items if isinstance(node, nodes.DictExpr) else [operands(node)]
        rare = {
            word for pair in pairs for part in pair if part for word in spelled(part) if counts[word] < 2
        } - RARE_WORDS
        for word in filter(re.compile(r"(__)?[A-Za-z]\w{2,}").fullmatch, rare):
            meant = max(sorted(set(typos(word)) - {word}), key=lambda typo: counts[typo])
            if counts[meant]:
                report(checker, f'Did you mean "{meant}"? If "{word}" is correct, add it to RARE_WORDS', node)


def report(checker: t.Any, message: str, node: nodes.Context) -> None:
    """Report an error, also while mypy tries an operator and would discard it."""
    watchers, checker.errors._watchers = checker.errors._watchers, []
    checker.fail(message, node)
    checker.errors._watchers = watchers


def check(context: MethodContext, method: str) -> None:
    """Check the two operands of a comparison, an operator or a method against each other."""
    pair = operands(context.context)
    for value, other in zip(pair, reversed(pair)):
        for message in mistakes(context.api, value, other, method):
            report(context.api, message, context.context)


def check_file(context: FunctionSigContext | MethodSigContext) -> types.FunctionLike:
    """Start the checks of a whole file at its first call of a function or a method."""
    check_options(context.api)
    check_rare_words(context.api)
    return context.default_signature


class Spelling(Plugin):
    def get_function_signature_hook(self, fullname: str) -> t.Callable[[FunctionSigContext], t.Any]:
        return DefaultPlugin(self.options).get_function_signature_hook(fullname) or check_file

    def get_method_signature_hook(self, fullname: str) -> t.Callable[[MethodSigContext], t.Any]:
        return DefaultPlugin(self.options).get_method_signature_hook(fullname) or check_file

    def get_method_hook(self, fullname: str) -> t.Callable[[MethodContext], types.Type] | None:
        """Return the check for a method, which also infers the type that mypy infers without this plugin."""
        method, default = fullname.rpartition(".")[2], DefaultPlugin(self.options).get_method_hook

        def hook(context: MethodContext) -> types.Type:
            check(context, method)
            infer = default(fullname)
            return infer(context) if infer else context.default_return_type

        return hook if method in METHODS else None


def plugin(_version: str) -> type[Plugin]:
    """Return the plugin. mypy calls this."""
    return Spelling
