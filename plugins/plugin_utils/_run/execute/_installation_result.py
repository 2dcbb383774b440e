# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Combine the results of the tasks that install RingRift on a node into one step. Pure."""

import typing as t

from ....module_utils._node import secrets
from ....module_utils._node.changes import Change, with_kinds
from ..._base._task_results import TaskResult
from ..._node_files._types import PlannedInstallation

# The variables that `install.yml` registers, in order.
BEGUN, CLONED, PREPARED, PACKAGES, FINISHED = VARIABLES = tuple(
    f"__p2p_install_{step}" for step in ("begun", "cloned", "prepared", "packages", "finished")
)
_QUOTED_LINES = 4


def combine(results: t.Mapping[str, t.Any], installation: PlannedInstallation, check_mode: bool) -> TaskResult:
    """Return the result of the first task that has failed, or else what was installed."""
    for name in VARIABLES:
        result: dict[str, t.Any] = results.get(name) or {"failed": True, "msg": "the installation has not run"}
        if result.get("failed") or result.get("unreachable") or check_mode:
            break
    # The task has shown its own diff.
    step = {key: result[key] for key in result.keys() - {"diff"}}
    if result.get("failed") and name in (CLONED, PACKAGES):
        step = {"failed": True, "msg": _explain(name, _quote(result), installation)}
    if result.get("failed") and name != BEGUN:
        left = Change(f"left an unfinished installation in {installation['root']}")
        step = with_kinds({**step, "changed": True, "done": [left]})
    return t.cast(TaskResult, step)


def _explain(name: str, quote: str, installation: PlannedInstallation) -> str:
    if name == PACKAGES:
        files = ", ".join(installation["requirements"])
        return f"pip can't install {files}: {quote}. orchestrator_requirements_files names another file"
    advice = ". The other nodes' URL has a credential, which is not copied" if installation["omits_credential"] else ""
    return (
        f"git can't check out {installation['revision'][:12]} of {installation['repository']}: {quote}{advice}. "
        "orchestrator_repository and orchestrator_revision name other code"
    )


def _quote(result: t.Mapping[str, object]) -> str:
    """Return the last lines that a program has printed. The module `pip` has both of its outputs in the message."""
    output = result.get("stderr") or result.get("module_stderr") or result.get("msg") or ""
    _before, is_pip, text = str(output).rpartition(":stderr:")
    # Anything that git prints after an empty line is general advice.
    lines = [line.strip() for line in (text if is_pip else text.strip().partition("\n\n")[0]).splitlines()]
    errors = [line for line in lines if line and not line.startswith("[notice]")]
    return secrets.mask_text(" / ".join(errors[-_QUOTED_LINES:])).rstrip(".")
