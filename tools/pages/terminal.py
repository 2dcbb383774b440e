# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate docs/images/terminal.svg: the terminal output for the diagnosis of the sample report."""

import html

from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _screen
from ansible_collections.ringrift.p2p.tools.pages import sample_report

FONT_SIZE, CHARACTER_WIDTH, LINE_HEIGHT, MARGIN = 14, 8.45, 18, 16
# Lines are coloured by their first word.
COLOURS = {"DOWN": "#ff7b72", "CUT": "#ff7b72", "NO": "#ffa657", "AT": "#e3b341", "next": "#7ee787"}


def picture(text: str) -> str:
    """Return the picture of a text."""
    lines = text.rstrip().splitlines()
    width = round(max(map(len, lines)) * CHARACTER_WIDTH) + 2 * MARGIN
    height = len(lines) * LINE_HEIGHT + 2 * MARGIN
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" font-size="{FONT_SIZE}"'
        ' font-family="Menlo, Consolas, DejaVu Sans Mono, monospace">',
        f'<rect width="{width}" height="{height}" rx="8" fill="#0d1117"/>',
    ]
    for number, line in enumerate(lines):
        colour = COLOURS.get(line.partition(" ")[0], "#e6edf3")
        baseline = MARGIN + FONT_SIZE + number * LINE_HEIGHT
        parts.append(
            f'<text x="{MARGIN}" y="{baseline}" fill="{colour}" xml:space="preserve">{html.escape(line)}</text>'
        )
    return "\n".join([*parts, "</svg>", ""])


def page() -> str:
    """Return the picture of the diagnosis at 80 columns, without the summary line, which is much wider."""
    lines = _screen.report_lines(sample_report.report(), f"reports/{sample_report.RUN['id']}", width=80)
    return picture("\n".join(lines[:-1]))
