# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import time

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file import _yaml_tree
from hypothesis import given, settings
from hypothesis import strategies as st


def faults(text: str) -> list[_yaml_tree.ValidationError]:
    with pytest.raises(_yaml_tree.YamlError) as caught:
        _yaml_tree.load(text)
    return caught.value.errors


def at(tree: _yaml_tree.YamlTree, *keys: str) -> _yaml_tree.YamlNode:
    node = tree.node
    for key in keys:
        node = node.members[key][1]
    return node


@pytest.mark.parametrize(
    "text",
    [
        "a: 1\nb: [x, 'y', \"z\", {c: d}]\n",
        "a: ~\nb:\nc: null\nd: ''\n",
        "a: yes\nb: Off\nc: 'yes'\nd: true\n",
        "a: 0x10\nb: 010\nc: 1_000\nd: 1:30\ne: -5\nf: 0b11\n",
        "a: 1.5\nb: 1e3\nc: 1.5e+3\nd: .5\n",
        "base: &base\n  role: x\n  port: 1\nother:\n  <<: *base\n  port: 2\nthird: *base\n",
        "one: &one {a: 1, b: 1}\ntwo: &two {b: 2, c: 2}\nboth:\n  <<: [*one, *two]\n  d: 3\n",
        "a: |\n  two\n  lines\nb: >-\n  folded\n  text\nc: |+\n  kept\n\n",
        "a: !!str 12\nb: !!int '12'\nc: ! plain\nd: !!float 1\n",
        "- 1\n- - 2\n  - 3\n",
        "just text\n",
    ],
)
def test_values_are_those_of_safe_load(text):
    assert _yaml_tree.load(text).root == yaml.safe_load(text)


@given(
    st.recursive(
        st.none() | st.booleans() | st.integers() | st.text(st.characters(exclude_categories=("Cs", "Cc")), max_size=8),
        lambda inner: (
            st.lists(inner, max_size=3)
            | st.dictionaries(st.text("abc~ :#'", min_size=1, max_size=4), inner, max_size=3)
        ),
        max_leaves=12,
    )
)
@settings(derandomize=True, max_examples=60, deadline=None)
def test_written_values_are_read_back(value):
    assert _yaml_tree.load(yaml.safe_dump(value, allow_unicode=True)).root == value


@pytest.mark.parametrize("text", ["=", "<<", "2026-01-25", ".inf", ".nan", "2026-13-99", "0x", "2026-01-25T10:00:00Z"])
def test_values_without_a_json_type_stay_text(text):
    assert _yaml_tree.load(f"a: {text}\n").root == {"a": text}


def test_keys_are_text_and_those_that_yaml_reads_differently_are_listed():
    tree = _yaml_tree.load("123: a\nyes: b\n'7': c\nplain: d\n")
    assert tree.root == {"123": "a", "yes": "b", "7": "c", "plain": "d"}
    assert [key.text for key, _value in tree.node.pairs if key.tag != "str"] == ["123", "yes"]


def test_every_key_and_list_item_has_its_line():
    tree = _yaml_tree.load("# c\nhosts:\n  a:\n    k: 1\n\n    l: 2\nvoters:\n- a\n\n- b\n")
    assert tree.node.lines == {"hosts": 2, "voters": 7}
    assert at(tree, "hosts").lines == {"a": 3}
    assert at(tree, "hosts", "a").lines == {"k": 4, "l": 6}
    assert [item.line for item in at(tree, "voters").items] == [8, 10]


def test_a_merged_key_has_the_line_of_its_anchor():
    tree = _yaml_tree.load("base: &base\n  role: x\nhosts:\n  a:\n    port: 1\n    <<: *base\n")
    entry = at(tree, "hosts", "a")
    assert entry.data == {"role": "x", "port": 1}
    assert entry.lines == {"role": 2, "port": 5}


@pytest.mark.parametrize("line_break", ["\n", "\r\n", "\r"])
def test_lines_are_right_with_every_kind_of_line_break(line_break):
    tree = _yaml_tree.load(line_break.join(["hosts:", "  a:", "    k: 1", "    l: 2", ""]))
    assert at(tree, "hosts", "a").lines["l"] == 4


def test_a_duplicate_key_is_reported_with_both_lines_and_the_later_value_counts():
    tree = _yaml_tree.load("hosts:\n  a:\n    role: x\n    port: 1\n    role: y\n    last: 2\n")
    assert tree.root["hosts"]["a"] == {"role": "y", "port": 1, "last": 2}
    (duplicate,) = tree.duplicates
    assert (duplicate.path, duplicate.line) == ("hosts.a.role", 5)
    assert "line 3" in duplicate.message
    assert at(tree, "hosts", "a").lines["last"] == 6


@pytest.mark.parametrize(
    "text, line, expected",
    [
        ("a: [1,\n", 2, "not valid YAML"),
        ("a:\n\tb: 1\n", 2, "not with tabs"),
        ("a: 1\nb:\t2\n", 2, "replace each other one by a space"),
        ("a: 1\nb: \x01\n", 2, "U+0001"),
        ("a: 1\nb: *missing\n", 2, "alias 'missing'"),
        ("a: &a [*a]\n", 1, "its own anchor"),
        ("a: !!python/object:os.system x\n", 1, "!!python/object:os.system"),
        ("a: !thing {}\n", 1, "!thing"),
        ("a: !!int x\n", 1, "!!int"),
        ("? [a]\n: b\n", 1, "cannot be a key"),
        ("a: &x 1\n*x : 2\n", 2, "cannot be a key"),
        ("a: 1\n---\nb: 1\n", 2, "a single document"),
        ("x: 1\na:\n  <<: 5\n", 3, "<<"),
        ("x: 1\na:\n  <<: [5]\n", 3, "<<"),
    ],
)
def test_invalid_yaml_is_reported_with_its_line(text, line, expected):
    (fault,) = faults(text)
    assert expected in fault.message
    assert fault.line == line and fault.column >= 1


def test_aliases_that_stand_for_endless_data_are_refused_at_once():
    bomb = "a0: &a0 [x, x, x, x, x, x, x, x, x]\n"
    bomb += "".join(f"a{level}: &a{level} [{', '.join([f'*a{level - 1}'] * 9)}]\n" for level in range(1, 30))
    started = time.monotonic()
    (fault,) = faults(bomb)
    assert "aliases" in fault.message
    assert time.monotonic() - started < 30


def test_hundreds_of_hosts_can_share_an_anchor():
    text = "base: &base {a: 1, b: 2, c: 3}\nhosts:\n" + "".join(
        f"  h{number}:\n    <<: *base\n    d: {number}\n" for number in range(500)
    )
    assert _yaml_tree.load(text).root["hosts"]["h499"] == {"a": 1, "b": 2, "c": 3, "d": 499}


@pytest.mark.parametrize("opening", ["[", "{a: ", "- "])
def test_endless_nesting_is_refused(opening):
    (fault,) = faults(opening * 10_000)
    assert "nested deeper" in fault.message


def test_invalid_utf8_is_reported_with_its_position():
    with pytest.raises(_yaml_tree.YamlError) as caught:
        _yaml_tree.decode(b"hosts:\n  caf\xe9: 1\n")
    (fault,) = caught.value.errors
    assert (fault.line, fault.column) == (2, 6)
    assert "0xe9" in fault.message


def test_a_byte_order_mark_is_removed_and_reported():
    assert _yaml_tree.decode(b"\xef\xbb\xbfa: 1") == ("a: 1", True)
    assert _yaml_tree.decode(b"a: 1") == ("a: 1", False)
