# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The gate only works on a voter while its run holds the node's lease."""

from __future__ import annotations

import contextlib
import os
import typing as t

from .._cluster import lease
from .gate_context import Context
from .operation import StepFailure

# Seconds to wait for another run to finish its work on this node.
LEASE_WAIT = 300.0


@contextlib.contextmanager
def held(node: Context) -> t.Iterator[None]:
    """Check that the run holds this node's lease, renew it, and lock it for the operation. Raises StepFailure."""
    run_id, path = node.parameters["lease"], node.parameters["lease_path"]
    with contextlib.ExitStack() as stack:
        try:
            # Don't create the folder on a node that never had a lease.
            if run_id is not None and (node.check_mode or not os.path.exists(path)):
                _holds_lease(node, lease.read_lease(path))
            elif run_id is not None:
                stack.enter_context(lease.exclusive(path, LEASE_WAIT))
                current = lease.read_lease(path)
                if _holds_lease(node, current) and current:
                    time_to_live = current.get("time_to_live") or 0
                    renewed = lease.new_lease(current, "renew", current["holder"], lease.node_clock(), time_to_live)
                    lease.write_lease(path, renewed)
        except (OSError, ValueError) as error:
            raise StepFailure(
                "lease", f"The lease {path} of run {run_id} can't be read or renewed: {error}."
            ) from error
        yield


def _holds_lease(node: Context, current: lease.Lease | None) -> bool:
    """Return whether there is a lease. Raises StepFailure if another run holds it, or if a voter has none."""
    run_id = node.parameters["lease"]
    if current is None:
        # Check mode takes no leases. The run has already checked that it could.
        if node.voters.is_voter and not node.check_mode:
            raise StepFailure(
                "lease", f"Run {run_id} holds no lease on the voter {node.name}; it was lost or never taken. Run again."
            )
        return False
    verdict = lease.decide(current, {"run_id": run_id}, lease.node_clock())
    # Check mode doesn't take over expired leases, so they may still be there.
    if verdict["decision"] != "renew" and not (node.check_mode and verdict["decision"] == "take_over"):
        raise StepFailure(
            "lease", f"{node.name} is not changed: its lease is not held by run {run_id}; {verdict['reason']}."
        )
    return True
