# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each task of the manual ends: `next` leads to nothing, and the nodes themselves then fulfil the request."""

from __future__ import annotations

import os
import typing as t

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import TOKEN_FILE
from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import MAC
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac

PLAY = "ansible-playbook playbooks/"
TRAINING_SECONDS = 900
# The Mac has restarted, and the voters have not confirmed it yet.
MAC_RESTARTED = ("cluster_health", 0, 1)
FIRST_RESTART = ("orchestrator_service", 0, 3)


class Task(t.NamedTuple):
    """A command, what leads to it, and the test of its result. Both functions take the operator."""

    line: str
    prepare: t.Callable
    is_fulfilled: t.Callable
    can_be_undone: bool = True
    # Ctrl-C: a module, how many of its calls pass first, and the seconds into the next.
    interruption: tuple = ("orchestrator_service", 1, 3)


def has_keeper(operator, name):
    return (operator.cluster.folder / name / "etc/ringrift/keeper").exists()


def set_up(operator):
    operator.finish(f"{PLAY}setup.yml")


def stop_two_nodes(operator):
    for name in (operator.workers[0], operator.voters[1]):
        with operator.cluster.machines[name].entered():
            operator.cluster.machines[name].service.systemctl("stop")
    operator.cluster.sleep(300)


def set_up_and_push(operator):
    set_up(operator)
    operator.push()


def set_up_and_lose_the_mac(operator):
    set_up(operator)
    operator.cluster.mac_is_up = False
    operator.cluster.sleep(600)


def set_up_and_update(operator):
    set_up_and_push(operator)
    operator.finish(f"{PLAY}update.yml")


def set_up_and_lose_a_worker(operator):
    set_up(operator)
    operator.cluster.next_gossip = float("inf")
    operator.cluster.machines["lambda-3"].power_off()
    operator.cluster.sleep(600)


def on_the_mac(prepare):
    def prepare_on_the_mac(operator):
        Mac(operator.cluster)
        prepare(operator)

    return prepare_on_the_mac


def set_up_and_stop_the_mac(operator):
    set_up(operator)
    operator.cluster.mac.unload()
    operator.cluster.sleep(600)


def fail_over_and_let_the_mac_return(operator):
    set_up_and_stop_the_mac(operator)
    operator.finish(f"{PLAY}stabilize.yml -e p2p_leader=vultr-1")
    operator.cluster.mac.load()
    operator.cluster.sleep(120)


def fail_over_and_let_the_mac_follow(operator):
    fail_over_and_let_the_mac_return(operator)
    operator.finish(f"{PLAY}restart.yml -l {MAC}")


def set_up_and_enable_training(operator):
    hosts_file = operator.cluster.hosts_file
    text = hosts_file.read_text()
    hosts_file.write_text(text.replace("  lambda-3:\n", "  lambda-3:\n    training_enabled: false\n"))
    os.utime(hosts_file, (operator.cluster.now, operator.cluster.now))
    set_up(operator)
    operator.cluster.sleep(600)
    hosts_file.write_text(text.replace("  lambda-3:\n", "  lambda-3:\n    training_enabled: true\n"))
    os.utime(hosts_file, (operator.cluster.now, operator.cluster.now))


def only_the_mac_has_restarted(leader):
    def is_fulfilled(operator, before):
        is_new = operator.cluster.mac.started > operator.cluster.EPOCH
        return is_new and operator.cluster.leaders() == [leader] and operator.processes() == before

    return is_fulfilled


def has_read_the_hosts_file(operator, _before):
    return operator.cluster.mac.started > operator.cluster.hosts_file.stat().st_mtime


def the_mac_runs_main_and_went_last(operator, before):
    # It does not wait for the worker that trains, because the updated ones would get no work meanwhile.
    others = (process for process in operator.cluster.starts if process.machine.name != operator.workers[-1])
    mac, starts = operator.cluster.mac, [process.started for process in others]
    return all_run_main(operator, before) and mac.commit == operator.cluster.newest_commit and mac.started > max(starts)


def is_led_by(leader):
    def is_fulfilled(operator, _before):
        files = {operator.cluster.hosts_file.read_text(), *map(operator.hosts_file, operator.nodes)}
        return operator.cluster.leaders() == [leader] and all(f"preferred_leader: {leader}" in text for text in files)

    return is_fulfilled


def all_know_of_the_loss(operator, _before):
    text = operator.cluster.hosts_file.read_text()
    return "terminated" in text and all(
        operator.hosts_file(name) == text for name in operator.nodes if name != "lambda-3"
    )


def has_only_lost_the_collection(operator, before):
    folders = [operator.cluster.folder / name for name in operator.nodes]
    remains = [
        path
        for folder in folders
        for pattern in ("etc/ringrift/*", "var/lib/*", "etc/**/zz-*")
        for path in folder.glob(pattern)
    ]
    # The token is RingRift's own file.
    return all_run_main(operator, before) and remains == [folder / TOKEN_FILE.lstrip("/") for folder in folders]


def all_respond(operator, _before):
    return all(map(operator.cluster.responds, operator.nodes))


def all_are_protected(operator, before):
    return all_respond(operator, before) and all(has_keeper(operator, name) for name in operator.nodes)


def all_run_main(operator, _before):
    return operator.on(operator.cluster.newest_commit) == list(operator.nodes)


def restarted(*names):
    def is_fulfilled(operator, before):
        changed = [name for name, pid in operator.processes().items() if pid not in (None, before[name])]
        return changed == sorted(names, key=operator.nodes.index)

    return is_fulfilled


TASKS = {
    "setup": Task(f"{PLAY}setup.yml", stop_two_nodes, all_are_protected),
    "protect": Task(f"{PLAY}protect.yml", lambda _operator: None, all_are_protected, True, ("node_config", 1, 0)),
    "repair": Task(f"{PLAY}stabilize.yml", stop_two_nodes, all_respond),
    "update": Task(f"{PLAY}update.yml", set_up_and_push, all_run_main),
    "update with a wait": Task(f"{PLAY}update.yml -e p2p_busy_wait=6h", set_up_and_push, all_run_main),
    "update of one node": Task(f"{PLAY}update.yml -l lambda-3", set_up_and_push, all_run_main, True, FIRST_RESTART),
    "restart": Task(
        f"{PLAY}restart.yml -l vultr-1,lambda-3,hetzner-4", set_up, restarted("vultr-1", "lambda-3", "hetzner-4"), False
    ),
    "uninstall": Task(f"{PLAY}uninstall.yml", set_up_and_update, has_only_lost_the_collection, False),
    "retire": Task(
        f"{PLAY}stabilize.yml -e p2p_gone=lambda-3",
        set_up_and_lose_a_worker,
        all_know_of_the_loss,
        False,
        ("node_config", 1, 0),
    ),
    "failover": Task(
        f"{PLAY}stabilize.yml -e p2p_leader=vultr-1 -e p2p_switched_off={MAC}",
        set_up_and_lose_the_mac,
        lambda operator, _before: operator.cluster.leaders() == ["vultr-1"],
        False,
        FIRST_RESTART,
    ),
    "restart of the Mac": Task(
        f"{PLAY}restart.yml -l {MAC}", on_the_mac(set_up), only_the_mac_has_restarted(MAC), False, MAC_RESTARTED
    ),
    "start of the Mac": Task(
        f"{PLAY}setup.yml", on_the_mac(set_up_and_stop_the_mac), only_the_mac_has_restarted(MAC), False, MAC_RESTARTED
    ),
    "new role of a GPU": Task(
        f"{PLAY}setup.yml", on_the_mac(set_up_and_enable_training), has_read_the_hosts_file, False, ("node_info", 3, 0)
    ),
    "update with the Mac": Task(f"{PLAY}update.yml", on_the_mac(set_up_and_push), the_mac_runs_main_and_went_last),
    "return of the Mac": Task(
        f"{PLAY}restart.yml -l {MAC}",
        on_the_mac(fail_over_and_let_the_mac_return),
        only_the_mac_has_restarted("vultr-1"),
        False,
        MAC_RESTARTED,
    ),
    "handover from the Mac": Task(
        f"{PLAY}stabilize.yml -e p2p_leader=vultr-1",
        on_the_mac(set_up),
        is_led_by("vultr-1"),
        False,
        ("node_info", 3, 0),
    ),
    "handover to the Mac": Task(
        f"{PLAY}stabilize.yml -e p2p_leader={MAC}",
        on_the_mac(fail_over_and_let_the_mac_follow),
        is_led_by(MAC),
        False,
        ("node_info", 3, 0),
    ),
}


@pytest.fixture
def operator():
    with simulation.at_work() as operator:
        yield operator


def start_work(operator):
    """Start self-play on the workers that run, and a training on the last one. Return its item of work."""
    operator.start_selfplay()
    return operator.start_training(operator.workers[-1], TRAINING_SECONDS)


def has_ended(run):
    """Return whether `next` is nothing, or a step that only a person can do."""
    return "playbook" not in (run.report["next"]["command"] or "") or "schedule" in run.report["next"]["command"]


@pytest.mark.parametrize(
    ("name", "way"),
    [
        pytest.param(name, way, marks=() if (name, way) == ("update", "directly") else pytest.mark.slow)
        for name in TASKS
        for way in ("directly", "through its preview", "interrupted")
    ],
)
def test_a_task_finishes(operator, name, way):
    task = TASKS[name]
    task.prepare(operator)
    before, training, origin = operator.processes(), start_work(operator), operator.configuration()
    cancel_in = task.interruption
    start = len(operator.runs)
    last = operator.finish(task.line, way == "through its preview", cancel_in if way == "interrupted" else None)
    assert has_ended(last), operator.transcript()
    assert task.is_fulfilled(operator, before), operator.transcript()
    done = [run for run in operator.runs[start:] if run.report and run.command.playbook != "diagnose"]
    assert done[-1].screen[-1].endswith(" result=done"), operator.transcript()
    commands = [run.report["next"]["command"] or "" for run in done] + [run.undo or "" for run in done]
    assert not any("ringrift.p2p." in command for command in commands), operator.transcript()
    assert not training.is_lost
    if task.can_be_undone and (way != "interrupted" or "update" in name):
        # The last `undo` of an update covers all its runs. A repair's covers its own.
        undo = [run.undo for run in done if run.undo][-1 if "update" in name else 0]
        operator.start_selfplay()
        last = operator.finish(undo, way == "through its preview", task.interruption if way == "interrupted" else None)
        assert has_ended(last) and operator.configuration() == origin, operator.transcript()
