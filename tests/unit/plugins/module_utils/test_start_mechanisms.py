# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The readers of start mechanisms, on text alone."""

from __future__ import annotations

import doctest
import shlex
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import shell_parser
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.command_actions import (
    StartCommand,
    find_actions,
    parse_start_command,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.cron import parse_crontab
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.environment_files import (
    as_environment,
    parse_dotenv,
    parse_environment_file,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.invocation import (
    normalize_address,
    parse_options,
    updates_source,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.shell_parser import parse_script
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.systemd import parse_unit
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.venv_activation import candidate_interpreters
from hypothesis import given, settings
from hypothesis import strategies as st


def test_environment_file_is_read_as_systemd_does() -> None:
    text = (
        '# comment\n; comment\nA=plain value  \nB="quoted \\"value\\" # kept"\nC=\'single $literal\'\nD=one \\\n  two\n'
        'E=\nnot an assignment\n1BAD=x\nF="two\nlines"\nG=a#b\nexport H=1\n  I = 2\n'
    )
    values = as_environment(parse_environment_file(text))
    assert values == {
        "A": "plain value",
        "B": 'quoted "value" # kept',
        "C": "single $literal",
        "D": "one   two",
        "E": "",
        "F": "two\nlines",
        "G": "a#b",
        "I": "2",
    }
    lines = {item.name: item.line for item in parse_environment_file(text)}
    assert (lines["A"], lines["D"], lines["E"], lines["F"], lines["G"]) == (3, 6, 8, 11, 13)


def test_dotenv_knows_export_and_trailing_comments() -> None:
    items = parse_dotenv("export A=1 # why\nB=x#y\nexport C='q # q'\n")
    assert [(item.line, item.name, item.value, item.exported) for item in items] == [
        (1, "A", "1", True),
        (2, "B", "x#y", False),
        (3, "C", "q # q", True),
    ]


def test_an_apostrophe_in_a_dotenv_file_hides_no_other_line():
    items = parse_dotenv("A=Kim's\nexport\tB='x'\nC=a'b c'd\n")
    assert as_environment(items) == {"A": "Kim's", "B": "x", "C": "ab cd"}


def test_only_line_feeds_and_carriage_returns_end_a_line_of_a_unit():
    found = parse_unit("[Service]\r\nEnvironment=A=1\u2028B\x0cC\x85D\r\nUser=x\r\n", "unit")
    assert [(item.line, item.value) for item in found] == [(2, "A=1\u2028B\x0cC\x85D"), (3, "x")]


def test_a_byte_order_mark_hides_no_section_of_a_unit():
    (directive,) = parse_unit("\ufeff[Service]\nExecStart=/x\n", "unit")
    assert (directive.section, directive.key, directive.line) == ("Service", "ExecStart", 2)


@settings(derandomize=True, max_examples=150, deadline=None)
@given(st.text(max_size=200))
def test_no_text_is_too_odd_for_the_readers(text: str) -> None:
    for item in parse_environment_file(text) + parse_dotenv(text):
        assert item.line >= 1 and item.name
    assert all(command.words is not None for command in parse_script(text))
    assert all(job["command"] is not None for job in parse_crontab(text, True) + parse_crontab(text, False))
    assert all(item.line >= 1 for item in parse_unit(text, "x"))


@settings(derandomize=True, max_examples=150, deadline=None)
@given(
    st.dictionaries(
        st.from_regex(r"[A-Z_][A-Z0-9_]{0,8}", fullmatch=True),
        st.text(alphabet=st.characters(codec="utf-8", exclude_characters="\0\r"), max_size=30),
    )
)
def test_what_a_shell_quotes_comes_back(environment: dict[str, str]) -> None:
    text = "".join(f"export {name}={shlex.quote(value)}\n" for name, value in environment.items())
    assert as_environment(parse_dotenv(text)) == environment
    (*_exports, last) = parse_script(f"{text}true\n")
    assert last.environment == environment


def test_a_continued_line_of_a_unit_is_one_directive() -> None:
    (found,) = parse_unit("[Service]\nExecStart=/usr/bin/python3 a.py \\\n# in between\n  --flag\n", "unit")
    assert (found.line, found.value) == (2, "/usr/bin/python3 a.py --flag")


def test_huge_files_take_no_time() -> None:
    started = time.process_time()
    for text in (
        "[Service]\nExecStart=" + "a" * 200000,
        "[Service]\n" + "E=x \\\n" * 20000,
        "'" * 100001,
        "$(" * 50000,
        "A=" + "x" * 100000,
    ):
        parse_unit(text, "u")
        find_actions(text)
        parse_dotenv(text)
    assert time.process_time() - started < 10.0


def test_crontab_with_and_without_user() -> None:
    text = (
        'MAILTO=""\n#* * * * * root disabled\n*/5 * * * * root /a.sh \\% x % stdin\n@reboot root /b.sh\n'
        "* * * * * root\nbad\n"
    )
    jobs = parse_crontab(text, True)
    assert [(job["line"], job["schedule"], job["user"], job["command"]) for job in jobs] == [
        (3, "*/5 * * * *", "root", "/a.sh % x"),
        (4, "@reboot", "root", "/b.sh"),
    ]
    assert jobs[0]["environment"] == {"MAILTO": ""}
    assert parse_crontab("* * * * * /a.sh --x\n", False)[0]["command"] == "/a.sh --x"


def test_a_script_finds_its_python_by_the_path_that_it_sets() -> None:
    """Many rented containers start that way. Their own Python lacks the packages."""
    *_before, command = parse_script('if true; then export PATH="/opt/ai/venv/bin:$PATH"; fi\npython3 run.py')
    assert command.environment["PATH"].startswith("/opt/ai/venv/bin:/usr/")


def test_script_keeps_track_of_folder_variables_and_output() -> None:
    *_before, command = parse_script(
        "HOME_DIR=/opt/x\nset -a\nAUTO=1\nset +a\nLATER=2\nexport LATER THIRD=3\ncd $HOME_DIR/ai\n"
        "source venv/bin/activate\n"
        "A='$NOT' python run.py \"${PEERS:-a,b}\" '${PEERS}' $(hostname) >> logs/out.log 2>&1 &\n"
    )
    assert command.words == ["A=$NOT", "python", "run.py", "a,b", "${PEERS}", "$(hostname)"]
    # The virtual environment that it activates comes first.
    assert command.environment.pop("PATH").startswith("/opt/x/ai/venv/bin:/usr/")
    assert command.environment == {"AUTO": "1", "LATER": "2", "THIRD": "3"}
    assert (command.directory, command.output, command.line) == ("/opt/x/ai", "logs/out.log", 9)


def test_a_fallback_does_not_replace_a_known_value() -> None:
    text = (
        "PY=/v/python\nif [ ! -x $PY ]; then\n  PY=python3\n  MORE=1\nfi\nLAST=1\nLAST=2\nrun $PY $MORE $LAST $NEVER\n"
    )
    assert list(parse_script(text))[-1].words == ["run", "/v/python", "1", "2", "$NEVER"]


def started(line: str) -> StartCommand | None:
    return next((action.start for action, _command in find_actions(line) if action.start), None)


@pytest.mark.parametrize(
    "line, interpreter, arguments, user",
    [
        ("python3 scripts/p2p_orchestrator.py --port 1", "python3", ["--port", "1"], None),
        ("nohup /v/bin/python3.11 -u /x/scripts/p2p_orchestrator.py", "/v/bin/python3.11", [], None),
        ("env A=1 python -m scripts.p2p_orchestrator --peers a", "python", ["--peers", "a"], None),
        ("timeout 60 sudo -u ubuntu python scripts/p2p_orchestrator.py x", "python", ["x"], "ubuntu"),
        ("bash -lc 'cd /x && exec python scripts/p2p_orchestrator.py y'", "python", ["y"], None),
        ('screen -dmS p2p bash -c "python scripts/p2p_orchestrator.py z"', "python", ["z"], None),
        ("su - ubuntu -c 'python scripts/p2p_orchestrator.py w'", "python", ["w"], "ubuntu"),
        ("./scripts/p2p_orchestrator.py v", None, ["v"], None),
    ],
)
def test_starts_are_found_through_what_wraps_them(
    line: str, interpreter: str | None, arguments: list[str], user: str | None
) -> None:
    found = started(line)
    assert found is not None
    assert (found.interpreter, found.arguments, found.user) == (interpreter, arguments, user)


def test_the_command_line_of_a_process_tells_its_start() -> None:
    assert parse_start_command(["python3", "-u", "/x/p2p_orchestrator.py", "a b"]) == StartCommand(
        "python3", "/x/p2p_orchestrator.py", ["a b"]
    )
    assert parse_start_command(["python3", "x.py", "p2p_orchestrator.py"]) is None


def test_a_script_gets_its_arguments() -> None:
    (command,) = parse_script('run --one "$1" $2 -- "$@" ${3:-none}\n', {}, None, ["a b", "c"])
    assert command.words == ["run", "--one", "a b", "c", "--", "a b", "c", "none"]


# Pieces of scripts in any order: what a parser meets in a file that somebody edited by hand.
PIECES = (
    "if ",
    "then ",
    "else ",
    "elif ",
    "fi ",
    "[ -x /a ] ",
    "[ ! -f ~/b ] ",
    "&&",
    "||",
    ";",
    "\n",
    "\\\n",
    "'",
    '"',
    "$(",
    "`",
    ")",
    "(",
    "${",
    "}",
    "$@",
    "$1",
    "${A:-b}",
    "A=1 ",
    "export ",
    "cd ",
    "source ",
    "<<EOF\n",
    "EOF\n",
    ">",
    "2>&1 ",
    "&",
    "--peers a,b ",
    "python scripts/p2p_orchestrator.py ",
    "bash -c ",
    "#",
    "~/x ",
    "set -a ",
    "set ",
    "in ",
    "do ",
    "done ",
    "\\",
    "\0",
)


@settings(derandomize=True, max_examples=300, deadline=None)
@given(st.lists(st.sampled_from(PIECES), max_size=40))
def test_no_script_is_too_odd_to_be_read(pieces: list[str]) -> None:
    text = "".join(pieces)
    for action, command in find_actions(text, "x", {"HOME": "/h", "A": "0"}, "/d", arguments=["x", "y z"]):
        assert action.start is None or "p2p_orchestrator.py" in text
        assert 1 <= command.line <= text.count("\n") + 1
    assert all(
        "/bin/python" in path or path.endswith(("/python", "/python3")) for path in candidate_interpreters(text, "/p")
    )


def test_a_variable_set_twice_on_the_way_is_no_fault() -> None:
    found = started("env A=1 bash -c 'A=2 python scripts/p2p_orchestrator.py'")
    assert found is not None and found.environment["A"] == "2"


def test_options_take_the_last_of_a_name_in_both_spellings() -> None:
    found = parse_options(
        ["--peers", "a:1", "--peers=b:2,c", "--port", "x", "--relay-peers=b:2", "--kill-duplicates", "--node-id=n"]
    )
    assert found["peers"] == ["b:2", "c"] and found["port"] is None and found["node_id"] == "n"


@pytest.mark.parametrize(
    "text, address",
    [
        ("203.0.113.4", "203.0.113.4:8770"),
        ("203.0.113.4:9000", "203.0.113.4:9000"),
        ("http://h:8770/", "h:8770"),
        ("https://h", "h:443"),
        ("[2001:db8::1]:1", "[2001:db8::1]:1"),
        ("2001:db8::1", "[2001:db8::1]:8770"),
        (" h ", "h:8770"),
    ],
)
def test_addresses_become_comparable(text: str, address: str) -> None:
    assert normalize_address(text) == address


@pytest.mark.parametrize(
    "command, updates",
    [
        ("cd /x && git pull", True),
        ("git -C /x reset --hard origin/main", True),
        ("git fetch && git checkout -f main", True),
        ("git status", False),
        ("echo pull", False),
        ("git log; foo pull", False),
    ],
)
def test_commands_that_move_the_source_on(command: str, updates: bool) -> None:
    assert updates_source(command) is updates


@pytest.mark.parametrize(
    "text, interpreter",
    [
        (None, None),
        (":", None),
        ("", None),
        ("source ~/ringrift/ai-service/venv/bin/activate", "~/ringrift/ai-service/venv/bin/python"),
        (". venv/bin/activate", "/as/venv/bin/python"),
        ("cd ~/ringrift/ai-service && source .venv/bin/activate", "~/ringrift/ai-service/.venv/bin/python"),
        ("cd ~/ringrift", None),
        ("source /opt/conda/bin/activate p2p", "/opt/conda/envs/p2p/bin/python"),
        ("source ~/miniconda3/etc/profile.d/conda.sh && conda activate p2p", "~/miniconda3/envs/p2p/bin/python"),
        ("conda activate base", "~/miniconda3/bin/python"),
        ("export PYTHONPATH=/as; source /as/venv/bin/activate", "/as/venv/bin/python"),
    ],
)
def test_interpreter_behind_venv_activate(text: str | None, interpreter: str | None) -> None:
    assert (candidate_interpreters(text, "/as") or [None])[0] == interpreter


def test_the_examples_of_the_script_reader_hold():
    assert doctest.testmod(shell_parser) == (0, 4)
