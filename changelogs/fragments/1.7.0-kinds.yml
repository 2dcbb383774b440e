# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - "``report.json`` has the kind of each change in ``change_kinds``. Changes that a playbook passes to the filter ``cluster_report`` have no
    kind, so ``cluster_report_lines`` prints them in full."
  - node_info - return the kind of each failed request in ``health_error_kind``, and in ``error_kind`` of the views and candidates. The diagnosis
    reads these instead of the messages, and treats an error without a kind as unknown.
  - A disk without a free inode is the severe cause ``DISK_LOW.no_inodes``.
bugfixes:
  - If the leader crashes at each start, the new cause ``LEADER_DOWN.crashes`` quotes the error, and advises no restart.
  - An orchestrator that keeps receiving SIGTERM is no longer said to crash. The new cause ``RESTART_LOOP.terminated`` names the remote healers.
  - If sudo hangs on a node, the advice covers the node's host name and its DNS server.
  - A minor finding, such as a disk at 86%, is no longer blamed for a failed start, and no longer replaces a severe finding in the output.
  - If a node is on Tailscale but the hosts file lacks its ``tailscale_ip``, the run that writes the address also uses it. The node no longer
    counts as not on Tailscale, and no longer advertises a public address that NAT blocks.
