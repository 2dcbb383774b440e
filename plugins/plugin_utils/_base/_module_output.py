# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse and filter the results of modules, because a compromised node can return anything.

All functions are pure.
"""

import json
import typing as t

from . import _failure_causes, _text

_COMMON_KEYS = ("changed", "failed", "skipped", "msg", "diff", "launch_error", "needs_code")


def parse_output(output: str) -> t.Any:
    """Extract the module's JSON result from everything that a node printed. Raises ValueError and RecursionError."""
    lines = [line for line in output.splitlines() if line.startswith("{")]
    return json.loads(lines[-1] if lines else output[output.find("{") : output.rfind("}") + 1])


def filter_result(result: object, keys: t.Iterable[str]) -> dict[str, t.Any]:
    """Return the keys of a result that the module documents, with control characters escaped.

    Other keys are dropped. `ansible_facts`, for example, would override the operator's variables.
    """
    if not isinstance(result, dict):
        return {"failed": True, "msg": "the node's response can't be parsed"}
    filtered = {key: _text.sanitize(result[key]) for key in (*_COMMON_KEYS, *keys) if key in result}
    # If the module crashed, the last line has the error. The lines before it are a traceback.
    error = _failure_causes.error_line(str(result.get("module_stderr") or ""))
    if filtered.get("failed") and result.get("module_stdout") == "":
        filtered["msg"] = _text.one_line(_failure_causes.launch_failure_message(error, result.get("rc")))
        filtered["launch_error"] = _text.one_line(error)
    elif filtered.get("failed") and error:
        filtered["msg"] = f"{str(filtered.get('msg') or 'the module crashed').splitlines()[0]}: {_text.one_line(error)}"
    return filtered
