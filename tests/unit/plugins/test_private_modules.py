# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`ansible-doc -l` shows which modules an operator's own playbook may use."""

import pathlib
import re

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[3]


@pytest.mark.parametrize("path", sorted(ROOT.glob("plugins/modules/[a-z]*.py")), ids=lambda path: path.stem)
def test_a_module_is_in_the_manual_or_marked_as_private(path):
    is_public = f"\n| `{path.stem}` |" in (ROOT / "docs/reference/ansible.md").read_text()
    marks = re.findall(r'^(?:short_description: "|description:\n  - )Private\b', path.read_text(), re.MULTILINE)
    assert len(marks) == (0 if is_public else 2)
