# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters the `ExecStartPre=` commands of a unit, to remove those that kill orchestrators or update their code."""

from __future__ import annotations

import typing as t

from .._node import secrets
from .command_actions import find_actions
from .invocation import updates_source
from .systemd import exec_commands


def harmless_commands(texts: t.Iterable[str], service: str) -> list[str] | None:
    """Return the `ExecStartPre=` commands that may stay, as written in the unit, or None if all of them may.

    `texts` are the contents of the unit and its drop-ins. If any command must be removed, commands with secrets are
    removed too, because the remaining ones are written to a new file.
    """
    pre_commands = [text for key, text in exec_commands(texts) if key == "ExecStartPre"]
    harmful = {text for text in pre_commands if updates_source(text) or find_actions(text.lstrip("-:+!|@"), service)}
    return (
        [text for text in pre_commands if text not in harmful and secrets.mask_text(text) == text] if harmful else None
    )
