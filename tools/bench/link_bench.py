# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time checks and an update on seven nodes of the lab, over a link with a round trip of 80 ms and 20 Mbit/s. The
stand-in waits as long as RingRift, the settings have their defaults, and each run opens new SSH connections. Bytes and
sessions are those of the node with the most, and the CPU time is the controller's. Each run is measured once.

Run it as root. The exit status is 1 if a run fails, or if an idle check needs more than 20 kB or one session per node.
"""

import argparse
import collections
import json
import os
import resource
import shlex
import sys
import tempfile
import time
from pathlib import Path

# The lab reads this when it is imported.
os.environ.setdefault("LAB_FIELD_SCALE", "1")

import split_run
import yaml
from delayed_link import Link
from lab_bench import INVENTORY, ROOT, RunFailed, lab

sys.path[:0] = [str(ROOT / "molecule" / "lab"), str(ROOT / "playbooks" / "collections")]

import containers
import topology
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring._schedule import COPY_VARIABLE

import inventory

ROUND_TRIP, BITS_PER_SECOND = 0.080, 20e6
MAX_IDLE_BYTES = 20_000
VOTERS = ("hetzner-cpu1", "hetzner-cpu2", "nebius-h100-3")
WORKERS = ("lambda-gh200-1", "lambda-gh200-3", "nebius-h100-1", "vultr-a100-40gb")
# The lab shortens these.
DEFAULT_SETTINGS = ("p2p_window", "p2p_stable_for", "p2p_soak", "p2p_join_timeout", "p2p_answer_limit")
# A vanished machine sends no refusal either.
DROP_ALL = """table inet vanished {
  chain inbound { type filter hook input priority -10; policy drop; }
  chain outbound { type filter hook output priority -10; policy drop; }
}
"""
# Tailscale needs about this long to list a machine as offline.
SECONDS_UNTIL_OFFLINE = 60


class Bench:
    """A running lab behind the link. `folder` gets the controller's stand-ins for ssh and Tailscale."""

    def __init__(self, checkout: Path, folder: Path, shows_tasks: bool) -> None:
        self.checkout, self.folder, self.shows_tasks = checkout, folder, shows_tasks
        self.link, self.nodes = Link(ROUND_TRIP, BITS_PER_SECOND), topology.nodes(topology.load())
        self.has_kept_bounds = True
        for name in (*VOTERS, *WORKERS):
            self._route(name, "127.0.0.1", self.link.listen(name, (self.nodes[name].public, 22)))
        self._write_program("ssh-counted", f'echo "$*" >> {shlex.quote(str(folder / "sessions"))}\nexec ssh "$@"')
        self._list_as_offline()

    def _route(self, name: str, address: str, port: int) -> None:
        options = f"-o UserKnownHostsFile={inventory.KNOWN_HOSTS} -o HostKeyAlias={self.nodes[name].public}"
        inventory.set_variables(name, ansible_port=port, ansible_ssh_common_args=f"{options} -o HostName={address}")

    def _write_program(self, name: str, script: str) -> None:
        (self.folder / name).write_text(f"#!/bin/sh\n{script}\n", encoding="utf-8")
        (self.folder / name).chmod(0o755)

    def _list_as_offline(self, *offline: str) -> None:
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        peers = {
            name: {"TailscaleIPs": [self.nodes[name].overlay], "Online": name not in offline, "LastSeen": now}
            for name in (*VOTERS, *WORKERS)
        }
        status = {"BackendState": "Running", "Self": {"Online": True}, "Peer": peers}
        self._write_program("tailscale", f"echo {shlex.quote(json.dumps(status))}")

    def vanish(self, name: str) -> None:
        """Cut a node off, and wait until Tailscale would notice."""
        containers.execute(name, "nft", "-f", "-", stdin=DROP_ALL.encode())
        # The relay would accept the connection.
        self._route(name, self.nodes[name].public, 22)
        self._list_as_offline(name)
        time.sleep(SECONDS_UNTIL_OFFLINE)

    def run(self, case: str, playbook: str, expected: str, is_idle: bool = False, **variables: str) -> None:
        """Print the figures of one run, which must print the expected text. `variables` are for its environment."""
        defaults = yaml.safe_load((self.checkout / "roles/p2p/defaults/main.yml").read_text(encoding="utf-8"))
        settings = Path(inventory.FOLDER, "group_vars", "all", "95-link.yml")
        settings.write_text(json.dumps({name: defaults[name] for name in DEFAULT_SETTINGS}), encoding="utf-8")
        variables["PATH"] = f"{self.folder}{os.pathsep}{os.environ['PATH']}"
        variables["ANSIBLE_SSH_EXECUTABLE"] = str(self.folder / "ssh-counted")
        (self.folder / "sessions").write_text("", encoding="utf-8")
        self.link.reset()
        cpu_before = _cpu_seconds()
        run = split_run.measure(self.checkout, playbook, [f"--inventory={INVENTORY}"], variables)
        if expected not in run.output:
            raise RunFailed(f"{case} should print {expected!r}. It exited with {run.status}:\n{run.output[-4000:]}")
        words = collections.Counter((self.folder / "sessions").read_text(encoding="utf-8").split())
        sessions = max(words[node.public] for node in self.nodes.values())
        uploaded = max(self.link.up.bytes_by_node.values())
        figures: dict[str, object] = {
            "case": case,
            "checkout": self.checkout.name,
            "seconds": run.split.seconds,
            "soak": run.split.soak,
            "kB up": round(uploaded / 1000, 1),
            "kB down": round(max(self.link.down.bytes_by_node.values()) / 1000, 1),
            "sessions": sessions,
            "cpu": round(_cpu_seconds() - cpu_before, 1),
        }
        if is_idle:
            figures["kept"] = uploaded <= MAX_IDLE_BYTES and sessions == 1
            self.has_kept_bounds = self.has_kept_bounds and bool(figures["kept"])
        print(json.dumps(figures), flush=True)
        if self.shows_tasks:
            tasks = (f"{seconds:6.1f} s  {name}" for name, seconds in run.tasks[:15] if seconds >= 0.3)
            print(run.output, run.split, *tasks, sep="\n", file=sys.stderr, flush=True)


def _cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def measure(bench: Bench) -> None:
    """Print the figures of all runs."""
    count = len(VOTERS) + len(WORKERS)
    connected = f" connected={count}/{count} "
    bench.run("first check after a boot", "diagnose", connected)
    bench.run("status", "status", "All nodes are connected", is_idle=True)
    bench.run("diagnosis", "diagnose", connected, is_idle=True)
    bench.run("scheduled check", "diagnose", connected, True, **{COPY_VARIABLE: "800"})
    lab("publish")
    bench.run("update", "update", f" changed={count} ")
    bench.vanish(WORKERS[0])
    bench.run("diagnosis with a vanished worker", "diagnose", f" connected={count - 1}/{count} ")
    bench.vanish(VOTERS[-1])
    bench.run("diagnosis with a vanished voter too", "diagnose", f" connected={count - 2}/{count} ")


def main() -> int:
    """Measure a new lab, remove it, and return the exit status."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--checkout", type=Path, default=ROOT, help="the collection to measure")
    parser.add_argument("--tasks", action="store_true", help="also print each run's output and its slowest tasks")
    options = parser.parse_args()
    lab("host")
    try:
        lab("break", "--only", *VOTERS, *WORKERS)
        lab("status", f"--wait={len(VOTERS) + len(WORKERS)}", "--window=20", "--timeout=300")
        with tempfile.TemporaryDirectory() as folder:
            bench = Bench(options.checkout.resolve(), Path(folder), options.tasks)
            measure(bench)
    except RunFailed as error:
        print(error, file=sys.stderr)
        return 1
    finally:
        lab("down")
    return int(not bench.has_kept_bounds)


if __name__ == "__main__":
    sys.exit(main())
