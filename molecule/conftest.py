# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the playbooks of the scenarios' tests from wrapping their output."""

from __future__ import annotations

import os

# Importing readline, as pytest does, exports COLUMNS to child processes.
os.environ.pop("COLUMNS", None)
os.unsetenv("COLUMNS")
