# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The simulator skips the checks of idle keepers and orchestrators, and misses no event because of that."""

import os
import signal

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.roles.orchestrator.files import keeper
from ansible_collections.ringrift.p2p.tests.simulation.sequences.machine import Process
from ansible_collections.ringrift.p2p.tests.simulation.sequences.operating import at_work

HOUR = 3600


class Accident(Process):
    """Sends a signal to the orchestrator of its machine after some time."""

    def __init__(self, machine, number, seconds):
        super().__init__(machine, ["/usr/bin/sleep"])
        self.number, self.due = number, self.started + seconds

    def wake(self):
        self.world.listener(self.machine.name).receive(self.number)
        self.exit(0)


@pytest.fixture(scope="module")
def operator():
    with at_work(workers=1) as found:
        found.type("ansible-playbook playbooks/setup.yml")
        yield found


def test_an_idle_day_takes_few_checks(operator, monkeypatch):
    checks, check = [], keeper.HealthWatch.check
    monkeypatch.setattr(keeper.HealthWatch, "check", lambda *words, **options: checks.append(check(*words, **options)))
    operator.cluster.sleep(24 * HOUR)
    assert 0 < len(checks) < 10 * len(operator.nodes)


@pytest.mark.parametrize("number", [signal.SIGSTOP, signal.SIGKILL])
def test_the_keeper_reacts_within_a_long_sleep_as_it_does_to_every_check(operator, number):
    cluster, name = operator.cluster, operator.workers[0]

    def seconds_until_restart(step):
        # The keeper's time limit is reset after an hour without a restart.
        cluster.sleep(2 * HOUR)
        accident_at = Accident(cluster.machines[name], number, 600).due
        for _step in range(1200 // step):
            cluster.sleep(step)
        return cluster.listener(name).started - accident_at

    expected = seconds_until_restart(step=5)
    assert expected > 0
    assert seconds_until_restart(step=1200) == pytest.approx(expected, abs=keeper.PROBE_INTERVAL)


def test_an_idle_orchestrator_reports_its_job_on_time(operator):
    item = operator.start_training(operator.workers[0], 600)
    operator.cluster.sleep(5 * HOUR)
    assert item.is_fetched
