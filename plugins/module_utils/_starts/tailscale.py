# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lines with which a container's on-start script brings Tailscale back."""

from __future__ import annotations

START = """\
# Tailscale returns with its saved login. The container's own scripts get some seconds to start it themselves.
if [ -s /var/lib/tailscale/tailscaled.state ]; then
    (
        sleep 5
        grep -qsx tailscaled /proc/[0-9]*/comm && exit
        set --
        [ -c /dev/net/tun ] || set -- --tun=userspace-networking --socks5-server=localhost:1055
        PATH=$PATH:/usr/local/sbin:/usr/sbin exec setsid -f tailscaled "$@" >/dev/null 2>&1
    ) &
fi"""
