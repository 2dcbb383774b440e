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
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _catalogue
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _report
from ansible_collections.ringrift.p2p.tools.pages import make, sample_report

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


def resolves(folder: Path, link: str) -> bool:
    """Return whether the file of a relative link exists, and has the link's anchor."""
    place, _hash, anchor = link.partition("#")
    target = folder / place
    return target.exists() and (not anchor or anchor in anchors(target.read_text(encoding="utf-8")))


@pytest.mark.parametrize("name", make.PAGES)
def test_generated_pages_are_those_of_the_code_as_it_is(name):
    assert (ROOT / "docs" / name).read_text(encoding="utf-8") == make.PAGES[name](), "run `make docs`"


@pytest.mark.parametrize("name", PAGES)
def test_links_lead_somewhere(name):
    text = (ROOT / name).read_text(encoding="utf-8")
    for link in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`\n]*`", "", text)):
        target = Path(name).name + link if link.startswith("#") else link
        assert "://" in link or resolves((ROOT / name).parent, target), link


def test_links_in_the_code_lead_somewhere():
    """Messages name a page by its path in the collection, or by its file name alone."""
    code = [name for name in FILES if name.startswith(("plugins/", "roles/", "playbooks/")) and name not in PAGES]
    links = set()
    for path in filter(Path.is_file, (ROOT / name for name in code)):
        text = path.read_text(encoding="utf-8")
        links.update(re.findall(r"(?<![\w/])docs/[\w/.-]*\w(?:#[\w-]+)?", text))
        links.update(f"docs/{name}" for name in re.findall(r"(?<= )(?!report\.)[a-z-]+\.md\b", text))
    assert "docs/reference/findings.md" in links
    assert not [link for link in sorted(links) if not resolves(ROOT, link)]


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


@pytest.mark.parametrize("name", ["tests/promises.md", "tests/fixtures/fieldlike/incidents.md"])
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


def test_the_documented_summary_line_has_the_keys_of_the_real_one():
    (documented,) = re.findall(r"^p2p: .*$", (ROOT / "docs/reference/scripts.md").read_text("utf-8"), re.MULTILINE)
    assert re.findall(r"\w+=", documented) == re.findall(r"\w+=", _report.summary_line(sample_report.report()))


def test_the_causes_in_the_manual_exist():
    named = {
        name: set(re.findall(r"\b[A-Z]+(?:_[A-Z]+)+\.[a-z_]+", (ROOT / name).read_text(encoding="utf-8")))
        for name in PAGES
        if name.startswith("docs/")
    }
    named["docs/reference/upgrading.md"] -= set(_catalogue.RETIRED_CAUSES)
    assert "NO_WORK.refused" in named["docs/routine.md"]
    assert set().union(*named.values()) <= set(_catalogue.CAUSES)


def test_the_remedy_of_each_cause_can_be_looked_up():
    rows = re.findall(r"^\| `(\S+)` \| [a-z, ]+ \| .+ \| (.+) \|$", make.PAGES["reference/findings.md"](), re.MULTILINE)
    remedies = dict(rows)
    assert remedies.keys() == _catalogue.CAUSES.keys()
    assert "`ansible-playbook playbooks/stabilize.yml -e p2p_leader=<node>`" in remedies["LEADER_DOWN.exited"]
    assert not [cause for cause, text in rows if "<" in re.sub("`[^`]*`", "", text)]
