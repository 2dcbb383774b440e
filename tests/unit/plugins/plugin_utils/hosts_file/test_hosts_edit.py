# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file import _hosts_edit, _yaml_tree
from hypothesis import assume, given, settings
from hypothesis import strategies as st

FILE = """\
# The cluster
hosts:
  alpha:   # first
    ssh_host: 203.0.113.1   # public
    role: 'coordinator'\x20\x20
    note: |
      two
      lines

    empty:  # nothing
    storage_paths:
      data: /mnt
    # about beta
  beta:
        ssh_host: "203.0.113.2"
        tags:
        - x
        - y
  gamma: {ssh_host: 203.0.113.3, role: "old"}
p2p_voters: [alpha]
"""


def edit(text, edits, **options):
    content = text if isinstance(text, bytes) else text.encode()
    return _hosts_edit.edit(content, edits, "hosts.yaml", **options)


def edited(text, edits, **options):
    return edit(text, edits, **options).content.decode()


def refused(text, edits):
    with pytest.raises(_hosts_edit.HostsEditError) as caught:
        edit(text, edits)
    return caught.value.problems


@pytest.mark.parametrize(
    "edits, old, new",
    [
        (
            {"alpha": {"ssh_host": "203.0.113.9"}},
            "ssh_host: 203.0.113.1   # public",
            "ssh_host: 203.0.113.9   # public",
        ),
        ({"alpha": {"role": "gpu_training_primary"}}, "role: 'coordinator'  \n", "role: 'gpu_training_primary'  \n"),
        ({"alpha": {"role": True}}, "'coordinator'", "true"),
        ({"alpha": {"note": "short"}}, "|\n      two\n      lines\n", "short\n"),
        ({"alpha": {"empty": 5}}, "empty:  # nothing", "empty: 5  # nothing"),
        ({"alpha": {"empty": None}}, "    empty:  # nothing\n", ""),
        ({"alpha": {"note": None}}, "    note: |\n      two\n      lines\n", ""),
        ({"alpha": {"storage_paths": None}}, "    storage_paths:\n      data: /mnt\n", ""),
        ({"alpha": {"training_enabled": True}}, "      data: /mnt\n", "      data: /mnt\n    training_enabled: true\n"),
        (
            {"beta": {"p2p_port": 8771, "nat": False}},
            "        - y\n",
            "        - y\n        p2p_port: 8771\n        nat: false\n",
        ),
        ({"beta": {"ssh_host": 'a"b'}}, '"203.0.113.2"', '"a\\"b"'),
        ({"beta": {"tags": None}}, "        tags:\n        - x\n        - y\n", ""),
        ({"gamma": {"role": "new role"}}, '"old"', '"new role"'),
        ({"gamma": {"ssh_host": "a, b"}}, "{ssh_host: 203.0.113.3,", "{ssh_host: 'a, b',"),
    ],
)
def test_an_edit_changes_only_the_value(edits, old, new):
    assert FILE.count(old) == 1
    assert edited(FILE, edits) == FILE.replace(old, new)


def test_several_hosts_can_be_edited_at_once():
    result = edit(
        FILE, {"gamma": {"role": "x"}, "alpha": {"role": "y", "new": 1, "note": None}, "beta": {"tags": None}}
    )
    assert yaml.safe_load(result.content)["hosts"] == {
        "alpha": {"ssh_host": "203.0.113.1", "role": "y", "empty": None, "storage_paths": {"data": "/mnt"}, "new": 1},
        "beta": {"ssh_host": "203.0.113.2"},
        "gamma": {"ssh_host": "203.0.113.3", "role": "x"},
    }
    assert [
        (change["host"], change["key"], change["line"], change["before"], change["after"]) for change in result.changes
    ] == [
        ("alpha", "new", 3, None, 1),
        ("alpha", "role", 5, "coordinator", "y"),
        ("alpha", "note", 6, "two\nlines\n", None),
        ("beta", "tags", 16, ["x", "y"], None),
        ("gamma", "role", 19, "old", "x"),
    ]


@pytest.mark.parametrize(
    "edits", [{}, {"alpha": {}}, {"alpha": {"role": "coordinator", "missing": None}}, {"gamma": {"role": "old"}}]
)
def test_an_edit_that_is_already_made_changes_nothing(edits):
    result = edit(FILE, edits)
    assert result.content == FILE.encode() and result.changes == []


def test_a_value_of_the_wrong_type_is_replaced():
    text = "hosts:\n  a:\n    port: '22'\n    flag: 1\n"
    assert edited(text, {"a": {"port": 22, "flag": True}}) == "hosts:\n  a:\n    port: 22\n    flag: true\n"


@pytest.mark.parametrize("line_break", ["\r\n", "\r", "\n"])
def test_an_edit_keeps_line_breaks_and_the_byte_order_mark(line_break):
    content = b"\xef\xbb\xbf" + FILE.replace("\n", line_break).encode()
    expected = (
        FILE.replace("role: 'coordinator'", "role: 'x'")
        .replace("data: /mnt\n", "data: /mnt\n    new: 1\n")
        .replace("\n", line_break)
    )
    assert edit(content, {"alpha": {"role": "x", "new": 1}}).content == b"\xef\xbb\xbf" + expected.encode()


@pytest.mark.parametrize(
    "text, edits, expected",
    [
        ("hosts:\n  a:\n    k: v", {"a": {"n": 1}}, "hosts:\n  a:\n    k: v\n    n: 1"),
        ("hosts:\r\n  a:\r\n    k: v", {"a": {"n": 1}}, "hosts:\r\n  a:\r\n    k: v\r\n    n: 1"),
        ("hosts:\n  a:\n    k: v # c", {"a": {"k": "w"}}, "hosts:\n  a:\n    k: w # c"),
        ("hosts:\n  a:\n    k: v\n\n\n# end\n", {"a": {"n": 1}}, "hosts:\n  a:\n    k: v\n    n: 1\n\n\n# end\n"),
        (
            "hosts:\n  a:\n    k: |\n      x\n\n  b:\n    k: v\n",
            {"a": {"n": 1}},
            "hosts:\n  a:\n    k: |\n      x\n    n: 1\n\n  b:\n    k: v\n",
        ),
        (
            "hosts:\n  a:\n    k:\n      v # c\n    l: [1,\n      2] # d\n",
            {"a": {"k": "w", "n": 1}},
            "hosts:\n  a:\n    k:\n      w # c\n    l: [1,\n      2] # d\n    n: 1\n",
        ),
        (
            "hosts:\n  a:\n    k: plain\n      folded\n    l: 1\n",
            {"a": {"k": "w"}},
            "hosts:\n  a:\n    k: w\n    l: 1\n",
        ),
        (
            "b: &b x\nhosts:\n  a:\n    k: *b\n    l: 1\n",
            {"a": {"k": "w"}},
            "b: &b x\nhosts:\n  a:\n    k: w\n    l: 1\n",
        ),
        (
            "b: &b {k: x}\nhosts:\n  a:\n    <<: *b\n    l: 1\n",
            {"a": {"k": "w"}},
            "b: &b {k: x}\nhosts:\n  a:\n    <<: *b\n    l: 1\n    k: w\n",
        ),
        ("hosts:\n  a:\n    k: v\n", {"a": {"yes": 1}}, "hosts:\n  a:\n    k: v\n    'yes': 1\n"),
        ("hosts:\n  a:\n    'k': v\n", {"a": {"k": "w"}}, "hosts:\n  a:\n    'k': w\n"),
        ("hosts:\n  a:\n    k: !!str 5\n", {"a": {"k": 6}}, "hosts:\n  a:\n    k: 6\n"),
        ("hosts:\n  a:\n    k: v\n    l: 1\n  b: 5\n", {"a": {"l": None}}, "hosts:\n  a:\n    k: v\n  b: 5\n"),
        ("hosts: {a: {k: v, l: 1}}\n", {"a": {"k": "w"}}, "hosts: {a: {k: w, l: 1}}\n"),
        ("{hosts: {a: {k: v}}}\n", {"a": {"k": "w"}}, "{hosts: {a: {k: w}}}\n"),
        (
            "other:\n  hosts:\n    a: {k: v}\nhosts:\n  b:\n    hosts: {a: 1}\n    k: v\n  a:\n    k: v\n",
            {"a": {"k": "w"}},
            "other:\n  hosts:\n    a: {k: v}\nhosts:\n  b:\n    hosts: {a: 1}\n    k: v\n  a:\n    k: w\n",
        ),
    ],
)
def test_unusual_layouts_can_be_edited(text, edits, expected):
    assert edited(text, edits) == expected
    assert edit(expected, edits).changes == []


@pytest.mark.parametrize(
    "text, edits, expected",
    [
        (FILE, {"delta": {"k": 1}}, "hosts.delta: there is no such host"),
        (
            FILE,
            {"alpha": {"storage_paths": "x"}},
            "line 11: hosts.alpha.storage_paths: the value is a mapping or a list",
        ),
        (FILE, {"gamma": {"role": None}}, "line 19: hosts.gamma.role: the key is not on a line of its own"),
        (FILE, {"gamma": {"role": None, "ssh_host": None}}, "no keys left"),
        (FILE, {"alpha": {"note": [1]}}, "edits.alpha.note: only text"),
        (FILE, {"alpha": {5: 1}}, "edits.alpha.5: only text"),
        (FILE, {"alpha": {"note": float("inf")}}, "edits.alpha.note: only text"),
        (FILE, {"alpha": {"note": "\udc80"}}, "edits.alpha.note: only text"),
        (FILE, {"alpha": "x"}, "edits.alpha: expected a mapping"),
        (FILE, "x", "edits: expected a mapping"),
        (
            "hosts: {}\n---\nhosts: {}\n",
            {"a": {"k": 1}},
            "line 2, column 1: not valid YAML: but found another document",
        ),
        ("a: 1\n", {"a": {"k": 1}}, "no mapping `hosts`"),
        ("- 1\n", {"a": {"k": 1}}, "no mapping `hosts`"),
        ("hosts:\n  a: 5\n", {"a": {"k": 1}}, "hosts.a: its entry is not a mapping"),
        ("hosts:\n  a:\n    k: 1\n    k: 2\n", {"a": {"l": 1}}, "line 4: hosts.a.k: the key 'k'"),
        ("hosts:\n  a:\n    k: 1\n  a:\n    k: 2\n", {"a": {"l": 1}}, "line 4: hosts.a: the key 'a'"),
        ("hosts:\n  a:\n    k: &k 1\n  b:\n    l: *k\n", {"a": {"k": 2}}, "undefined alias 'k'"),
        ("hosts:\n  a:\n    k: {l: &k 1}\n  b:\n    l: *k\n", {"a": {"k": None, "n": 1}}, "undefined alias 'k'"),
        ("hosts:\n  a: &a\n    k: 1\n  b: *a\n", {"b": {"k": 2}}, "hosts.b: the entry comes from an anchor"),
        ("hosts:\n  a: &a\n    k: 1\n  b: *a\n", {"a": {"k": 2}}, "hosts.b.k: the edits would also"),
        ("b: &b {k: 1}\nhosts:\n  a:\n    <<: *b\n    l: 1\n", {"a": {"k": None}}, "hosts.a.k: the edits would also"),
        ("b: &b\n  a: {k: 1}\nhosts: *b\n", {"a": {"k": 2}}, "b.a.k: the edits would also"),
        ("b: &b\n  a: {k: 1}\nhosts:\n  <<: *b\n", {"a": {"k": 2}}, "hosts.a: the entry comes from an anchor"),
        ("hosts:\n  a:\n    ? k\n    : v\n", {"a": {"n": 1}}, "line 2: hosts.a.n: the entry's last key"),
        ("hosts:\n  a:\n    k: |\n      x", {"a": {"n": 1}}, "hosts.a.k: the edits would also"),
        ("hosts:\n  a:\n    k: |+\n      x\n\n", {"a": {"n": 1}}, "hosts.a.k: the edits would also"),
    ],
)
def test_an_impossible_edit_is_refused_with_its_line_and_reason(text, edits, expected):
    (problem,) = refused(text, edits)
    assert expected in problem


@pytest.mark.parametrize(
    "before, after",
    [
        ("hosts:\n  a: {k: 1, l: A}  # note\n", "hosts:\n  a: {k: 1, l: A, n: true}  # note\n"),
        ("hosts:\n  a: {k: 1,}\n", "hosts:\n  a: {k: 1, n: true,}\n"),
        ('{"hosts": {"a": {"k": 1}}}', '{"hosts": {"a": {"k": 1, "n": true}}}'),
    ],
)
def test_a_key_can_be_added_to_an_entry_in_braces(before, after):
    assert _hosts_edit.edit(before.encode(), {"a": {"n": True}}, "hosts.yaml").content.decode() == after


def test_an_entry_that_can_not_be_edited_does_not_prevent_other_edits():
    text = b"hosts:\n  a: &a\n    k: 1\n  b: *a\n  c:\n    k: 1\n"
    edits = {"b": {"k": 2}, "c": {"k": 2}}
    possible, blocked = _hosts_edit.split_editable(text, edits, "hosts.yaml")
    assert possible == {"c": {"k": 2}} and list(blocked) == ["b"]


def test_all_problems_are_reported_at_once():
    assert len(refused(FILE, {"delta": {"k": 1}, "alpha": {"storage_paths": 1, "note": "x"}})) == 2


@pytest.mark.parametrize(
    "value",
    [
        "plain",
        "two words",
        "203.0.113.1",
        "~/path",
        "yes",
        "null",
        "~",
        "5",
        "1e3",
        "2026-01-25",
        "",
        " x",
        "x ",
        "a: b",
        "a #b",
        "#",
        "- a",
        "it's",
        '"',
        "[a]",
        "{a}",
        "*a",
        "&a",
        "!a",
        "%a",
        "@a",
        "`a",
        "|",
        ">",
        "?",
        ":",
        "-",
        "a\nb",
        "a\tb",
        "\x00\x07",
        "\x85",
        "\u2028",
        "\ufeff",
        "é",
        "😀",
        "\xa0",
        "<<",
        "=",
        "a,b",
        "\\",
        "\\n",
        5,
        -1,
        0,
        10**30,
        1.5,
        -0.0,
        1e300,
        1e-7,
        True,
        False,
    ],
)
@pytest.mark.parametrize("style", ["", "'", '"', "|"])
def test_a_written_value_is_read_back_unchanged(value, style):
    text = _hosts_edit.render(value, style)
    for document in (f"a: {text}\n", f"{{a: {text}, b: 1}}\n"):
        assert _hosts_edit.yaml_equal(_yaml_tree.load(document).root["a"], value)
        assert _hosts_edit.yaml_equal(yaml.safe_load(document)["a"], value)


# Random files in the layouts that people use.

KEYS = ["role", "status", "ssh_port", "note", "gpu", "training_enabled", "relay_primary", "extra"]
SCALARS = [
    "ready",
    "coordinator",
    "22",
    "'22'",
    '"q"',
    "true",
    "",
    "~",
    "null",
    "a b",
    "'it''s'",
    "5.5",
    "!!str 7",
    "2026-01-25",
    '"{{ x }}"',
]
BLOCKS = [
    "|\n{i}  one\n{i}  two",
    ">-\n{i}  folded\n{i}  text\n",
    "|+\n{i}  kept\n\n",
    "\n{i}  x: 1\n{i}  y: [a, b]",
    "\n{i}- 1\n{i}- 2",
    "\n{i}  - 1",
    "[1,\n{i}  2]",
    "{{a: b}}",
    "plain\n{i}  folded",
    "\n{i}  below",
]
TRAILERS = ["", "", "  ", "   # comment", " \t"]
BETWEEN = ["", "", "\n", "{i}# comment\n", "# at the margin\n", "\n\n"]
NEW_VALUES = st.sampled_from(
    ["gpu_training_primary", "x: y", "", "5", "two\nlines", "é", True, False, 0, 8770, 2.5, None]
) | st.text(st.characters(exclude_categories=("Cs",)), max_size=6)


@st.composite
def documents(draw):
    indent = draw(st.sampled_from(["  ", "    ", " ", "   "]))
    lines = [
        draw(st.sampled_from(["", "# head\n", "---\n", "p2p_voters:\n- h0\n"])),
        "hosts:" + draw(st.sampled_from(["", "  # all"])) + "\n",
    ]
    count = draw(st.integers(1, 4))
    for number in range(count):
        inner = indent + draw(st.sampled_from(["  ", "    ", "   "]))
        name = draw(st.sampled_from([f"h{number}", f"'h{number}'", f'"h{number}"']))
        lines.append(f"{indent}{name}:{draw(st.sampled_from(['', ' # host', '  ']))}\n")
        for key in draw(st.lists(st.sampled_from(KEYS), min_size=1, max_size=5, unique=True)):
            if draw(st.booleans()):
                value = draw(st.sampled_from(SCALARS))
                lines.append(f"{inner}{key}:{' ' if value else ''}{value}{draw(st.sampled_from(TRAILERS))}\n")
            else:
                value = draw(st.sampled_from(BLOCKS)).format(i=inner)
                lines.append(f"{inner}{key}:{'' if value.startswith(chr(10)) else ' '}{value}\n")
            lines.append(draw(st.sampled_from(BETWEEN)).format(i=inner))
    lines.append(draw(st.sampled_from(["", "protocols: {swim: true}\n", "# end\n", "\n\n"])))
    text = "".join(lines)
    if draw(st.booleans()):
        text = text.replace("\n", "\r\n")
    return text.rstrip("\r\n") if draw(st.booleans()) else text


@given(
    documents(),
    st.dictionaries(
        st.sampled_from(["h0", "h1", "h2"]),
        st.dictionaries(st.sampled_from(KEYS + ["brand_new"]), NEW_VALUES, min_size=1, max_size=4),
        min_size=1,
        max_size=3,
    ),
)
@settings(derandomize=True, max_examples=250, deadline=None)
def test_an_edit_of_a_random_file_changes_the_requested_keys_and_no_other_line(text, edits):
    try:
        before = _yaml_tree.load(text).root
    except _yaml_tree.YamlError:
        assume(False)
    edits = {name: values for name, values in edits.items() if name in before["hosts"]}
    assume(edits)
    try:
        result = edit(text, edits)
    except _hosts_edit.HostsEditError:
        return
    after = _yaml_tree.load(result.content.decode()).root
    expected = {name: dict(entry) for name, entry in before["hosts"].items()}
    for name, values in edits.items():
        for key, value in values.items():
            if value is None:
                expected[name].pop(key, None)
            else:
                expected[name][key] = value
    assert _hosts_edit.yaml_equal(after, {**before, "hosts": expected})
    assert edit(result.content, edits).changes == []

    # All other lines are unchanged and in their order.
    touched = set()
    for change in result.changes:
        start = change["line"] if change["key"] in before["hosts"][change["host"]] else None
        if start:
            touched.update(range(start, start + 5))
    untouched = [
        line for number, line in enumerate(text.encode().splitlines(keepends=True), 1) if number not in touched
    ]
    remaining = iter(result.content.splitlines(keepends=True))
    if not text.endswith("\n"):
        untouched = untouched[:-1]
    assert all(line in remaining for line in untouched)


@given(
    documents(),
    st.dictionaries(
        st.sampled_from(["role", "status", "brand_new"]), st.sampled_from(["x", "y z", True, 7]), min_size=1
    ),
)
@settings(derandomize=True, max_examples=80, deadline=None)
def test_a_simple_edit_of_a_random_file_is_not_refused(text, values):
    try:
        before = _yaml_tree.load(text).root
    except _yaml_tree.YamlError:
        assume(False)
    # A list or mapping cannot be replaced by a word. Text that ends with the file, or that includes the blank lines
    # after it, cannot get a line below it.
    assume(not any(isinstance(before["hosts"]["h0"].get(key), (dict, list)) for key in values))
    assume(text.endswith("\n") and "|+" not in text)
    assert edit(text, {"h0": values}).changes or all(
        before["hosts"]["h0"].get(key) == value for key, value in values.items()
    )


def test_a_faulty_edit_is_noticed_and_refused(monkeypatch):
    genuine = _hosts_edit.apply_splices

    def misplaced(text, splices):
        return genuine(text, [(start - 2, end, replacement) for start, end, replacement in splices])

    monkeypatch.setattr(_hosts_edit, "apply_splices", misplaced)
    with pytest.raises(_hosts_edit.HostsEditError):
        edit(FILE, {"alpha": {"ssh_host": "203.0.113.9"}})


def test_several_kinds_of_edits_can_be_made_at_once():
    result = edited(
        FILE, {"alpha": {"role": "x", "note": None, "new": 1}, "beta": {"tags": None, "n": 2}, "gamma": {"role": "y"}}
    )
    assert result == FILE.replace("'coordinator'", "'x'").replace("    note: |\n      two\n      lines\n", "").replace(
        "      data: /mnt\n", "      data: /mnt\n    new: 1\n"
    ).replace("        tags:\n        - x\n        - y\n", "        n: 2\n").replace('"old"', '"y"')


@pytest.mark.parametrize(
    "before, after",
    [
        ("p2p_voters: [alpha, beta]  # who\n", "p2p_voters: [beta, gamma]  # who\n"),
        (
            "p2p_voters:\n  - alpha  # first\n  # second\n  - beta  # stays\nother: 1\n",
            "p2p_voters:\n  # second\n  - beta  # stays\n  - gamma\nother: 1\n",
        ),
        ("p2p_voters:\n- beta\n- alpha", "p2p_voters:\n- beta\n- gamma"),
    ],
)
def test_the_list_of_voters_can_be_edited_and_keeps_its_comments(before, after):
    hosts = "hosts: {alpha: {role: a}, beta: {role: b}, gamma: {role: c}}\n"
    found = edit(hosts + before, {}, voters=["beta", "gamma"])
    assert found.content.decode() == hosts + after
    assert [(item["key"], item["after"]) for item in found.changes] == [("p2p_voters", ["beta", "gamma"])]
    assert edit(found.content, {}, voters=["beta", "gamma"]).changes == []


def test_a_list_of_voters_from_an_anchor_or_a_missing_one_is_not_edited():
    with pytest.raises(_hosts_edit.HostsEditError, match="p2p_voters"):
        edit("hosts: {a: {role: x}}\nmore: &names [a]\np2p_voters: *names\n", {}, voters=["b"])
    with pytest.raises(_hosts_edit.HostsEditError, match="p2p_voters"):
        edit("hosts: {a: {role: x}}\n", {}, voters=["a"])


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("preferred_leader: 'mac'  # at home\nhosts: {}\n", "preferred_leader: 'a'  # at home\nhosts: {}\n"),
        ("hosts: {}\npreferred_leader:", "hosts: {}\npreferred_leader: a"),
        ("hosts: {}\r\n# end\r\n", "hosts: {}\r\n# end\r\npreferred_leader: a\r\n"),
        ('{"hosts": {}}', '{"preferred_leader": "a", "hosts": {}}'),
        ("preferred_leader: a\nhosts: {}\n", "preferred_leader: a\nhosts: {}\n"),
    ],
)
def test_the_preferred_leader_is_set_or_added(before, after):
    assert edit(before, {}, leader="a").content.decode() == after


def test_a_new_preferred_leader_comes_after_the_new_keys_of_the_last_host():
    edited = edit("hosts:\n  a:\n    role: x\n", {"a": {"status": "ready"}}, leader="a")
    assert edited.content.decode() == "hosts:\n  a:\n    role: x\n    status: ready\npreferred_leader: a\n"
