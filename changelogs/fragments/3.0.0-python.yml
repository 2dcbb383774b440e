# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  The collection supports today's RingRift, sets up a cluster from rented machines, and saves each training loop's best network. It needs Python 3.15.
breaking_changes:
  - The controller needs Python 3.15 and ansible-core 2.22. Run ``python3.15 -m venv --clear .ansible-venv``, install ``ansible-core`` there, and run
    ``schedule.yml`` again. An older environment is refused with these commands.
  - Nodes need Python 3.10 or later, and an older one is reported when it is checked. Set ``ansible_python_interpreter`` to a newer Python.
bugfixes:
  - A scheduled check alerts once a day if its environment is too old, or if the collection can't be loaded.
  - The remains of a package that was not removed completely no longer break the probe of packages or an installation.
