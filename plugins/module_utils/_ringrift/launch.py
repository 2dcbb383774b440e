# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables and switches with which RingRift's orchestrator is started."""

from __future__ import annotations

import typing as t

# A process gets these variables from the collection. RingRift does not read them.
GENERATION_VARIABLE = "RINGRIFT_P2P_GENERATION"
SETTINGS_VARIABLE = "RINGRIFT_P2P_SETTINGS"
TRIAL_RESULT_VARIABLE = "RINGRIFT_P2P_TRIAL_RESULT"

# RingRift's own variables begin with these.
VARIABLE_PREFIXES = ("RINGRIFT_", "P2P_")
NODE_ID_VARIABLE = "RINGRIFT_NODE_ID"
COORDINATOR_VARIABLE = "RINGRIFT_IS_COORDINATOR"
# It overrides the voters of the hosts file.
VOTERS_VARIABLE = "RINGRIFT_P2P_VOTERS"
STATE_DIR_VARIABLE = "RINGRIFT_P2P_STATE_DIR"
# It makes the orchestrator update its own checkout.
UPDATE_VARIABLE = "RINGRIFT_P2P_AUTO_UPDATE"
CONSENSUS_VARIABLE = "RINGRIFT_CONSENSUS_MODE"
RAFT_VARIABLE = "RINGRIFT_RAFT_ENABLED"
MEMBERSHIP_VARIABLE = "RINGRIFT_MEMBERSHIP_MODE"
SWIM_VARIABLE = "RINGRIFT_SWIM_ENABLED"
ADVERTISE_HOST_VARIABLE = "RINGRIFT_P2P_ADVERTISE_HOST"
PREFER_PUBLIC_VARIABLE = "RINGRIFT_PREFER_PUBLIC_IP"
PROXY_VARIABLE = "RINGRIFT_SOCKS_PROXY"
CLAIM_AGE_VARIABLE = "RINGRIFT_QUEUE_MAX_CLAIMED_AGE_HOURS"
# Today's RingRift starts no self-play and no training by itself unless these are on. Its training services read them
# too, in `node.conf`.
SELFPLAY_SWITCH, TRAINING_SWITCH = WORK_SWITCHES = ("RINGRIFT_SELFPLAY_AUTOSTART", "RINGRIFT_TRAINING_AUTOSTART")
# It names a file that replaces the list of roles in the checkout.
ROLES_VARIABLE = "RINGRIFT_NODE_ROLE_CONFIG"
# It replaces the version text, which the orchestrator otherwise gets from git.
VERSION_VARIABLE = "RINGRIFT_BUILD_VERSION"
# Without it, today's orchestrator refuses a `--host` that is neither one of these nor a loopback or Tailscale address.
PUBLIC_BIND_VARIABLE, PRIVATE_HOSTS = "RINGRIFT_P2P_ALLOW_PUBLIC_BIND", ("auto", "localhost")
# These switch off the loops with which a leader restarts other nodes over SSH.
HEALER_SWITCHES = ("RINGRIFT_REMOTE_P2P_RECOVERY_ENABLED", "RINGRIFT_CLUSTER_HEALING_ENABLED")
# These limit how often RingRift's master loop restarts orchestrators.
MAX_FAILURES_VARIABLE = "RINGRIFT_P2P_MAX_FAILURES"
ISOLATION_VARIABLE = "RINGRIFT_P2P_ISOLATION_ENABLED"
RECOVERY_INTERVAL_VARIABLE = "RINGRIFT_CLUSTER_P2P_RECOVERY_INTERVAL"

# The orchestrator takes its token from `--auth-token`, or else from the first of these.
TOKEN_VARIABLE = "RINGRIFT_CLUSTER_AUTH_TOKEN"
TOKEN_FILE_VARIABLE = "RINGRIFT_CLUSTER_AUTH_TOKEN_FILE"
# Without either, today's orchestrator reads this file, as RingRift's other services do.
TOKEN_FILE = "/etc/ringrift/cluster_auth_token"
# The installer for a Mac keeps the token here, and names this file in the agent.
MAC_TOKEN_FILE = "~/Library/Application Support/RingRift/cluster_auth_token"
# The TCP ports of Raft, SWIM, the orchestrator and RingRift's other servers.
RAFT_PORTS, SWIM_PORT = (4321, 4322), 7947
PORTS = (*RAFT_PORTS, SWIM_PORT, 8765, 8766, 8770, 8771, 8772, 8790)
# SWIM starts wherever this package can be imported, whatever its switch says.
SWIM_PACKAGE = "swim"
# These consensus modes use Raft.
RAFT_MODES: tuple[t.Literal["raft", "hybrid"], ...] = ("raft", "hybrid")

# The pinned NumPy and SciPy only have wheels for these versions of Python.
PYTHONS_WITH_WHEELS = ">=3.11,<3.14"

# The orchestrator looks for its seeds in these variables.
SEED_LISTS = (
    "RINGRIFT_P2P_BOOTSTRAP_SEEDS",
    "RINGRIFT_P2P_SEEDS",
    "RINGRIFT_P2P_PEERS",
    "P2P_SEEDS",
    "P2P_PEERS",
    "PEER_LIST",
)
# Scripts and units on the nodes pass seeds in these variables.
SEED_VARIABLES = (*SEED_LISTS, "COORDINATOR_URL")
# RingRift's scripts look for the URL of their chat in these variables, in this order.
WEBHOOK_VARIABLES = ("RINGRIFT_SLACK_WEBHOOK", "SLACK_WEBHOOK_URL")

# The values of these variables are no secrets.
PUBLIC_VARIABLES = (
    *SEED_VARIABLES,
    *(GENERATION_VARIABLE, NODE_ID_VARIABLE, COORDINATOR_VARIABLE, VOTERS_VARIABLE, STATE_DIR_VARIABLE),
    *(UPDATE_VARIABLE, CONSENSUS_VARIABLE, RAFT_VARIABLE, MEMBERSHIP_VARIABLE, SWIM_VARIABLE, PREFER_PUBLIC_VARIABLE),
    *(HEALER_SWITCHES[0], *WORK_SWITCHES, PUBLIC_BIND_VARIABLE),
    *"NODE_ID RINGRIFT_ENV RINGRIFT_HOME RINGRIFT_HOST RINGRIFT_LOG_LEVEL RINGRIFT_P2P_PORT RINGRIFT_PATH".split(),
    "RINGRIFT_SWIM_TRANSPORT",
)


def is_switched_on(value: object) -> bool:
    """Return whether a work switch with this value is on. Unlike RingRift's other switches, it does not accept `on`."""
    return str(value).strip().lower() in ("1", "true", "yes")


# With this option, a worker starts no self-play, except when the leader requests that for an idle GPU.
TRAINING_ONLY_OPTION = "--training-only"
