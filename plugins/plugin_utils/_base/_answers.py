# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters what modules return from nodes, because a manipulated node may return anything. Pure."""

from __future__ import annotations

import json
import typing as t

from . import _causes, _text

_OUTCOME = ("changed", "failed", "skipped", "msg", "diff", "launch_error")


def printed(output: str) -> t.Any:
    """Finds the module's answer in everything that a node prints. Raises ValueError and RecursionError."""
    lines = [line for line in output.splitlines() if line.startswith("{")]
    return json.loads(lines[-1] if lines else output[output.find("{") : output.rfind("}") + 1])


def documented(answer: object, keys: t.Iterable[str]) -> dict[str, t.Any]:
    """The keys of an answer that the module documents, with control characters escaped.

    Other keys are dropped. `ansible_facts`, for example, would override the operator's variables.
    """
    if not isinstance(answer, dict):
        return {"failed": True, "msg": "the node's answer can't be read"}
    found = {key: _text.cleaned(answer[key]) for key in (*_OUTCOME, *keys) if key in answer}
    # If the module crashed, the last line names the error. The others are a traceback.
    said = _causes.error_line(str(answer.get("module_stderr") or ""))
    if found.get("failed") and answer.get("module_stdout") == "":
        found["msg"] = _text.one_line(_causes.ran_nothing(said, answer.get("rc")))
        found["launch_error"] = _text.one_line(said)
    elif found.get("failed") and said:
        found["msg"] = f"{str(found.get('msg') or 'the module crashed').splitlines()[0]}: {_text.one_line(said)}"
    return found
