# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of every SSH client that the collection starts."""

# An operator's SSH configuration may open tmux or a tunnel on each login. SSH then refuses a command, garbles its
# output, or fails because the operator's own session already has the port.
NOT_INTERACTIVE = ("-o", "RemoteCommand=none", "-o", "RequestTTY=no", "-o", "ClearAllForwardings=yes")
