# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The paths of the collection's files on a node."""

from ...module_utils._generation import managed_files, original_command
from ...module_utils._node import firewall, secrets
from . import _drop_in, _original_startup

NODE_ID = "/etc/ringrift/node-id"
NODE_CONF = "/etc/ringrift/node.conf"
START = "/etc/ringrift/start"
KEEPER = "/etc/ringrift/keeper"
LOCK_GUARD = "/etc/ringrift/lock_guard.pyz"
WITHOUT_SWIM = "/etc/ringrift/without_swim.zip"
UNDO = "/etc/ringrift/undo.pyz"
TOKEN, FORMER_TOKEN = secrets.TOKEN_FILES
SECRETS = secrets.VARIABLES_FILE
# Earlier releases installed supervisord in containers.
SUPERVISORD = "/etc/ringrift/supervisord.conf"
SUPERVISORCTL = "/etc/ringrift/supervisorctl"
ON_START = "/etc/ringrift/on-start"
UNIT = "/etc/systemd/system/ringrift-p2p.service"
LOCK_GUARD_UNIT = "/etc/systemd/system/ringrift-p2p-lock-guard.service"
ENABLED_LINK = "/etc/systemd/system/multi-user.target.wants/ringrift-p2p.service"
NEEDRESTART, NEEDRESTART_EXCEPTION = "/etc/needrestart/needrestart.conf", "/etc/needrestart/conf.d/ringrift-p2p.conf"
QUARANTINE = "/var/lib/ringrift-p2p/quarantine"
# Files that only some settings need. They are removed when the settings no longer need them.
OPTIONAL = (
    KEEPER,
    WITHOUT_SWIM,
    managed_files.TRAINING_ROLES,
    NEEDRESTART_EXCEPTION,
    SUPERVISORCTL,
    SECRETS,
    FORMER_TOKEN,
    original_command.PATH,
    original_command.SETTINGS,
    _drop_in.DROP_IN_PATH,
    firewall.RULES_FILE,
    firewall.MEMBERS_FILE,
)
# The files whose digests every node reports.
MANAGED = (
    NODE_ID,
    NODE_CONF,
    START,
    LOCK_GUARD,
    UNDO,
    TOKEN,
    ON_START,
    UNIT,
    LOCK_GUARD_UNIT,
    NEEDRESTART,
    *OPTIONAL,
    _original_startup.LEGACY_DROP_IN_PATH,
)
