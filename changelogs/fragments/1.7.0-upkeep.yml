# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - The filters ``cluster_report_markdown`` and ``cluster_report_lines`` accept the reports of all earlier releases again.
  - In ``report.json``, ``history.activity`` has the keys ``false_load``, ``leaderless`` and ``process_errors`` again. They are always empty.
