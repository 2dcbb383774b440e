# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pages of a report need no script or network, and text from nodes can't harm them."""

from __future__ import annotations

import html
import html.parser
import json
import os
import re
import shutil
import subprocess
import sys

import markdown_it
import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _text
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _findings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _page, _report
from ansible_collections.ringrift.p2p.tests.support import partial
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases
from ansible_collections.ringrift.p2p.tests.support.any_finding import any_finding
from ansible_collections.ringrift.p2p.tests.support.html_pages import EVIL, Page

POLICY = "default-src 'none'; style-src 'unsafe-inline'"


def evil():
    """Return a report in which all text from nodes and operators is an attack."""
    findings = [any_finding("CLOCK_SKEW", EVIL, [EVIL], summary=EVIL, remedy=EVIL)]
    found = cases.diagnosis(22, findings=findings, leader=EVIL)
    found["nodes"][EVIL] = {"connected": False, "findings": ["CLOCK_SKEW", EVIL], "status": "failed"}
    host = partial.host({"belongs": True, "provider": EVIL, "port": 8770})
    answers = {"203.0.113.1:8770": {"health": True, "node_id": EVIL, "milliseconds": 3.0, "error": EVIL}}
    report = _report.build(
        found,
        cases.diagnosis(22, findings=findings, leader=EVIL),
        {EVIL: [EVIL]},
        {**dict.fromkeys(cases.RUN, EVIL), "rollback": False},
        [EVIL],
        cluster={"hosts": {EVIL: host, "a": host}, "voters": [EVIL]},
        plan={"relays": {"assignments": {"a": [EVIL]}}},
        observations={"a": {"candidates": answers}},
        restarts=[
            {
                "node": EVIL,
                "wave": 1,
                "result": {"failed": True, "msg": EVIL, "leader": EVIL},
                "began": None,
                "rolled_back": False,
            }
        ],
        evidence={
            EVIL: {"file": f"evidence/{EVIL}.tar.gz", "bytes": 7, "missing": [EVIL]},
            "b": {"file": None, "bytes": 0, "missing": [EVIL]},
        },
    )
    mutes = [{"code": "CLOCK_SKEW", "until": "2999-01-01", "reason": EVIL}]
    return _report.with_history(report, report, mutes)


def test_text_from_nodes_is_escaped_in_the_page():
    page = _page.as_html(evil())
    parsed = Page(page)
    assert {tag for tag, _attributes in parsed.elements} & {"script", "img", "iframe", "object", "link"} == set()
    # The only link is to a file next to the page, whatever its name.
    (link,) = [attributes["href"] for tag, attributes in parsed.elements if tag == "a"]
    assert re.fullmatch(r"evidence/[\w.%/-]+\.tar\.gz", link, re.ASCII) and ".." not in link.split("/")
    assert not [name for _tag, attributes in parsed.elements for name in attributes if name.startswith("on")]
    shown = _text.printable(EVIL)
    assert sum(shown in text for text in parsed.text) > 10
    assert _text.printable(page) == page


@pytest.mark.parametrize("make", [cases.healthy, cases.repaired, cases.diagnosed, evil])
def test_the_page_works_under_its_content_security_policy(make):
    page = _page.as_html(make())
    parsed = Page(page)
    policies = [item["content"] for tag, item in parsed.elements if tag == "meta" and "http-equiv" in item]
    assert policies == [POLICY]
    loads = [name for tag, item in parsed.elements for name in item if name in ("src", "xlink:href", "srcset")]
    loads += [tag for tag, item in parsed.elements if "href" in item and tag != "a"]
    assert not loads and not re.search(r"@import|url\(", page.partition("</style>")[0])


@pytest.mark.parametrize(("size", "most"), [(22, 300_000), pytest.param(1000, 2_000_000, marks=pytest.mark.slow)])
def test_the_page_stays_small(size, most):
    report = cases.repaired(size, size // 3)
    for number in range(30):
        report = _report.with_history(report, {**report, "history": {**report["history"]}}) if number else report
    assert len(_page.as_html(report).encode()) < most
    assert len(_page.as_html(cases.diagnosed(size, size - 6)).encode()) < most


def test_the_page_shows_the_result_and_the_next_step():
    text = " ".join(" ".join(Page(_page.as_html(cases.repaired())).text).split())
    for part in (
        "The cluster is healthy, with 1 minor finding.",
        "13 of 22",
        "22 of 22",
        "Next: nothing",
        "changed the startup of 9 nodes",
        "hetzner (4 of 4)",
        "★ hetzner-node-0 ⇄",
        "4 up without it, 3 needed",
        "First command: ansible-playbook ringrift.p2p.stabilize -l runpod-node-3,hetzner-node-6,nebius-node-8,"
        "vast-node-10,hetzner-node-12 . If it remains: The lock could not be cleared",
    ):
        assert part in text, part


def test_the_matrix_of_large_clusters_shows_providers():
    small = _page._matrix(cases.healthy())
    assert len(small["rows"]) == 22 and len(small["columns"]) == 15
    own, dead = small["columns"].index("hetzner-node-0"), small["columns"].index("vultr-node-5")
    row = dict(small["rows"])["hetzner-node-0"]
    assert row[own] == ("", "") and row[dead] == ("no", "✕") and row[1][0] in ("fast", "slow")
    large = _page._matrix(cases.healthy(1000))
    assert [name for name, _cells in large["rows"]] == list(cases.PROVIDERS)
    assert re.fullmatch(r"\d+/\d+, \d+ ms", large["rows"][0][1][0][1])


def test_restarts_are_drawn_by_time():
    restarts = cases.repaired()["restarts"]
    drawn = _page._timeline(restarts)
    assert drawn["seconds"] == 400 + restarts[-1]["seconds"]
    assert [round(item["left"] * drawn["seconds"]) for item in drawn["bars"]] == [5000 * place for place in range(9)]
    assert _page._timeline([])["bars"] == []


def test_a_report_without_details_has_a_page():
    bare = _report.build(cases.sick(), None, {}, {"id": "1"})
    page = _page.as_html(bare)
    assert "Reachability" not in page and "<h2>Restarts" not in page and "9 of 22 nodes are disconnected" in page


def test_the_markdown_page_shows_the_result():
    page = _page.as_markdown(cases.repaired())
    assert "**The repair is done.** The cluster is healthy, with 1 minor finding." in page
    assert "| runpod-node-3 | **disconnected** | STALE_LOCK | connected | – | wrote generation" in page
    assert "Changes on controller: hosts file, lambda-node-1.role" in page


@pytest.mark.parametrize(("cause", "word"), [("ONLY_TRAINS", "only trains"), ("CLOCK_SKEW", "**disconnected**")])
def test_a_machine_that_only_trains_is_not_called_disconnected(cause, word):
    report = _report.build(cases.sick(), None, {}, cases.RUN)
    for snapshot in (report["before"], report["after"]):
        snapshot["nodes"]["runpod-node-3"]["findings"] = [cause]
    assert f"| runpod-node-3 | {word} | {cause} |" in _page.as_markdown(report)
    page, is_member = _page.as_html(report), cause != "ONLY_TRAINS"
    assert re.findall(r'class="(node[^"]*)" title="runpod-node-3"', page) == ["node out"] * is_member
    others = len(report["after"]["nodes"]) - 1
    assert re.findall(r"other \(\d+ of (\d+)\)", page) == [str(others + is_member)]
    assert '<th scope="row">runpod-node-3</th>' in page


def test_the_page_links_to_the_evidence():
    kept = {
        "vast-node-4": {"file": "evidence/vast-node-4.tar.gz", "bytes": 7, "missing": ["health.json: timed out"]},
        "vast-node-10": {"file": None, "bytes": 0, "missing": ["unreachable"]},
    }
    report = _report.build(cases.sick(), cases.well(), {}, cases.RUN, evidence=kept)
    page, text = _page.as_html(report), _page.as_markdown(report)
    assert '<a href="evidence/vast-node-4.tar.gz">' in page and "health.json: timed out" in page
    assert (
        "- vast-node-4: [evidence/vast-node-4.tar.gz](<evidence/vast-node-4.tar.gz>), without health.json: timed out"
        in text
    )
    assert "- vast-node-10: **none**, without unreachable" in text
    much = {"file": None, "bytes": 0, "missing": ["x" * 300] * 100}
    size = len(
        _page.as_html(_report.build(cases.sick(), None, {}, cases.RUN, evidence=dict.fromkeys("abcdefgh", much)))
    )
    assert size - len(_page.as_html(_report.build(cases.sick(), None, {}, cases.RUN))) < 8 * 700
    assert "Evidence saved" not in _page.as_html(cases.repaired()) + _page.as_markdown(cases.repaired())


def rendered(markdown):
    return markdown_it.MarkdownIt("commonmark").enable("table").render(markdown)


def test_commands_in_the_markdown_page_render_as_they_must_be_typed():
    command = "ansible a -m shell -a 'pip install \"x>=1\" && ls [a]* | wc < f'"
    finding = any_finding("ENGINE_UNSAFE", cases.names(22)[0], [f"run `{command}`"], first=command)
    page = _page.as_markdown(_report.build(cases.diagnosis(22, findings=[finding]), None, {}, cases.RUN))
    codes = [html.unescape(code).strip() for code in re.findall(r"<code>(.*?)</code>", rendered(page), re.DOTALL)]
    assert codes.count(command) == 2 and f"\n    {command}\n" in page


@pytest.mark.parametrize("text", ["`<img>", "``<img>`", "`a``<img>`", "\\`<img>`", "`a` ` <img> ``", "`|`<img>`|`"])
def test_backticks_cannot_smuggle_html_into_the_markdown_page(text):
    finding = _findings.make("CLOCK_SKEW", cases.names(22)[0], [text, text])
    page = _page.as_markdown(_report.build(cases.diagnosis(22, findings=[finding]), None, {}, cases.RUN, [text]))
    assert "<img" not in rendered(page)


def test_text_can_not_break_a_markdown_table():
    page = _page.as_markdown(evil())
    assert not {"script", "img"} & set(re.findall(r"<(\w+)", rendered(page))) and _text.printable(page) == page
    report = _report.build(cases.diagnosis(22), None, {cases.names(22)[0]: ["a | b\n| c"]}, cases.RUN)
    row = next(line for line in _page.as_markdown(report).splitlines() if line.startswith("| hetzner-node-0"))
    assert len(re.findall(r"(?<!\\)\|", row)) == 7


# A wrapper page that measures the report's width in a window of a given size, and its colours.
AROUND = """<iframe id="page" src="report.html" style="border:0;height:900px;width:{width}px"></iframe>
<script>onload = () => {{
  const shown = page.contentDocument, style = page.contentWindow.getComputedStyle(shown.body);
  const {{scrollWidth, clientWidth}} = shown.documentElement;
  document.title = JSON.stringify({{aside: scrollWidth - clientWidth, page: style.backgroundColor, text: style.color,
    title: shown.title, cards: shown.querySelectorAll("section, header").length}});
}}</script>"""


@pytest.fixture
def browse(tmp_path):
    """Open a page in Chromium, and return its content after scripts have run and the browser's errors."""
    if not shutil.which("chromium"):
        pytest.skip("there is no chromium")
    if sys.platform == "linux" and not os.path.exists("/proc/self"):
        pytest.skip("chromium for Linux needs /proc")
    options = (
        "--headless --no-sandbox --disable-gpu --no-first-run --disable-background-networking"
        " --disable-component-update --disable-sync --allow-file-access-from-files --enable-logging=stderr"
    ).split()

    def run(page, *more, around=None):
        (tmp_path / "report.html").write_text(page, encoding="utf-8")
        (tmp_path / "around.html").write_text(around or "", encoding="utf-8")
        place = tmp_path / ("around.html" if around else "report.html")
        # The browser contacts its vendor's servers, whatever its options say.
        alone = ["unshare", "--net"] if os.geteuid() == 0 else []
        argv = [
            *alone,
            "chromium",
            *options,
            f"--user-data-dir={tmp_path / 'profile'}",
            *more,
            "--dump-dom",
            f"file://{place}",
        ]
        done = subprocess.run(argv, capture_output=True, text=True, timeout=900, check=True)
        return done.stdout, [line for line in done.stderr.splitlines() if "CONSOLE" in line]

    return run


def measured(shown):
    return json.loads(html.unescape(re.search(r"<title>(.*?)</title>", shown, re.DOTALL).group(1)))


def test_a_browser_shows_an_attack_as_text(browse):
    shown, complaints = browse(_page.as_html(evil()))
    parsed = Page(shown)
    assert not [tag for tag, _attributes in parsed.elements if tag in ("script", "img")] and not complaints
    title = re.search(r"<title>(.*?)</title>", shown, re.DOTALL)
    assert title and title.group(1) != "owned" and "The cluster" in shown


def test_a_browser_reports_no_violation_of_the_policy(browse):
    page = _page.as_html(cases.repaired())
    assert browse(page)[1] == []
    shown, complaints = browse(page.replace("</main>", "<script>document.title = 'owned'</script></main>"))
    assert "<title>owned" not in shown and any("Content Security Policy" in line for line in complaints), complaints


@pytest.mark.parametrize("make", [cases.repaired, cases.diagnosed, evil])
@pytest.mark.parametrize("width", [360, 1280])
def test_the_page_fits_phones_and_desktops(browse, make, width):
    page = measured(browse(_page.as_html(make()), around=AROUND.format(width=width))[0])
    assert page["aside"] == 0 and page["cards"] >= 6 and page["title"] != "owned", page


def test_the_page_follows_the_readers_colour_scheme(browse):
    def colours(scheme):
        page = measured(browse(cluster, f"--blink-settings=preferredColorScheme={scheme}", around=around)[0])
        return [sum(map(int, re.findall(r"\d+", page[part])[:3])) for part in ("page", "text")]

    cluster, around = _page.as_html(cases.healthy()), AROUND.format(width=800)
    (dark, on_dark), (light, on_light) = colours(0), colours(1)
    assert dark < 150 and on_dark > 600 and light > 600 and on_light < 150
