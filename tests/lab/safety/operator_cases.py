# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What happens on a node after a run has ended, with real playbooks, SSH, systemd and processes.

    operator_cases.py [CASE...]

Each case gets a fresh cluster of three voters and the workers that it names.
"""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
import tempfile
import time

import accidents
import lab_cluster
from lab_cluster import containers
from startup_methods import METHODS, PATH, Method, _unit

METHODS["wrapper"] = Method(
    True,
    "root",
    {
        f"{PATH}/wrapper.sh": "#!/bin/bash\n{command} 2>&1 | cat >>{path}/logs/own.log\n",
        "/etc/systemd/system/ringrift-p2p.service": _unit("{path}/wrapper.sh"),
    },
    METHODS["unit"].command,
)
METHODS["bound"] = METHODS["nohup"]._replace(
    command=METHODS["nohup"].command.replace("{command}", "{command} --host $(hostname -I | grep -o '100[.]64[.0-9]*')")
)
MISTYPED = {"orchestrator_extra_args": ["--no-such-option"]}
CHANGED = {"orchestrator_environment": {"RINGRIFT_LOG_LEVEL": "debug"}}
MAINTENANCE = "/etc/ringrift/maintenance"
# Longer than any pause after which the keeper, a watcher, a supervisor or systemd starts an orchestrator.
QUIET_SECONDS = 20


class Cluster:
    def __init__(self, *methods, is_today=True):
        workers = [(name, False, False) for name in methods]
        self.nodes = lab_cluster.nodes_of([*[("unit", True, False)] * 3, *workers], is_today)
        self.workers, self.failures = self.nodes[3:], 0
        lab_cluster.create(self.nodes)
        self.expect("the cluster forms", self.nodes, lambda node: node.responds(), 120)
        time.sleep(10)

    def play(self, name, nodes=None, checkout=lab_cluster.ROOT, options=(), **variables):
        limit = [node.name for node in nodes or self.workers]
        variables = {"p2p_soak": 5, **variables} if checkout == lab_cluster.ROOT else variables
        status, output, self.report = lab_cluster.playbook(checkout, name, limit, variables, options)
        with open(lab_cluster.WORK / "output.log", "a") as log:
            log.write(f"\n===== {name} {options} {variables}: exit {status}\n{output}")
        return status

    def check(self, claim, holds):
        self.failures += not holds
        print(f"{time.strftime('%X')} {'ok' if holds else 'FAILED'}: {claim}", flush=True)

    def expect(self, claim, nodes, condition, seconds=0):
        """Check that the condition becomes true on each node."""
        deadline = time.monotonic() + seconds
        while (failing := [node for node in nodes if not condition(node)]) and time.monotonic() < deadline:
            time.sleep(1)
        self.check(claim + "".join(f"; not on {node.name}" for node in failing), not failing)

    def pids(self):
        return {node: pid(node) for node in self.workers}

    def expect_new_process(self, claim, before, seconds=60):
        self.expect(claim, before, lambda node: pid(node) not in ("", before[node]) and node.responds(), seconds)

    def expect_down(self, claim, nodes):
        self.expect(f"{claim}: it stops", nodes, lambda node: not pid(node), 40)
        time.sleep(QUIET_SECONDS)
        self.expect(f"{claim}: it stays down", nodes, lambda node: not pid(node))


pid = accidents.orchestrator_pid


def finds(node, pattern):
    return node.run(f"pgrep -f '{pattern}'", check=False).split()


def keepers(node):
    return node.run("pgrep -x -r R,S,D 'keeper-main|keeper-watch'", check=False).split()


def training(node):
    return finds(node, "^[^ ]*python.* train-model")


def start_training(node):
    node.run(f"kill -USR2 {pid(node)}; sleep 2")
    return training(node)


def environment(node):
    """Return the orchestrator's variables. In a container, only its own user may read them."""
    command = f"tr '\\0' ' ' </proc/{pid(node)}/environ"
    return "".join(node.run(command, user, check=False) for user in ("root", "ubuntu"))


def control(nodes, action):
    def run(node):
        if node.systemd:
            return node.run(f"systemctl {action} ringrift-p2p")
        if node.method == "supervisord":
            return node.run(f"supervisorctl -c /etc/supervisord.conf {action} p2p")
        return node.run(f"/etc/ringrift/on-start {action.removeprefix('start')}")

    containers.everywhere(run, nodes)


def crash(nodes):
    before = {node: pid(node) for node in nodes}
    for node, number in before.items():
        node.run(f"kill -KILL {number}")
    return before


def stop_and_restart():
    """After `protect`, the service obeys the operator, and a rollback removes it."""
    cluster = Cluster("unit", "nohup", "supervisor", "wrapper", "keepalive-unit", "loop", "supervisord")
    workers, first = cluster.workers, cluster.pids()
    cluster.check("protect succeeds", cluster.play("protect") == 0)
    cluster.check("a second protect changes nothing", cluster.play("protect") == 0 and not cluster.report["changes"])
    cluster.check("stabilize changes nothing", cluster.play("stabilize") == 0 and not cluster.report["changes"])
    cluster.play("rollback")
    cluster.expect("a rollback leaves no keeper and no watcher", workers, lambda node: not keepers(node), 10)
    cluster.check("neither has restarted an orchestrator", cluster.pids() == first)

    cluster.play("protect")
    control(workers[::2], "restart")
    cluster.expect_new_process("restart replaces the orchestrator", {node: first[node] for node in workers[::2]})
    control(workers, "stop")
    cluster.expect_down("stop", workers)
    control(workers, "start")
    cluster.expect_new_process("start", first)
    cluster.check("the rollback succeeds", cluster.play("rollback") == 0)
    cluster.expect("it leaves no keeper", workers, lambda node: not keepers(node) and node.responds(), 30)
    supervised = [node for node in workers if METHODS[node.method].is_replaced]
    cluster.expect(
        "it restores the supervisors",
        supervised,
        lambda node: finds(node, f"^[^p].*{METHODS[node.method].watchdog}|^python.*{METHODS[node.method].watchdog}"),
    )

    cluster.play("protect")
    cluster.expect_new_process("a crash is repaired", crash(workers))
    time.sleep(15)
    control(workers, "stop")
    cluster.expect_down("stop after a crash", workers)
    return cluster


def maintenance():
    """The setting and the file are one switch."""
    cluster = Cluster("unit", "nohup", "on-start")
    workers = cluster.workers

    def has_file(node):
        return bool(node.run(f"ls {MAINTENANCE}", check=False).strip())

    cluster.play("protect")
    cluster.play("stabilize", options=["--check"], p2p_maintenance="new disk")
    cluster.expect("check mode creates no file", workers, lambda node: not has_file(node))
    cluster.check("the setting is accepted", cluster.play("stabilize", p2p_maintenance="new disk") == 0)
    cluster.expect("it reaches the node", workers, has_file)
    cluster.play("stabilize")
    cluster.expect("the file goes with the setting", workers, lambda node: not has_file(node))
    cluster.play("stabilize", p2p_maintenance=True)
    for node in workers:
        node.run("setsid -f venv/bin/python -c 'import time; time.sleep(900)' train-model >/dev/null 2>&1")
    before = crash(workers)
    cluster.expect_down("a crash in maintenance", workers)
    cluster.play("stabilize", p2p_busy="leave")
    cluster.expect("its end does not kill a training", workers, lambda node: training(node) and not pid(node))
    workers[0].run(f"touch {MAINTENANCE}")
    cluster.play("stabilize", p2p_busy="restart")
    cluster.expect_new_process("its end starts the orchestrator", {node: before[node] for node in workers[1:]})
    cluster.expect("the operator's file stops a run", workers[:1], lambda node: has_file(node) and not pid(node))
    workers[0].run(f"rm {MAINTENANCE}")
    cluster.expect_new_process("without that file, the keeper starts", {workers[0]: before[workers[0]]})
    return cluster


def untested_files():
    """An unattended start uses the last files that have worked."""
    cluster = Cluster("unit", "nohup", "on-start", "supervisord")
    workers = cluster.workers
    cluster.play("protect", workers[1:3])
    cluster.play("stabilize", workers[2:3], **MISTYPED)
    cluster.expect(
        "a failed restart leaves a node protected", workers[2:3], lambda node: keepers(node) and node.responds()
    )
    for node in workers:
        start_training(node)
    cluster.play("stabilize", [node for node in workers if node != workers[2]], p2p_busy="leave", **MISTYPED)
    cluster.expect_new_process("a skipped node survives a crash", crash(workers))
    cluster.check("a run then applies a good setting", cluster.play("stabilize", p2p_busy="restart", **CHANGED) == 0)

    cluster.play("stabilize", orchestrator_restart=False, **CHANGED, **MISTYPED)
    cluster.expect_new_process("a crash after orchestrator_restart=false", crash(workers))
    containers.everywhere(accidents.restart_container, workers)
    cluster.expect("a reboot", workers, lambda node: node.responds() and "=debug" in environment(node), 90)
    before = cluster.pids()
    control(workers, "restart")
    cluster.expect_new_process("a restart by the operator that fails", before, 120)

    cluster.play("stabilize", orchestrator_restart=False, orchestrator_environment={"RINGRIFT_LOG_LEVEL": "info"})
    control(workers[:3], "restart")
    cluster.expect("one that works", workers[:3], lambda node: "LEVEL=info" in environment(node), 60)
    cluster.expect(
        "it lasts", workers[:3], lambda node: not node.run("ls /var/lib/ringrift-p2p/last-good", check=False), 90
    )

    def revision(node):
        return node.run("git -c safe.directory='*' rev-parse HEAD")

    first = {node: revision(node) for node in workers}
    cluster.play("update", orchestrator_restart=False)
    cluster.expect("an update waits for its restart", workers, lambda node: revision(node) == first[node])
    cluster.check("the update succeeds", cluster.play("update") == 0)
    cluster.expect("the restart applies it", workers, lambda node: revision(node) != first[node])
    return cluster


def preview():
    """Check mode predicts whether a training delays a restart. After a crash, it only has to survive."""
    cluster = Cluster("nohup")
    (node,) = cluster.workers
    cluster.play("stabilize", **CHANGED)
    job, before = start_training(node), pid(node)
    cluster.play("stabilize", p2p_busy="leave")
    cluster.check("a planned restart skips a node that trains", (pid(node), training(node)) == (before, job))
    cluster.expect_new_process("the keeper restarts it after a crash", crash([node]))
    runs = (
        ("stabilize", {}, True),
        ("stabilize", {"orchestrator_sandbox": True}, False),
        ("rollback", {}, False),
        ("rollback", {}, True),
    )
    for name, variables, survives in runs:
        job, before = training(node) or start_training(node), pid(node)
        cluster.play(name, options=["--check"], p2p_busy="leave", **variables)
        predicted = "skipped the node" not in json.dumps(cluster.report["changes"])
        cluster.play(name, p2p_busy="leave", **variables)
        results = (predicted, pid(node) != before, training(node) == job)
        cluster.check(
            f"{name} {variables}: the preview, the restart and the job are {results}",
            results == (survives, survives, True),
        )
        if not survives:
            node.run(f"kill {job[0]}")
            cluster.check(f"{name} succeeds without the job", cluster.play(name, **variables) == 0)
    return cluster


def bound_address():
    """An orchestrator that is started with `--host` is watched and restarted like any other."""
    cluster = Cluster("bound")
    (node,), settings = cluster.workers, {"orchestrator_hang_seconds": 20}
    cluster.check("protect succeeds", cluster.play("protect", **settings) == 0)
    time.sleep(5)
    before = cluster.pids()
    node.run(f"kill -STOP {before[node]}")
    cluster.expect_new_process("a frozen orchestrator is restarted", before, 240)
    cluster.check("a restart succeeds", cluster.play("stabilize", **settings, **CHANGED) == 0)
    cluster.check("a rollback succeeds", cluster.play("rollback", p2p_run="0") == 0 and not keepers(node))
    return cluster


def earlier_keepers():
    """Nodes with the keeper of an earlier release spare their trainings, and can get the current keeper."""
    # Those releases only support the earlier RingRift.
    cluster = Cluster("unit", "on-start", "unit", "on-start", "nohup", is_today=False)
    first, second, watched = cluster.workers[:2], cluster.workers[2:4], cluster.workers[4:]
    kept = first + second
    with tempfile.TemporaryDirectory() as oldest, tempfile.TemporaryDirectory() as latest:
        for folder, commit in ((oldest, "4a573d14"), (latest, "b07dc504")):
            archive = subprocess.check_output(["git", "archive", commit], cwd=lab_cluster.ROOT)
            subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
        cluster.play("stabilize", first, oldest, **CHANGED)
        cluster.play("stabilize", second, latest, **CHANGED)
        cluster.play("protect", first[:1], latest, **CHANGED)
        cluster.play("protect", watched, latest)
    jobs, before = {node: start_training(node) for node in kept}, cluster.pids()

    def outdated():
        cluster.play("diagnose", kept, **settings)
        return {item["node"] for item in cluster.report["after"]["findings"] if item["code"] == "KEEPER_OUTDATED"}

    settings = {**CHANGED, "p2p_busy": "leave"}
    cluster.check(
        "the upgrade changes nothing",
        cluster.play("stabilize", kept, **settings) == 0 and not cluster.report["changes"],
    )
    cluster.check(
        "protect succeeds", cluster.play("protect", kept, **settings) == cluster.play("protect", watched) == 0
    )
    cluster.check("it restarts nothing", cluster.pids() == before)
    cluster.check("the old keepers are reported", outdated() == {node.name for node in kept})
    control(watched, "stop")
    cluster.expect_down("stop with a replaced watcher", watched)
    # The trainings' results are given up, but their processes have to survive.
    settings["p2p_busy"] = "restart"
    cluster.play("setup", second, **settings)
    settings["orchestrator_environment"] = {"RINGRIFT_LOG_LEVEL": "info"}
    cluster.play("stabilize", first, **settings)
    cluster.expect_new_process("restarts are not refused", {node: before[node] for node in kept})
    cluster.expect("the trainings survive", kept, lambda node: training(node) == jobs[node])
    cluster.check("keepers with adopters are replaced", outdated() == {node.name for node in first})
    for node in first:
        node.run(f"kill {jobs[node][0]}")
    cluster.play("setup", first, **settings)
    cluster.check("the others follow when they are idle", not outdated())
    return cluster


CASES = {
    case.__name__: case
    for case in (stop_and_restart, maintenance, untested_files, preview, bound_address, earlier_keepers)
}


def main():
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("cases", nargs="*", help=f"any of: {', '.join(CASES)}")
    parser.add_argument("--keep", action="store_true", help="leave the containers running")
    options, failures = parser.parse_args(), 0
    for name in options.cases or CASES:
        print(f"{name}: {CASES[name].__doc__}", flush=True)
        try:
            failures += CASES[name]().failures
        finally:
            if not options.keep:
                containers.remove()
    print(f"{failures} failed")
    return int(bool(failures))


if __name__ == "__main__":
    sys.exit(main())
