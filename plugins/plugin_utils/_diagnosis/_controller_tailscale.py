# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the controller's own Tailscale explains about a failure of SSH. Pure."""

import typing as t

from ...module_utils._observation.schema import TailscaleState, TailscaleStatus

_STATES: dict[TailscaleState | None, tuple[str, str]] = {
    "NeedsLogin": ("this machine is logged out of Tailscale", "Log this machine in to Tailscale again."),
    "NeedsMachineAuth": ("this machine waits for approval in Tailscale", "Approve it in Tailscale's admin console."),
    "Stopped": ("Tailscale is switched off on this machine", "Connect this machine to Tailscale."),
}


class ControllerTailscale(t.NamedTuple):
    """The controller's Tailscale."""

    status: TailscaleStatus | None = None
    checked_at: float = 0.0
    # The Tailscale address in the controller's entry, if none of its interfaces has that.
    missing_address: str | None = None

    def problem(self) -> tuple[str, str] | None:
        """Return why it carries no traffic, and the remedy."""
        if self.status and self.status["expired"]:
            remedy = "Log this machine in to Tailscale again, and disable its key expiry in the admin console."
            return "the Tailscale key of this machine has expired", remedy
        if self.status:
            return _STATES.get(self.status["state"])
        if self.missing_address:
            remedy = "Start Tailscale on this machine. If it is logged out or its key has expired, log it in again."
            return f"this machine is not on Tailscale, because it lacks its address {self.missing_address}", remedy
        return None

    def warnings(self) -> list[str]:
        """Return its own health warnings, as evidence."""
        return [f"Tailscale on this machine reports: {line}" for line in (self.status["health"] if self.status else ())]
