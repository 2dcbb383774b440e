# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Text from nodes can't control a terminal or a page."""

from __future__ import annotations

import pytest
from ansible.template import is_trusted_as_template, trust_as_template
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _text


@pytest.mark.parametrize(
    ("said", "shown"),
    [
        ("\x1b[2J\x1b]0;owned\x07", "\\x1b[2J\\x1b]0;owned\\x07"),
        ("safe\u202etxt.exe", "safe\\u202etxt.exe"),
        ("a\rb\x00\x9b31m", "a\\x0db\\x00\\x9b31m"),
        ("two\nlines\tand ünïcode ★", "two\nlines\tand ünïcode ★"),
        ("\udcff", "\\udcff"),
    ],
)
def test_control_characters_are_escaped(said, shown):
    assert _text.printable(said) == shown
    assert _text.sanitize({said: [said, 1, None, True, float("nan")]}) == {shown: [shown, 1, None, True, None]}


def test_a_table_cell_contains_no_html_link_or_column():
    cell = _text.markdown_cell("<script>x</script> | ![i](http://e.example/) \n\\|")
    assert cell == "&lt;script&gt;x&lt;/script&gt; \\| !\\[i](http://e.example/) \\\\\\|"


def test_long_lists_and_times_are_abbreviated():
    assert _text.join_names(["a", "b"]) == "a, b" and _text.join_names(list("abcdefgh"), 3) == "a, b and 6 more"
    assert [_text.format_duration(each) for each in (3.4, 180, 3900, 9000)] == ["3 s", "3 min", "65 min", "2 h 30 min"]


def test_printable_text_is_not_trusted_as_a_template():
    assert not is_trusted_as_template(_text.printable(trust_as_template("{{ 1 }}")))
