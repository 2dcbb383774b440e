# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The patterns for texts without nested parentheses match exactly what the full ones do."""

from __future__ import annotations

import re

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import shell_parser
from hypothesis import given
from hypothesis import strategies as st

PIECES = [*"a $<>=()`'\"\\\n;{}", "$(a)", "<(a)", ">(a)", "=(a)", '"$(a "b")"', '"$a"', "$(", "')'", '"("']
PIECES += ['$(a "', '")', "$(a '", "')", r'$(a "\(${b}\)")']


@pytest.mark.parametrize("name", ["_TOKEN", "_IN_QUOTES", "_PART", "_INNER"])
@given(text=st.lists(st.sampled_from(PIECES), max_size=12).map("".join))
def test_the_pattern_for_a_text_matches_like_the_full_one(name, text):
    def matches(compiled):
        return [(match.span(), match.groupdict()) for match in compiled.finditer(text)]

    pattern = getattr(shell_parser, name)
    assert matches(shell_parser._compiled_for(text, pattern)) == matches(re.compile(pattern))
