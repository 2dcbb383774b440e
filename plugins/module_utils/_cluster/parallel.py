# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a function on several items in parallel.

An observation uses this instead of `concurrent.futures`, which loads `logging` and several other modules on each node.
"""

from __future__ import annotations

import collections
import threading
import typing as t

_Item = t.TypeVar("_Item")
_Result = t.TypeVar("_Result")


def map_in_threads(function: t.Callable[[_Item], _Result], items: t.Sequence[_Item], limit: int) -> list[_Result]:
    """Return the results in the order of the items. At most `limit` calls run at a time.

    If calls raise exceptions, the other calls still finish, and then the first item's exception is raised.
    """
    pending = collections.deque(enumerate(items))
    results: dict[int, _Result] = {}
    errors: dict[int, Exception] = {}

    def work() -> None:
        while True:
            try:
                index, item = pending.popleft()
            except IndexError:
                return
            try:
                results[index] = function(item)
            except Exception as error:  # the calling thread raises it
                errors[index] = error

    threads: list[threading.Thread] = []
    while pending and len(threads) < limit:
        threads.append(threading.Thread(target=work))
        threads[-1].start()
    for thread in threads:
        thread.join()
    if errors:
        raise errors[min(errors)]
    return [results[index] for index in range(len(items))]
