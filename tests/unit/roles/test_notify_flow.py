# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs send messages, with the real playbooks, simulated nodes and a stand-in for Slack."""

from __future__ import annotations

import copy
import json

import pytest
from ansible_collections.ringrift.p2p.tests.support import chat, healthy
from ansible_collections.ringrift.p2p.tests.support import planned_runs as flow
from ansible_collections.ringrift.p2p.tests.support.ansible_run import run_ansible
from ansible_collections.ringrift.p2p.tools.bench import fake_nodes

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def whole():
    return healthy.cluster(flow.TEXT)


@pytest.fixture
def cluster(tmp_path, whole):
    """With an older generation on two nodes, and the output that people see."""
    (tmp_path / "none.cfg").write_text("[defaults]\nstdout_callback = ringrift.p2p.console\n")
    return flow.Cluster(tmp_path, copy.deepcopy(whole))


@pytest.fixture
def server():
    with chat.running() as found:
        yield found


def everything_in(folder):
    """All that a run has left, except what the operator wrote."""
    files = (path for path in folder.rglob("*") if path.is_file() and path.suffix not in (".py", ".pyc"))
    return "".join(path.read_text() for path in files)


def test_the_first_look_sends_a_message_and_nothing_shows_its_address(cluster, server):
    status, output, _touched, report = cluster("plan", "-e", f"p2p_notify={server.address}", "-vvv")
    assert status == 0, output
    assert [
        text.splitlines()[-2].endswith(" 3 of 3 voters up (can lose 1), leader hetzner-0.") for text in server.texts
    ] == [True]
    assert (report / "plan.json").exists()
    assert "SECRET" not in output and "SECRET" not in everything_in(cluster.folder)

    status, output, _touched, _report = cluster("diagnose", "-e", f"p2p_notify={server.address}")
    assert status == 0 and len(server.texts) == 1
    assert "message  none" in output and output.splitlines()[-1].startswith("p2p: connected=4/4")


@pytest.mark.parametrize(
    "faulty", [{"code": "DISK_LOW.ful"}, {"until": "soon"}, {"reason": "{{ ticket }}"}, {"reason": "{{ ticket"}, None]
)
def test_a_faulty_mute_costs_only_that_mute(cluster, server, faulty):
    mute = {"code": "CLOCK_SKEW", "until": "2099-03-31", "reason": "known"}
    settings = {"p2p_muted_findings": [mute, {**mute, **faulty} if faulty else "DISK_LOW"]}
    status, output, _touched, _report = cluster(
        "diagnose", "-e", f"p2p_notify={server.address}", "-e", json.dumps(settings)
    )
    assert status == 0, output
    assert "p2p_muted_findings[1]" in output
    assert "p2p_muted_findings[0]" not in output
    assert len(server.texts) == 1


def test_a_channel_that_is_gone_is_said_and_is_no_failure(cluster, server):
    server.answer = 404
    status, output, _touched, _report = cluster("diagnose", "-e", f"p2p_notify={server.address}")
    assert status == 0 and "message  not sent; the next check tries again: the service responded with 404" in output
    assert "[WARNING]: p2p_notify failed" in output
    server.answer = 200
    cluster("diagnose", "-e", f"p2p_notify={server.address}")
    assert len(server.texts) == 1


def test_check_mode_sends_nothing(cluster, server):
    status, output, _touched, report = cluster("stabilize", "--check", "-e", f"p2p_notify={server.address}")
    assert status == 0 and server.texts == [] and not (report.parent / "told.json").exists(), output


@pytest.mark.parametrize(
    "words",
    [
        ["-e", "p2p_notify=127.0.0.1/services/SECRET"],
        ["-e", "p2p_notify=URL/T00 SECRET"],
        ["-e", '{"p2p_notify": ["URL/SECRET"]}'],
        ["-e", "p2p_notify URL/SECRET"],
        ["-e", "p2p_notfy=URL/SECRET"],
    ],
)
def test_a_typing_error_in_the_address_is_refused_before_any_node_is_asked(tmp_path, server, words):
    nodes, words = fake_nodes.Nodes(tmp_path, 3), [word.replace("URL", server.address) for word in words]
    done = nodes.run("playbook", "ringrift.p2p.diagnose", *words, "-vvv")
    assert done["status"] != 0 and "p2p_notify" in done["output"] and "SECRET" not in done["output"]
    assert nodes.remote() == []


def test_settings_that_keep_looks_from_beginning_are_told(cluster, server):
    for _number in range(3):
        assert cluster("diagnose", "-e", f"p2p_notify={server.address} p2p_batch=0")[0] != 0
    (text,) = server.texts
    assert text.splitlines()[0].endswith("so the cluster is not monitored. (NO_LOOK)")


def test_a_broken_hosts_file_is_told_although_no_play_begins(tmp_path, server):
    (tmp_path / "p2p.yml").write_text("plugin: ringrift.p2p.distributed_hosts\n")
    (tmp_path / "distributed_hosts.yaml").write_text("hosts: [\n")

    def look():
        return run_ansible(
            tmp_path,
            *("playbook", "-i", "p2p.yml", "ringrift.p2p.diagnose", "-e", f"p2p_notify={server.address}", "-vvv"),
            ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED="true",
            ANSIBLE_INVENTORY_ENABLED="ringrift.p2p.distributed_hosts",
        )

    for _number in range(3):
        done = look()
        assert done.returncode != 0 and "line 2" in done.stderr + done.stdout
        assert "SECRET" not in done.stderr + done.stdout
    (text,) = server.texts
    assert text.splitlines()[0].endswith("so the cluster is not monitored. (NO_LOOK)")
    assert "SECRET" not in json.dumps(json.loads((tmp_path / "reports" / "told.json").read_text()))


BROKEN_YAML = "p2p_muted_findings:\n  - code: GPU_UNUSABLE\n    reason: ticket: 4711\n"


@pytest.mark.parametrize(
    ("name", "text", "options"),
    [
        ("group_vars/all.yml", BROKEN_YAML, ["-e", "p2p_notify=true"]),
        ("group_vars/all.yml", f"p2p_notify: true\n{BROKEN_YAML}", []),
        ("group_vars/p2p/main.yml", f"p2p_notify: yes  # alerts\n{BROKEN_YAML}", []),
        ("host_vars/hetzner-0.yml", "$ANSIBLE_VAULT;1.1;AES256\n6162\n", ["-e", "p2p_notify=true"]),
        ("group_vars/all.yml", 'p2p_notify: "{{ 1 == 1 }}"\n', ["-l", "misspelt"]),
        ("group_vars/all.yml", "p2p_batch: '{{ undefined_name }}'\n", ["-e", "p2p_notify=true"]),
        ("group_vars/all.yml", "p2p_batch: 0\np2p_reports_directory: /dev/null/x\n", ["-e", "p2p_notify=true"]),
    ],
    ids=["yaml", "setting in that file", "group folder", "no vault password", "limit", "undefined", "no folder"],
)
def test_a_check_that_cannot_run_sends_one_alert(tmp_path, server, name, text, options):
    (tmp_path / "p2p.yml").write_text("plugin: ringrift.p2p.distributed_hosts\n")
    (tmp_path / "distributed_hosts.yaml").write_text("hosts:\n  hetzner-0:\n    ssh_host: 127.0.0.1\n    ssh_port: 1\n")
    (tmp_path / name).parent.mkdir(parents=True)
    (tmp_path / name).write_text(text)
    done = run_ansible(
        tmp_path,
        *("playbook", "-i", "p2p.yml", "ringrift.p2p.diagnose", *options),
        ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED="true",
        ANSIBLE_INVENTORY_ENABLED="ringrift.p2p.distributed_hosts",
        ANSIBLE_SSH_EXECUTABLE="false",
        RINGRIFT_SLACK_WEBHOOK=server.address,
    )
    assert done.returncode != 0 and "Traceback" not in done.stderr, done.stderr
    assert ["The cluster check could not run" in text for text in server.texts] == [True], done.stderr


def test_a_check_that_runs_sends_no_alert_at_its_exit(tmp_path, server):
    done = fake_nodes.Nodes(tmp_path, 5).run("playbook", "ringrift.p2p.diagnose", "-e", f"p2p_notify={server.address}")
    headlines = [text.splitlines()[0] for text in server.texts]
    assert headlines == ["The cluster is healthy."], done["output"]
    assert done["output"].count("message  ") == 1


def test_another_callback_gets_the_result_from_a_task_and_as_statistics(cluster):
    settings = "[defaults]\nshow_custom_stats = true\ncallback_result_format = yaml\n"
    (cluster.folder / "none.cfg").write_text(settings)
    status, output, _touched, report = cluster("diagnose")
    tasks, _recap, statistics = output.partition("PLAY RECAP")
    assert status == 0 and "p2p: connected=4/4" in tasks and "next     Repair the cluster" in tasks, output
    assert f"report   reports/{report.resolve().name}/report.html" in tasks
    assert "p2p_summary" in statistics and "next_command" in statistics


def test_the_alert_is_sent_although_the_report_cannot_be_written(tmp_path, server):
    options = ("-e", f"p2p_notify={server.address} p2p_reports_directory=/dev/null/reports")
    done = fake_nodes.Nodes(tmp_path, 5, dead=(4,)).run("playbook", "ringrift.p2p.diagnose", *options)
    assert "the report cannot be written" in done["output"]
    alert, about_report = server.texts
    assert "(UNREACHABLE." in alert and "can't store its report in /dev/null/reports" in about_report
