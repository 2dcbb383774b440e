# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compose a chat message from its parts, within the length that every service accepts. Pure."""

import typing as t

from ....module_utils._cluster.view import epoch_seconds
from ..._base import _text
from ..._records._types import Report
from ..._report import _console, _headline, _history, _snapshot, _symptoms
from ..._report.record import _durations, _hours
from ..._report.record._record import Check
from . import _daily, _events, _markup, _problem_text
from ._problem_text import Block
from ._terminal import Terminal

LINE_LENGTH, MAX_RESOLUTIONS, MAX_PRESENT_LINES = 200, 3, 4


class Message(t.NamedTuple):
    """Composes the text for one run."""

    # This is None if the check could not run, and `failure` then says why.
    report: Report | None
    failure: str
    # The known problems that the check has seen to be gone.
    absent: t.Container[str]
    checks: t.Sequence[Check]
    since: t.Mapping[str, float]
    terminal: Terminal | None
    # When the last daily message was delivered, or 0 if there was none.
    summarized: float

    def news(
        self, new: t.Sequence[str], resolved: t.Sequence[str], missed: t.Sequence[str], notes: t.Sequence[str]
    ) -> tuple[str, list[str]]:
        """Return the text about what has changed, and the new problems that it describes.

        Those for which it has no room are only named. They are still new at the next check.
        """
        if not (new or resolved or missed):
            return "", []
        ending = "\n".join([*self._endings(resolved, missed), *self._state(), *notes])
        blocks = self._blocks(new)
        # The first block is always whole. The others lose their advice, and then their place.
        layouts = [(whole, len(blocks)) for whole in range(len(blocks), 0, -1)]
        layouts += [(1, shown) for shown in range(len(blocks) - 1, 0, -1)]
        text, described = ending, list[str]()
        for whole, shown in layouts:
            described = [key for block in blocks[:shown] for key in block.keys]
            parts = [block.text(number >= whole, shown < len(blocks)) for number, block in enumerate(blocks[:shown])]
            if others := [key for block in blocks[shown:] for key in block.keys]:
                parts.append(_markup.prose(f"Also new: {_problem_text.listed(others)}", 2 * LINE_LENGTH))
            text = "\n\n".join(filter(None, [*parts, ending]))
            if len(text) <= _markup.MAX_LENGTH:
                break
        return text, [key for key in new if key in described]

    def events(self, told_at: float) -> list[str]:
        """Return a text for each event since the last message. An event gets one message, and opens no alert."""
        if self.report is None:
            return []
        texts = []
        for finding in self.report["after"]["findings"]:
            record = self.report["history"]["findings"].get(_history.key(finding))
            is_new = record and (epoch_seconds(record.get("since", "")) or 0.0) > told_at
            if is_new and (text := _events.describe(finding, self.report, self.terminal)):
                texts.append(text)
        return texts

    def with_daily(self, news: str, open_alerts: t.Sequence[str], new: t.Sequence[str], notes: t.Sequence[str]) -> str:
        """Return the daily message, after any news. `open_alerts` are those of earlier messages."""
        report, check = self.report, self.checks[-1]
        severe = [key for key, item in check.problems.items() if item["status"] == "severe" and not item["is_symptom"]]
        unconfirmed = [key for key in severe if key not in (*open_alerts, *new)]
        causes = _symptoms.severe_causes_of_symptoms(report["after"]) if report else {}
        roots = [key for key in open_alerts if set(causes.get(key, ())).isdisjoint(open_alerts)]
        present = [f"Still open, {self._when(roots)}: {_problem_text.listed(roots)}."] if roots else []
        present += [f"Just seen, and not confirmed yet: {_problem_text.listed(unconfirmed)}."] if unconfirmed else []
        if report:
            # The verdict would state a problem that may be over at the next check.
            has_problem = news or any(map(_history.is_severe, report["after"]["findings"]))
            present += _headline.coverage_lines(report) if has_problem else _headline.lines(report)
        ending = [_markup.prose(line, LINE_LENGTH) for line in present[:MAX_PRESENT_LINES]]
        ending += [] if news else [*self._state(), *notes]
        daily = _daily.text(self.checks, report["after"], ending, self.summarized) if report else "\n".join(ending)
        return "\n\n".join(filter(None, [news, daily]))

    def _blocks(self, new: t.Sequence[str]) -> list[Block]:
        if not new:
            return []
        if self.report is None:
            return [_problem_text.failure_block(self.failure, self._when(new), self.terminal)]
        return _problem_text.blocks(new, self.report, self._when, self.terminal)

    def _when(self, keys: t.Sequence[str]) -> str:
        now = self.checks[-1].time
        text = _problem_text.since(min(self.since.get(key, now) for key in keys), now)
        return f"on and off {text}" if all(_durations.comes_and_goes(key, self.checks) for key in keys) else text

    def _endings(self, resolved: t.Sequence[str], missed: t.Sequence[str]) -> list[str]:
        """Describe the alerts that close, and those that have begun while the chat could not be reached."""
        lines = []
        if missed:
            lines.append(f"🟡 Not delivered earlier, {self._when(missed)}: {_problem_text.listed(missed)}.")
        lines = [_markup.prose(line, LINE_LENGTH) for line in lines]
        ended = [*resolved, *(key for key in missed if key in self.absent)]
        if not ended:
            return lines
        lasted = {
            key: _durations.length(key, self.checks, self.since[key]) if key in self.since else _durations.Length()
            for key in ended
        }
        resolutions = _problem_text.resolution_lines(lasted, self.checks[-1])
        if len(resolutions) <= MAX_RESOLUTIONS:
            return [*lines, *resolutions]
        longest = max(lasted.values())
        after = _problem_text.after(longest) if longest.has_gap else f" after up to {_hours.duration(longest.seconds)}"
        return [*lines, _markup.prose(f"🟢 Over{after}. (resolved: {_problem_text.listed(ended)})", 2 * LINE_LENGTH)]

    def _state(self) -> list[str]:
        """Return a line with the counts of GPUs, nodes and voters."""
        report = self.report
        if report is None or _snapshot.checked_none(report["after"]):
            return []
        # The record also has the GPUs of nodes that are down. The working ones are counted as on the screen.
        present = {
            name: item[-1] for name, item in _hours.periods(self.checks).items() if name in self.checks[-1].nodes
        }
        total = sum(period.gpus for period in present.values())
        unknown = sum(period.gpus for period in present.values() if period.state == "unknown")
        nodes = report["after"]["nodes"]
        counts = [nodes[name].get("gpus") for name in present.keys() & nodes if present[name].state != "unknown"]
        working = sum(count["ready"] - count["without_job"] for count in counts if count)
        gpus = f"{working} of {_text.pluralize(total, 'GPU')} working{f' ({unknown} unknown)' if unknown else ''}, "
        return [_markup.prose(f"Now: {gpus if total else ''}{_console.counts(report['after'])}.", LINE_LENGTH)]
