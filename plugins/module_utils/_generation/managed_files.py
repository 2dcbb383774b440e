# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The paths of the managed files."""

from __future__ import annotations

RECORDS_FOLDER = "/var/lib/ringrift-p2p"
STATE_FOLDER = f"{RECORDS_FOLDER}/generations"
# These are beside the state folder (see `untested` and `_service/predecessors`).
LAST_GOOD_FOLDER, TRIAL_LOCK, SUPERVISORS = "last-good", "trial.lock", "supervisors.json"
# This is in the state folder.
STAGED_GENERATION = "staged.json"
MAX_FILE_SIZE = 64 * 1024 * 1024
# These files hold the node's original command (see `original_command`) and the managed variables for it.
COMMAND_FILE = "/etc/ringrift/command"
SETTINGS = "/etc/ringrift/p2p.conf"
SECRET_SETTINGS = "/etc/ringrift/secrets.conf"
# It replaces RingRift's list of roles while a declared training has the GPU.
TRAINING_ROLES = "/etc/ringrift/training_roles.yaml"
# Releases that wrote the whole command kept their variables here.
NODE_CONF = "/etc/ringrift/node.conf"
DROP_IN = "zz-ringrift-p2p.conf"
# The first release kept its history in this subfolder (see `legacy_history`).
LEGACY_RECORDS_FOLDER = "records"
