# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remember the errors of a running orchestrator that a later check may not see again. Pure.

It logs only once that it has given up on a task, and a busy one leaves its loops out of its status.
"""

from __future__ import annotations

import typing as t

from ....module_utils._observation.schema import LoggedError, Observation
from ..._observation._facts import Observations
from .. import _view
from .._activity import ProcessErrors, is_same_process
from . import _recurring_errors

MAX_GIVEN_UP = 10


def updated(
    observations: Observations,
    leader: str | None,
    earlier: t.Mapping[str, ProcessErrors],
    hosts: t.Container[str],
    leaders_entries: t.Sequence[LoggedError],
) -> tuple[dict[str, Observation], dict[str, ProcessErrors]]:
    """Return the observations with the errors that still apply, and what the next check has to remember."""
    errors = {name: known for name, known in earlier.items() if name in hosts}
    current = {}
    for name in {*observations, *filter(None, [leader])}:
        known = _of_process(name, observations, errors.get(name), leaders_entries)
        if known:
            current[name] = errors[name] = known
    completed = {name: _completed(name, observation, current) for name, observation in observations.items()}
    return completed, {name: known for name, known in errors.items() if known["given_up"] or known["loops"]}


def _of_process(
    name: str, observations: Observations, earlier: ProcessErrors | None, leaders_entries: t.Sequence[LoggedError]
) -> ProcessErrors | None:
    """Return the lasting errors of a node's orchestrator, or None if it has not reported its uptime."""
    witnesses = {name: observations[name]} if name in observations else observations
    report = _view.report_of(name, witnesses)
    if not (report and report["uptime_seconds"]):
        return None
    witness = next(seen for seen in witnesses.values() if seen["self_reports"].get(name) is report)
    started_at = witness["time"] - report["uptime_seconds"]
    if not (earlier and is_same_process(earlier["started_at"], witness["time"], report["uptime_seconds"])):
        earlier = ProcessErrors(started_at=started_at, given_up=[], loops=[])
    logged = observations[name]["journal"]["errors"] if name in observations else leaders_entries
    # After a quick restart, only the time of an entry shows that it belongs to the previous process.
    remembered = [error for error in earlier["given_up"] if error["last"] >= started_at]
    given_up = {error["message"]: error for error in filter(_recurring_errors.is_final, [*remembered, *logged])}
    loops = report["loops"]["failing"] if report["loops"] else earlier["loops"]
    # Loops that have not started yet are no fault at first.
    has_started = report["uptime_seconds"] >= _recurring_errors.STARTUP_SECONDS
    return {"started_at": started_at, "given_up": [*given_up.values()][:MAX_GIVEN_UP], "loops": loops * has_started}


def _completed(name: str, observation: Observation, errors: t.Mapping[str, ProcessErrors]) -> Observation:
    reports = dict(observation["self_reports"])
    for subject, report in reports.items():
        if report["loops"] is None and subject in errors and errors[subject]["loops"]:
            reports[subject] = {**report, "loops": {"failing": errors[subject]["loops"], "accounted_seconds": None}}
    entries = with_given_up(observation["journal"]["errors"], errors.get(name))
    return {**observation, "self_reports": reports, "journal": {**observation["journal"], "errors": entries}}


def with_given_up(entries: t.Sequence[LoggedError], known: ProcessErrors | None) -> list[LoggedError]:
    """Return the entries at the end of a log, and the older ones that still apply."""
    return [*entries, *(error for error in (known["given_up"] if known else ()) if error not in entries)]
