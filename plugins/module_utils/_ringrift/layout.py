# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names of RingRift's files."""

from __future__ import annotations

# RingRift's own scripts read the URL of their chat from this file on the controller.
WEBHOOK_URL_FILE = "~/.ringrift_slack_webhook"
