# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The error for a file that is not valid YAML shows the line to correct."""

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file import _yaml_tree

ENTRY = "hosts:\n  a:\n    gpu: none\n"


@pytest.mark.parametrize(
    "text, line, word",
    [
        (ENTRY + "<<<<<<< HEAD\n    x: 1\n=======\n    x: 2\n>>>>>>> main\n", 4, "merge"),
        ("```yaml\n" + ENTRY + "```\n", 1, "```"),
        (ENTRY + "    note: -\n", 4, "quotes"),
        ("p2p_voters: [a,,b]\nhosts: {}\n", 1, "before a ,"),
        (ENTRY + '    note: "moved\n  b:\n    x: 1\n    note: "spare"\n', 4, "quote"),
        (ENTRY + "    note: 'moved\n  b:\n    x: 1\n", 4, "quote"),
        (ENTRY + "    note: 'Kim's disk'\n  b:\n    x: 1\n", 4, "quote"),
        (ENTRY + "    ssh_host:203.0.113.1\n    x: 1\n", 4, "space"),
        (ENTRY + "    ssh_host:203.0.113.1\n", 4, "space"),
        (ENTRY + "    ssh_host 203.0.113.1\n    x: 1\n", 4, "colon"),
        (ENTRY + "    note: moved: May\n", 4, "colon"),
        (ENTRY + "    note: @home\n", 4, "quotes"),
        (ENTRY + "    ssh_host: [2001:db8::1]:2222\n    x: 1\n", 4, "quotes"),
        (ENTRY + "    ssh_host: [2001:db8::1]:2222\n", 4, "quotes"),
        (ENTRY + "      x: 1\n", 4, "indent"),
        (ENTRY + "   x: 1\n", 4, "indent"),
        (ENTRY + "\tx: 1\n", 4, "tabs"),
        ("hosts:\n  a: {x: 1, y: 2\n  b: {x: 1}\n", 2, "bracket"),
        ("p2p_voters: [a, b\nhosts:\n  a: {x: 1}\n", 1, "bracket"),
        ("p2p_voters:\n  - a\n  -b\nhosts: {}\n", 3, "space"),
        (ENTRY + "\u00a0   status: retired\n", 4, "space"),
        (ENTRY + "    role\uff1a proxy\n    x: 1\n", 4, "colon"),
        (ENTRY + "    // spare\n    x: 1\n", 4, "comment"),
        (ENTRY + "+    y: 1\n    x: 1\n", 4, "comment"),
        (ENTRY + "    <<<<<<< HEAD\n    x: 1\n", 4, "comment"),
        (ENTRY + "    y: 1<br>\n  b:<br>\n    x: 1\n", 5, "web page"),
        ("$ cat hosts.yaml\n" + ENTRY, 1, "comment"),
        ("1  p2p_voters:\n2    - a\n3  hosts: {}\n", 1, "numbers"),
        ("hosts:\n  a:\n\u00a0   gpu: none\n\u00a0   x: 1\n  b:\n    x: 1\n", 3, "space"),
        ("p2p_voters: [a]\nhosts:\u00a0\n  a:\n    gpu: none\n", 2, "looks like a space"),
    ],
)
def test_an_error_shows_the_line_to_correct_and_the_cause(text, line, word):
    with pytest.raises(_yaml_tree.YamlError) as caught:
        _yaml_tree.load(text)
    (fault,) = caught.value.errors
    assert fault.line == line and word in fault.message
