# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that generated pages, links and test names in the manual are up to date."""

from __future__ import annotations

import fnmatch
import os
import re
import subprocess
from pathlib import Path

import pytest
import yaml
from ansible_collections.ringrift.p2p.tests.pages import make, sample_report

ROOT = Path(__file__).resolve().parents[3]
FILES = subprocess.run(
    ["git", "-C", str(ROOT), "ls-files", "--cached", "--others", "--exclude-standard"],
    capture_output=True,
    text=True,
    check=True,
).stdout.splitlines()
PAGES = [name for name in FILES if name.endswith(".md") and not name.startswith("CHANGELOG") and (ROOT / name).exists()]


def anchors(text: str) -> set[str]:
    """The headings of a page, as GitHub names them in links."""
    titles = re.findall(r"^#+ (.+)$", text, re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in titles}


@pytest.mark.parametrize("name", make.PAGES)
def test_generated_pages_are_those_of_the_code_as_it_is(name):
    assert (ROOT / "docs" / name).read_text(encoding="utf-8") == make.PAGES[name](), "run `make docs`"


@pytest.mark.parametrize("name", PAGES)
def test_links_lead_somewhere(name):
    text = (ROOT / name).read_text(encoding="utf-8")
    for link in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`\n]*`", "", text)):
        place, _hash, anchor = link.partition("#")
        if "://" in link:
            continue
        target = (ROOT / name).parent / place if place else ROOT / name
        assert target.exists(), link
        assert not anchor or anchor in anchors(target.read_text(encoding="utf-8")), link


def test_links_of_the_archive_end_in_it():
    """Whoever has installed the collection has no other files."""
    ignored = yaml.safe_load((ROOT / "galaxy.yml").read_text(encoding="utf-8"))["build_ignore"]

    def is_packed(path: str) -> bool:
        parts = Path(path).parts
        return not any(
            fnmatch.fnmatch("/".join(parts[: end + 1]), name) for name in ignored for end in range(len(parts))
        )

    lost = []
    for name in filter(is_packed, PAGES):
        for link in re.findall(r"\]\(([^)#\s]+)", (ROOT / name).read_text(encoding="utf-8")):
            target = os.path.relpath((ROOT / name).parent / link, ROOT)
            lost += [] if "://" in link or is_packed(target) else [(name, link)]
    assert not lost


@pytest.mark.parametrize("name", ["tests/promises.md", "tests/fieldlike/incidents.md"])
def test_the_tests_that_a_table_names_exist(name):
    sources = {path: (ROOT / path).read_text(encoding="utf-8") for path in FILES if Path(path).match("test_*.py")}
    there = {Path(path).name for path in sources} | set(re.findall(r"def (test_\w+)", "\n".join(sources.values())))
    named = set(re.findall(r"`(test_\w+(?:\.py)?)`", (ROOT / name).read_text(encoding="utf-8")))
    assert len(named) > 50 and not named - there


def test_the_sample_report_shows_the_causes_that_the_readme_lists():
    report = sample_report.report()
    codes = {finding["code"] for finding in report["after"]["findings"]}
    assert {"STALE_LOCK", "SEEDS_OVERLAY_ONLY", "GPU_COORDINATOR", "NAT_WITHOUT_RELAY", "LOOP_BLOCKED"} <= codes
    assert (report["after"]["connected"], report["after"]["expected"]) == (13, 22)


def test_the_error_messages_that_the_emergency_page_explains_exist():
    table = (ROOT / "docs" / "emergency.md").read_text(encoding="utf-8").partition("## Error messages")[2]
    first_cells = re.findall(r"^\| (`.*?) \|", table, re.MULTILINE)
    messages = re.findall(r"`([^`]+)`", " ".join(first_cells))
    code = "\n".join(path.read_text(encoding="utf-8") for path in (ROOT / "plugins").rglob("*.py"))
    assert len(messages) > 5 and not [message for message in messages if message not in code]
