# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a function on several items in parallel."""

from __future__ import annotations

import typing as t
from concurrent.futures import ThreadPoolExecutor

_Item = t.TypeVar("_Item")
_Result = t.TypeVar("_Result")


def map_in_threads(function: t.Callable[[_Item], _Result], items: t.Sequence[_Item], limit: int) -> list[_Result]:
    """Return the results in the order of the items. At most `limit` calls run at a time.

    If calls raise exceptions, the other calls still finish, and then the first item's exception is raised.
    """
    with ThreadPoolExecutor(max(limit, 1)) as pool:
        futures = [pool.submit(function, item) for item in items]
    return [future.result() for future in futures]
