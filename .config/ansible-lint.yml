# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
profile: production
offline: true
exclude_paths:
  - .ansible/
  - .cache/
  - .venv/
  - .work/
  - changelogs/
  - playbooks/collections/
  - tests/output/
  # Runs write these. Their links lead into labs that other tests remove meanwhile.
  - /reports/
  - molecule/*/reports/
  # No rule applies to Python files other than plugins, and reading them takes much of the time.
  - molecule/**/*.py
  - plugins/module_utils/**/*.py
  - plugins/plugin_utils/**/*.py
  - tests/**/*.py
  - tools/**/*.py
