# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""After the edit, an on-start script does the same as before, except that it starts the managed orchestrator."""

from __future__ import annotations

import os
import pathlib
import re
import subprocess

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import on_start_edit
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.command_actions import ActionKind, find_actions
from ansible_collections.ringrift.p2p.tests.unit.starts import on_start_script
from hypothesis import given, settings
from hypothesis import strategies as st

OFF = "ringrift.p2p disabled:"
OURS = "ringrift_p2p_start"
BARE = "python3 scripts/p2p_orchestrator.py"
HOOK = "if [ -x /etc/ringrift/on-start ]; then\n    /etc/ringrift/on-start || true\nfi\n"
START_COMMAND = "nohup python3 scripts/p2p_orchestrator.py --port 8770 > p2p.log 2>&1"
STUBS = {
    # Once the hook has run, pgrep finds the managed orchestrator.
    "pgrep": 'case "$*" in *p2p_orchestrator*) [ -e "$HOME/ours" ] || [ -e "$HOME/theirs" ] ;; *) exit 1 ;; esac',
    "pkill": 'echo "killed" >> "$JOURNAL"; rm -f "$HOME/ours"',
    "python3": 'case "$1" in *p2p_orchestrator.py) echo "bare start" >> "$JOURNAL"; touch "$HOME/theirs" ;; esac',
    "tailscaled": 'echo "tailscaled $1" >> "$JOURNAL"',
    "tailscale": 'echo "tailscale up" >> "$JOURNAL"',
    "git": 'echo "git $1" >> "$JOURNAL"',
    "ps": "echo a process",
    "tail": 'echo "waits" >> "$JOURNAL"',
    "/etc/ringrift/on-start": """
        echo vast-30274242 > /etc/ringrift/node-id
        [ -e "$HOME/ours" ] || echo "ours" >> "$JOURNAL"; touch "$HOME/ours"
    """,
}
ISOLATED = """
cp -a /etc "$1/etc" 2>/dev/null; mkdir -p "$1/etc/ringrift"; mount --bind "$1/etc" /etc
echo vast-30274242 > /etc/ringrift/node-id
[ ! -e "$1/on-start" ] || cp -p "$1/on-start" /etc/ringrift/on-start
shift; "$@"; status=$?
cat /etc/ringrift/node-id > "$HOME/name"
exit $status
"""


def run(text: str, shell: str, folder: pathlib.Path, isolation: list[str]) -> tuple[int, list[str], str]:
    """Start the container with this script, and return the exit status, the journal and the resulting node ID."""
    home, stubs = folder / "home", folder / "bin"
    for place in (home / "ringrift/logs", stubs):
        place.mkdir(parents=True, exist_ok=True)
    for name, body in STUBS.items():
        stub = folder / "on-start" if name.startswith("/") else stubs / name
        stub.write_text(f"#!/bin/sh\n{body}\n")
        stub.chmod(0o755)
    script = folder / "onstart.sh"
    script.write_text(text)
    script.chmod(0o755)
    environment = {"PATH": f"{stubs}:{os.environ['PATH']}", "HOME": str(home), "JOURNAL": str(folder / "journal")}
    argv = [*isolation, "sh", "-c", ISOLATED, "sh", str(folder), shell, str(script)]
    done = subprocess.run(argv, env=environment, capture_output=True, encoding="utf-8", timeout=900, check=False)
    assert "syntax" not in done.stderr.lower(), done.stderr
    return done.returncode, (folder / "journal").read_text().splitlines(), (home / "name").read_text().strip()


def parses(text: str) -> bool:
    done = subprocess.run(
        on_start_edit.syntax_check_command(text), input=text, capture_output=True, encoding="utf-8", check=False
    )
    return done.returncode == 0


@pytest.mark.parametrize("shell", ["bash", "sh"])
def test_after_a_container_restart_the_managed_orchestrator_and_all_other_commands_run(
    shell: str, tmp_path: pathlib.Path, isolation: list[str]
) -> None:
    script = on_start_script.script(shell)
    (tmp_path / "before").mkdir()
    status, before, name = run(script, shell, tmp_path / "before", isolation)
    # Before the edit, the script kills what runs, starts its own orchestrator and renames the node.
    assert (status, name) == (0, "C.30274242") and {"killed", "bare start"} <= set(before)
    edited = on_start_edit.edit(script, HOOK)
    assert edited.refusals == [] and parses(edited.text)
    (tmp_path / "after").mkdir()
    status, after, name = run(edited.text, shell, tmp_path / "after", isolation)
    assert (status, name) == (0, "vast-30274242")
    # The script kills the old orchestrator before the managed one starts.
    assert "bare start" not in after and after.index("killed") < after.index("ours")
    assert (tmp_path / "after/home/ours").exists()
    others = {line for line in before if not re.match("bare start|PID|attempt", line)}
    assert others <= set(after) and {"step 30 (word)", "tailscale up", "git reset", "main is through"} <= others
    for place in ("ringrift-p2p.service", "notes", ".bashrc"):
        written = (tmp_path / "before/home" / place).read_text().replace("/before/", "/after/")
        assert written == (tmp_path / "after/home" / place).read_text()


def test_only_the_lines_of_a_start_change() -> None:
    script = on_start_script.script("bash").splitlines()
    lines = on_start_edit.edit("\n".join(script), HOOK).text.splitlines()
    first, last = lines.index(on_start_edit.BLOCK_BEGIN), lines.index(on_start_edit.BLOCK_END)
    assert first == 1
    changed = [(old, new) for old, new in zip(script, lines[:first] + lines[last + 1 :]) if old != new]
    assert len(lines) == len(script) + last + 1 - first and len(changed) == 5
    assert changed[0][1] == f"        {OURS}; : & # {OFF} {changed[0][0].strip()}"
    assert all(new.strip() == f"# {OFF} {old.strip()}" for old, new in changed[1:])


def test_the_managed_orchestrator_starts_even_if_the_script_fails_first(
    tmp_path: pathlib.Path, isolation: list[str]
) -> None:
    text = f"set -e\necho first >> $JOURNAL\nfalse\n{START_COMMAND} &\n"
    status, journal, _name = run(on_start_edit.edit(text, HOOK).text, "sh", tmp_path, isolation)
    assert (status, journal) == (1, ["first", "ours"])


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (f"{START_COMMAND} &\n", f"{OURS}; : & # {OFF} {START_COMMAND} &\n"),
        (f"if true; then {BARE} & fi\n", f"if true; then {OURS} '{OFF} {BARE}'; : & fi\n"),
        # It stays a background process, so the next commands stay in their folder.
        (f"cd /x && {BARE} &\n", f"cd /x && {OURS} & # {OFF} {BARE} &\n"),
        (f"cd /x && nohup {BARE} \\\n  -a &\n", f"cd /x && {OURS} & # {OFF} nohup {BARE} \\\n  # {OFF} -a &\n"),
        (f"bash -c 'cd /x; {BARE} &'\n", f"{OURS} # {OFF} bash -c 'cd /x; {BARE} &'\n"),
        (f"screen -dmS p2p {BARE}\nx\n", f"{OURS} # {OFF} screen -dmS p2p {BARE}\nx\n"),
        (f'A=(nohup {BARE})\n"${{A[@]}}" &\n', f'A=(nohup {BARE})\n{OURS}; : & # {OFF} "${{A[@]}}" &\n'),
        ("bash ~/start_p2p_stable.sh\nx\n", f"{OURS} # {OFF} bash ~/start_p2p_stable.sh\nx\n"),
        (f"in_background {BARE}\nx\n", f"{OURS} # {OFF} in_background {BARE}\nx\n"),
        # A start in the foreground makes the script wait.
        (f"({BARE}) || exit 1\n", f"({OURS} wait '{OFF} {BARE}') || exit 1\n"),
        (f"case x in\n x) {BARE} ;;\nesac\n", f"case x in\n x) {OURS} wait '{OFF} {BARE}' ;;\nesac\n"),
        (f"exec {BARE}\n", f"{OURS} wait # {OFF} exec {BARE}\n"),
        (f"while :; do\n {BARE}\ndone\n", f"while :; do\n {OURS} wait # {OFF} {BARE}\ndone\n"),
        (f"pkill -f p2p_orchestrator\n{BARE}", f"pkill -f p2p_orchestrator\n{OURS} wait # {OFF} {BARE}"),
        # Without a start command, the managed one runs first, and nothing may kill it later.
        ("kill -9 $(lsof -ti:8770)\n", f": # {OFF} kill -9 $(lsof -ti:8770)\n"),
        ("export A=1 RINGRIFT_IS_COORDINATOR=true\n", "export A=1 RINGRIFT_IS_COORDINATOR=false\n"),
    ],
)
def test_the_managed_start_replaces_the_original_one(text: str, expected: str) -> None:
    edited = on_start_edit.edit(text, HOOK, ["RINGRIFT_IS_COORDINATOR"])
    assert edited.refusals == [] and edited.text.partition(on_start_edit.BLOCK_END + "\n")[2] == expected
    assert parses("#!/bin/bash\n" + edited.text)
    assert on_start_edit.edit(edited.text, HOOK, ["RINGRIFT_IS_COORDINATOR"]).text == edited.text


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (f"{BARE} &\necho $!\n", f": & # {OFF} {BARE} &\necho $!\n"),
        (f"exec {BARE}\n", f"sh -c 'tail -f /dev/null' # {OFF} exec {BARE}\n"),
    ],
)
def test_without_a_block_a_start_is_only_removed(text: str, expected: str) -> None:
    assert on_start_edit.edit(text) == (expected, [])


@pytest.mark.parametrize(
    "text",
    [
        "if pgrep -f p2p_orchestrator > /dev/null; then echo up; fi\n",
        "ps aux | grep p2p_orchestrator | grep -v grep\n",
        'echo "nohup python3 scripts/p2p_orchestrator.py &" >> notes\n',
        "cat > unit <<EOF\nExecStart=python3 scripts/p2p_orchestrator.py\npkill -f p2p_orchestrator\nEOF\n",
        "cat <<-'E'\n\tpython3 scripts/p2p_orchestrator.py &\n\tE\n",
        "M=$(cat <<E\ndon't: python3 scripts/p2p_orchestrator.py\nE\n)\n",
        "log_info 'starting python3 scripts/p2p_orchestrator.py'\n",
        "pkill -f nginx\npkill -0 -f p2p_orchestrator\n",
        "case $1 in p2p_orchestrator.py) echo x ;; esac\n",
        "cat /etc/ringrift/node-id\nchmod 644 /etc/ringrift/node-id\n",
        "ssh other 'python3 scripts/p2p_orchestrator.py'\n",
        "# python3 scripts/p2p_orchestrator.py &\n",
    ],
)
def test_commands_that_start_nothing_are_unchanged(text: str) -> None:
    assert on_start_edit.edit(text, switched_off=["RINGRIFT_IS_COORDINATOR"]) == (text, [])


@pytest.mark.parametrize(
    ("text", "line", "reason"),
    [
        (f"a\nuntil {BARE}; do sleep 9; done\n", 2, "exit status"),
        ("P=`python3 scripts/p2p_orchestrator.py & echo $!`\n", 1, "another command"),
        ("bash -c 'mount_data; python3 scripts/p2p_orchestrator.py'\n", 1, "mount_data"),
        ("python3 scripts/p2p_orchestrator.py <<E\nx\nE\n", 1, "here-document"),
    ],
)
def test_a_start_that_cannot_be_replaced_is_reported_and_nothing_changes(text: str, line: int, reason: str) -> None:
    edited = on_start_edit.edit(text + "pkill -f p2p_orchestrator\n", HOOK)
    assert edited.text == text + "pkill -f p2p_orchestrator\n"
    (refusal,) = edited.refusals
    assert refusal.startswith(f"line {line}: ") and reason in refusal.partition("; ")[0]
    assert "by hand: " in refusal and "p2p_orchestrator.py" in refusal


def test_a_refusal_shows_the_line_without_its_token() -> None:
    (refusal,) = on_start_edit.edit(f"if {BARE} --auth-token correct-horse-battery; then :; fi\n").refusals
    assert "--auth-token" in refusal and "correct-horse" not in refusal


def test_called_scripts_are_classified_by_their_content() -> None:
    scripts = {
        "/w/all.sh": "mount_data\npython3 scripts/p2p_orchestrator.py &\n",
        "/w/p2p.sh": "python3 scripts/p2p_orchestrator.py\n",
    }

    edited = on_start_edit.edit("/w/p2p.sh &\n", read=scripts.get)
    assert edited.text == ": & # ringrift.p2p disabled: /w/p2p.sh &\n"
    assert "all.sh" in on_start_edit.edit("bash /w/all.sh\n", read=scripts.get).refusals[0].partition("; ")[0]


@pytest.mark.parametrize("ends", [1, -1])
def test_a_script_with_crlf_line_endings_stays_valid(ends: int) -> None:
    text = f"#!/bin/bash\ncd /srv\n{START_COMMAND} &\necho ready\n".replace("\n", "\r\n", ends)
    edited = on_start_edit.edit(text, HOOK).text
    assert subprocess.run(["bash", "-n"], input=edited.encode(), check=False).returncode == 0
    assert on_start_edit.edit(edited, HOOK).text == edited and edited.endswith(text[text.index("echo") :])


def test_the_block_comes_first_and_can_be_removed() -> None:
    first = on_start_edit.edit("#!/bin/sh\necho x\n", "one\n").text
    assert first == f"#!/bin/sh\n{on_start_edit.BLOCK_BEGIN}\none\n{on_start_edit.BLOCK_END}\necho x\n"
    assert on_start_edit.edit(first, "two\n").text == first.replace("one", "two")
    assert on_start_edit.edit(first).text == "#!/bin/sh\necho x\n"
    assert on_start_edit.edit("", "one\n").text == f"{on_start_edit.BLOCK_BEGIN}\none\n{on_start_edit.BLOCK_END}\n"
    assert on_start_edit.edit("#!/bin/sh", "one\n").text.startswith("#!/bin/sh\n# BEGIN")


@pytest.mark.parametrize(
    ("first", "shell"),
    [
        ("#!/bin/bash", "bash"),
        ("#!/usr/bin/env bash", "bash"),
        ("#!/bin/sh -e", "sh"),
        ("echo", "sh"),
        ("#!/x/py", "sh"),
    ],
)
def test_a_script_is_checked_by_its_own_shell(first: str, shell: str) -> None:
    assert on_start_edit.syntax_check_command(first + "\n") == [shell, "-n"]


PIECES = (
    "if true; then ", "else ", "fi\n", "; ", "\n", " && ", " || true\n", "{ ", "; }\n", "( ", " )\n", "done\n",
    "while false; do ", f"{BARE} ", f"nohup {BARE} \\\n  --port 1 ", "&", "& ", "pkill -f p2p_orchestrator ",
    "echo a ", "x=$(", ") ", "case a in a) ", ";; esac\n", "> log ", "2>&1 ", "| cat ", "cat <<E\nbody\nE\n", "'q' ",
    '"d" ', "echo b > /etc/ringrift/node-id ", "# note\n", "f() { ",
)  # fmt: skip


@settings(derandomize=True, max_examples=250, deadline=None)
@given(st.lists(st.sampled_from(PIECES), max_size=14))
def test_a_valid_script_stays_valid_and_starts_nothing_else(pieces: list[str]) -> None:
    text = "#!/bin/bash\n" + "".join(pieces) + "\n"
    edited = on_start_edit.edit(text, HOOK)
    if edited.refusals:
        assert edited.text == text
        return
    assert on_start_edit.edit(edited.text, HOOK).text == edited.text
    assert [action for action, _command in find_actions(edited.text) if action.kind == ActionKind.START] == []
    if parses(text):
        assert parses(edited.text), edited.text
