# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sets the lab's cluster up with every earlier release, each on some of its nodes. Run by prepare.yml."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

PROJECT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(PROJECT / "molecule" / "lab"), str(PROJECT / "playbooks" / "collections")]

from ansible_collections.ringrift.p2p.tests.fixtures.released import source
from ansible_collections.ringrift.p2p.tests.fixtures.released.releases import RELEASES

import inventory

# A run was killed on these nodes: after it had written the files, and in the middle of a restart.
WRITTEN, STOPPED = "vultr-a100-40gb", "nebius-h100-3"
# 30be9b4 ran both containers under supervisord. 4a573d14 has moved the second one to the keeper.
UNDER_SUPERVISORD, MOVED = "vast-29128352", "vast-29129151"
SECRET = "planted-secret-value"
FIRST_SETTINGS = {
    "orchestrator_extra_args": ["--training-only", "--skip-port-check"],
    "orchestrator_environment": {"WANDB_API_KEY": SECRET},
}
LATER_SETTINGS = {"orchestrator_extra_args": ["--training-only"], "orchestrator_environment": None}
# 4a573d14 only moves a container for a new variable.
MOVING_SETTINGS = {**LATER_SETTINGS, "orchestrator_environment": {"CUDA_VISIBLE_DEVICES": "0"}}
# With these variables, the stand-in starts a training, and kills orphaned jobs at each start, like RingRift's.
TRAINING = {"RINGRIFT_FIELDLIKE_JOBS": "training=1", "RINGRIFT_FIELDLIKE_KIND": ""}
TRAINING_SETTINGS = {"orchestrator_environment": TRAINING}
FIRST_TRAINING_SETTINGS = {**FIRST_SETTINGS, "orchestrator_environment": {"WANDB_API_KEY": SECRET, **TRAINING}}
# These nodes run a training below the keeper of an earlier release. The first one later gets today's `protect`.
PROTECTED_LATER = "nebius-l40s-1"
WITH_KEEPER = (PROTECTED_LATER, "lambda-gh200-5", "lambda-gh200-2")
# b07dc504 has protected this node without a restart, so its watcher runs.
WATCHED = "lambda-gh200-1"
WITH_TRAINING = ("vast-30274241", "vast-30274242", "nebius-h100-1", *WITH_KEEPER, WATCHED)
# These nodes run a command that a release before 1.4.0 has written, so today's runs skip them.
OUTDATED = (
    "hetzner-cpu1", "hetzner-cpu3", "nebius-backbone-1", "vultr-a100-20gb", "vast-30274241", "vast-30274242",
    UNDER_SUPERVISORD, MOVED, WRITTEN, STOPPED,
)  # fmt: skip
# Whatever starts, restarts or names an orchestrator, and the hosts file.
OPERATORS = re.compile(
    r"^(/etc/(systemd/system|ringrift|default|cron\.d)/|/var/spool/cron/|/root/onstart\.sh$|.*/distributed_hosts\.yaml$)"
)


class Run(NamedTuple):
    """A run of an earlier release."""

    release: str
    # {node: variables that the operator sets for it before the run}. A healthy node needs some to be changed at all.
    nodes: dict[str, dict[str, object]]
    # The moment at which the run is killed, see killed.py.
    killed: str | None = None
    playbook: str = "stabilize"


RUNS = (
    Run("c23ed4a", {"hetzner-cpu3": {}, "hetzner-cpu1": {}, "vast-30274241": TRAINING_SETTINGS}),
    Run("3074bc2", {"nebius-backbone-1": {}, "vultr-a100-20gb": {}, "vast-30274242": TRAINING_SETTINGS}),
    Run(
        "30be9b4", {"nebius-h100-1": FIRST_TRAINING_SETTINGS, UNDER_SUPERVISORD: FIRST_SETTINGS, MOVED: FIRST_SETTINGS}
    ),
    Run(
        "4a573d14",
        {PROTECTED_LATER: FIRST_TRAINING_SETTINGS, "lambda-gh200-5": TRAINING_SETTINGS, MOVED: MOVING_SETTINGS},
    ),
    Run("b07dc504", {"lambda-gh200-2": TRAINING_SETTINGS}),
    Run("b07dc504", {WATCHED: {}}, playbook="protect"),
    Run("d022365e", {"lambda-gh200-3": {}}, playbook="protect"),
    Run("80c3f4b0", {"lambda-gh200-10": {}}, playbook="protect"),
    Run("20a843fc", {"lambda-gh200-11": {}}, playbook="protect"),
    # These two lack a relay, and `protect` skips a disconnected node.
    Run("d2b29d11", {"lambda-gh200-8": {}}),
    Run("52661b40", {"lambda-gh200-9": {}}),
    Run("a55e64dc", {"lambda-gh200-9": {}}, playbook="protect"),
    Run("84024903", {"runpod-a100-1": {"orchestrator_environment": {"RINGRIFT_LOG_LEVEL": "debug"}}}),
    Run("3074bc2", {WRITTEN: {}}, killed="written"),
    Run("c23ed4a", {STOPPED: {}}, killed="stopped"),
)
# 4a573d14 needs a second run to move a container that has a public port.
RUNS_UNTIL_DONE = 3


def _set_key(node: str, key: str, value: object) -> None:
    entry = rf"^(  {node}:\n)(?:    {key}: \w+\n)?"
    text = re.sub(entry, rf"\1    {key}: {value}\n", inventory.hosts_file(), flags=re.MULTILINE)
    Path(inventory.FOLDER, "distributed_hosts.yaml").write_text(text, encoding="utf-8")


def set_public_port(node: str, port: int) -> None:
    """Set `p2p_public_port` in the lab's hosts file."""
    _set_key(node, "p2p_public_port", port)


def play(run: Run, *options: str) -> None:
    """Run the release's own playbook, as its operator would, until it succeeds."""
    for node, variables in run.nodes.items():
        inventory.set_variables(node, **variables)
    command = ["ansible-playbook", f"--inventory={inventory.FOLDER}/p2p.yml", f"--limit={','.join(run.nodes)}"]
    # The first releases pin the addresses of a real cluster by default.
    command += ['--extra-vars={"p2p_pinned_seeds": []}', *options, f"playbooks/{run.playbook}.yml"]
    if run.killed:
        command = [sys.executable, str(Path(__file__).with_name("killed.py")), *run.nodes, run.killed, *command]
    with source.tree(run.release) as release:
        environment = {
            **os.environ,
            "ANSIBLE_CONFIG": f"{release}/ansible.cfg",
            "ANSIBLE_COLLECTIONS_PATH": f"{release}/playbooks/collections",
        }
        for _attempt in range(RUNS_UNTIL_DONE):
            print(f"{run.release} on {', '.join(run.nodes)}", flush=True)
            if subprocess.run(command, cwd=release, env=environment, check=False).returncode == 0:
                return
    raise SystemExit(f"{run.release} could not set up {', '.join(run.nodes)}")


def main() -> None:
    missing = {*RELEASES} - {run.release for run in RUNS}
    if missing:
        raise SystemExit(f"add a run of {', '.join(sorted(missing))} to RUNS in {__file__}")
    for node in (UNDER_SUPERVISORD, MOVED):
        set_public_port(node, 40001)
    # A run with a limit can't find this out.
    _set_key("lambda-gh200-9", "nat_blocked", "true")
    for run in RUNS:
        play(run)


if __name__ == "__main__":
    main()
