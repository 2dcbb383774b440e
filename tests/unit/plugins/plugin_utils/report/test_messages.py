# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an alert says, and that nothing from a node has any effect in the chat."""

from __future__ import annotations

import re
import subprocess

import markdown_it
import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._command import Command
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _catalogue, _findings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _webhook
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring.chat._terminal import Terminal
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _next_step
from ansible_collections.ringrift.p2p.tests.support import scheduled_checks
from ansible_collections.ringrift.p2p.tests.support.scheduled_checks import NODES, A, B, Checks, down, finding, report
from hypothesis import given, settings
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("utc")
TERMINAL = Terminal("mac-studio", "/Users/op", "/Users/op/p2p", "/Users/op/ansible/bin")
SEVERE = [cause for cause, entry in _catalogue.CAUSES.items() if entry.severity in _catalogue.SEVERE]
DIAGNOSE = "ansible-playbook ringrift.p2p.diagnose"


def alert(*findings, **run):
    return Checks()(*findings, **run)


def code_blocks(text):
    return [token.content.strip() for token in markdown_it.MarkdownIt().parse(text) if token.type == "fence"]


def test_an_alert_leads_with_what_is_new_and_has_its_own_command():
    check = scheduled_checks.greeted(TERMINAL)
    check.play("xx", *down(B))
    failing = finding("NO_WORK.trainings_fail", A, ["3 have failed", "ModuleNotFoundError: No module named 'scripts'"])
    check(*down(B), failing)
    assert check(*down(B), failing, given="-i lab.yml", gpus={A: (1, 0), NODES[9]: (2, 0)}).splitlines() == [
        f"🔴 {A}, since 04:30: The node's trainings keep failing. (NO_WORK.trainings_fail)",
        *("```", "3 have failed", "ModuleNotFoundError: No module named 'scripts'", "```"),
        failing["remedy"],
        "To see more, run on mac-studio:",
        "```",
        f"cd ~/p2p && ~/ansible/bin/ansible {A} -b -m command -a 'journalctl -u ringrift-p2p -n 50' -i lab.yml",
        "```",
        "",
        "Now: 3 of 3 GPUs working, 11 of 12 nodes connected, 5 of 5 voters up (can lose 2), leader hetzner-node-0.",
    ]


def test_a_missing_model_leaves_the_gpus_working_as_on_the_screen():
    check = scheduled_checks.greeted(TERMINAL)
    missing = finding("NO_WORK.model_missing", A, ["the leader lacks its model"])
    texts = [check(missing, gpus={A: (2, 0)}) or "" for _check in range(2)]
    assert "Now: 2 of 2 GPUs working, " in "".join(texts)


def test_the_sentence_and_the_command_are_those_of_the_terminal():
    taken = _findings.make("PORT_TAKEN", A, ["x"], first=_findings.command_on_node(["ps", "-p", "7"], "reads"))
    step, text = _next_step.next_step(report([*down(A), taken])), alert(*down(A), taken)
    assert step.why.partition(": ")[2] in text
    assert code_blocks(text)[-1] == step.command


def test_equal_problems_of_many_nodes_are_one_block():
    text = alert(*down(*NODES[5:]))
    assert text.startswith("🔴 hetzner-node-6, lambda-node-7 and 5 more, since 03:00: The orchestrator is not running.")
    assert text.count("🔴") == 1


def test_a_new_symptom_is_explained_by_its_open_cause():
    check, full = scheduled_checks.greeted(), finding("DISK_LOW.full", A)
    check.play("xx", full)
    check(full, *down(A))
    assert check(full, *down(A)).startswith(
        f"🔴 {A}, since 04:30: The orchestrator is not running. {full['summary']}. (SERVICE_DOWN, from DISK_LOW.full)"
    )


def test_an_idle_gpu_counts_from_the_first_check_that_saw_it_idle():
    check, idle = scheduled_checks.greeted(gpus={A: (1, 0)}), finding("NO_WORK.idle_gpu", A)
    messages = [check(*findings, gpus={A: (1, 1)}) for findings in ([], [], [idle], [idle])]
    assert messages[-1].startswith(f"🔴 {A}, since 03:30")


def test_a_resolution_has_the_duration_of_an_alert_that_is_older_than_the_record():
    check = scheduled_checks.greeted()
    check.play("xx", *down(A))
    check.now += 10 * 86400
    assert check.play("x.", *down(A)) == ".."
    assert check().startswith(f"🟢 {A} is connected again, after 10.1 days.")


@pytest.mark.parametrize("cause", SEVERE)
def test_the_command_of_every_alert_only_reads_or_previews(cause):
    own = _findings.on_nodes(_catalogue.CAUSES[cause].first, [A])
    command = code_blocks(alert(finding(cause, A)))[-1]
    if own.effect == "changes" or "<" in own:
        assert command in (DIAGNOSE, f"{DIAGNOSE} -l {A}")
    else:
        assert command == (f"{own} --check --diff" if own.effect == "has_preview" else own)


def test_a_rollback_is_only_previewed():
    crashing = _findings.make("RESTART_LOOP.after_change", A, first=_catalogue.ROLLBACK.with_variables(p2p_run="1"))
    assert code_blocks(alert(crashing))[-1] == "ansible-playbook ringrift.p2p.rollback -e p2p_run=1 --check --diff"


def test_a_command_that_looks_harmless_is_not_sent_if_its_creator_says_that_it_changes():
    text = alert(_findings.make("DISK_LOW.full", A, first=Command("df -h", "changes")))
    assert "df -h" not in text and code_blocks(text)[-1] == f"{DIAGNOSE} -l {A}"


def test_a_command_for_another_machine_is_not_said_to_run_on_the_controller():
    locked = _findings.make("WORK_STUCK.database_locked", None, ["x"], {"leader": "hetzner-1"})
    text = Checks(TERMINAL)(locked)
    assert "Run the command on hetzner-1" in text and "mac-studio" not in text


@pytest.mark.parametrize(
    "path", ["/log/```", "/log/@channel", "/log/<!here>", "/l --password=hunter2hunter2", "/" * 400]
)
def test_a_command_with_active_text_from_a_node_is_replaced(path):
    text = alert(_findings.make("DISK_LOW.full", A, first=_findings.command_on_node(["du", path], "reads")))
    assert code_blocks(text)[-1] == f"{DIAGNOSE} -l {A}"


def test_the_command_works_in_a_new_shell(tmp_path):
    folder, programs = tmp_path / "my p2p", tmp_path / "it's/bin"
    folder.mkdir()
    programs.mkdir(parents=True)
    (programs / "ansible-playbook").write_text('#!/bin/sh\necho "$PWD|$ANSIBLE_CONFIG|$*"\n')
    (programs / "ansible-playbook").chmod(0o755)
    terminal = Terminal("mac", str(tmp_path), str(folder), str(programs), {"ANSIBLE_CONFIG": "a b.cfg"})
    command = code_blocks(Checks(terminal)(*down(A), given="-i lab.yml", playbook_folder="playbooks"))[-1]
    output = subprocess.check_output(["/bin/sh", "-c", command], env={"HOME": str(tmp_path)}, cwd="/", text=True)
    assert output == f"{folder}|a b.cfg|playbooks/stabilize.yml -l {A} -i lab.yml --check --diff\n"


@pytest.mark.parametrize(
    "line",
    [
        "AWS_SECRET_ACCESS_KEY=s3cr3tvalue",
        "GET https://user:s3cr3tvalue@host/x failed",
        "Authorization: Bearer s3cr3tvalue",
        "post to https://hooks.slack.com/services/T0/B0/s3cr3tvalue failed",
        f"{'x' * 170} --auth-token s3cr3tvalue{'y' * 900}",
    ],
)
def test_secrets_in_evidence_are_masked_in_alerts_and_in_the_daily_message(line):
    check = scheduled_checks.greeted()
    findings = [finding("DISK_LOW.full", A, [line, line]), finding("CLOCK_SKEW", B, [line])]
    text = check(*findings) + check(*findings) + check.until_daily(*findings)
    assert "********" in text and "s3cr3t" not in text


ACTIVE = st.sampled_from(
    ["@everyone", "@here", "<!channel>", "<@U1>", "<#C1>", "http://a.example/x", "www.a.example", "[a](b)", "```", "`"]
    + ["*a*", "_a_", "~a~", "||a||", "\n# a", "\n> a", "\\", " ", "\u202e", "\x1b[2J", "&lt;", "x" * 500]
)


@settings(max_examples=60, deadline=None)
@given(st.lists(ACTIVE, min_size=1, max_size=6).map("".join))
def test_text_from_a_node_makes_no_mention_link_or_markup(text):
    def with_leader(diagnosis):
        diagnosis["state"]["leader"] = text

    unmanaged = _findings.make("LEADER_UNMANAGED.other", text, [text] * 9, {"machine": text, "leader": text})
    check = Checks()
    messages = [check(unmanaged, finding("CLOCK_SKEW", A, [text]), change=with_leader) for _check in range(2)]
    check.now += 23 * 3600
    messages.append(check(finding("CLOCK_SKEW", A, [text]), change=with_leader, verified=True))
    assert "Watch:" in messages[-1]
    for message in messages:
        assert len(message) <= 2000
        assert not re.search(r"[@<>\x1b\u202e]|://|www\.|\]\(", message)
        tokens = markdown_it.MarkdownIt().enable("strikethrough").parse(message)
        kinds = {child.type for token in tokens for child in (token, *(token.children or ()))}
        assert kinds <= {"paragraph_open", "paragraph_close", "inline", "text", "softbreak", "fence", "code_inline"}


def test_many_problems_fit_into_a_message_and_each_arrives_with_its_evidence():
    causes = [cause for cause in SEVERE if cause.startswith(("GPU_UNUSABLE", "TORCH", "OVERLAY"))]
    findings = [finding(cause, A, [f"evidence {number} {'w' * 999}"] * 3) for number, cause in enumerate(causes)]
    check = scheduled_checks.greeted()
    messages = list(filter(None, (check(*findings) for _check in range(len(causes) // 3))))
    assert max(map(len, messages)) <= 2000
    assert "Also new: " in messages[0]
    assert sorted(map(int, set(re.findall(r"evidence (\d+)", "".join(messages))))) == list(range(len(causes)))


def test_a_command_reaches_each_service_unchanged_and_slack_makes_no_links():
    command = "cd ~/p2p && ansible a -m ping"
    slack = _webhook._body("https://hooks.slack.com/services/T/B/x", command)
    assert (slack["text"], slack["parse"]) == (command, "none")
    assert _webhook._body("https://chat.example/hooks/x", command) == {"text": command}
    assert _webhook._body("https://discord.com/api/webhooks/1/x", command)["content"] == command
