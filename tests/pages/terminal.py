# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Draws terminal output as an SVG picture: `terminal.py <output.txt >picture.svg`."""

from __future__ import annotations

import html
import sys

FONT_SIZE, CHARACTER_WIDTH, LINE_HEIGHT, MARGIN = 14, 8.45, 18, 16
# Lines are coloured by their first word.
COLOURS = {"CRITICAL": "#ff7b72", "HIGH": "#ffa657", "MEDIUM": "#e3b341", "next": "#7ee787"}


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


if __name__ == "__main__":
    sys.stdout.write(picture(sys.stdin.read()))
