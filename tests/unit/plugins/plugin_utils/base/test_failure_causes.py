# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cause of a failure and its remedy are found in the output of ssh, sudo or Python.

The messages were recorded with OpenSSH 9.2 and sudo 1.9.13, through ansible-core 2.21.
"""

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _changes, _failure_causes, _module_output

BANNER = "@" * 30
CHANGED = f"""{BANNER}
@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @
{BANNER}
Offending ED25519 key in /root/.ssh/known_hosts:1
  remove with:
  ssh-keygen -f "/root/.ssh/known_hosts" -R "[192.0.2.2]:2201"
Host key for [192.0.2.2]:2201 has changed and you have requested strict checking.
Host key verification failed."""
# ssh appends this if the connection fails at a jump host.
NO_JUMP = "\nkex_exchange_identification: Connection closed by remote host\nConnection closed by UNKNOWN port 65535"
NOLOGIN = (
    "System is booting up. Unprivileged users are not permitted to log in yet. Please come back later. For technical "
    "details, see pam_nologin(8).\n\nConnection closed by 192.0.2.1 port 22"
)
CHECK = "# Tailscale SSH requires an additional check.\r\n# To authenticate, visit: https://login.tailscale.com/a/l1b2"


@pytest.mark.parametrize(
    "output, line, way_out",
    [
        (CHANGED, "[192.0.2.2]:2201", "ssh-keygen -R"),
        ("Host key verification failed.", "Host key", "ssh-keyscan"),
        (NOLOGIN, "booting up", "in a minute"),
        (CHECK, "https://login.tailscale.com/a/l1b2", "Open the page"),
        ("ssh: Could not resolve hostname h: Temporary failure in name resolution", "Temporary", "name server"),
        ("ssh: Could not resolve hostname h: Name or service not known", "not known", "ssh_host"),
        ("ssh: connect to host 203.0.113.1 port 22: Network is unreachable", "unreachable", "VPN"),
        ("Connection timed out during banner exchange\nConnection to h port 22 timed out", "banner", "overloaded"),
        (
            "kex_exchange_identification: read: Connection reset by peer\nConnection reset by h port 22",
            "reset",
            "again",
        ),
        ("ssh: Could not resolve hostname h: nodename nor servname provided, or not known", "nodename", "VPN"),
        ("ssh: connect to host 192.0.2.1 port 22: Operation timed out", "timed out", "machine is running"),
        ("ssh: connect to host 192.0.2.1 port 22: Can't assign requested address", "assign", "VPN"),
        ("ssh: connect to host 192.0.2.1 port 22: Host is down", "is down", "Local Network"),
        ('unix_listener: path "/a/b.XyZ" too long for Unix domain socket', "too long", "CONTROL_PATH_DIR"),
        ("ControlPath too long ('/a/b' >= 104 bytes)", "too long", "CONTROL_PATH_DIR"),
        ("Sign in:\n  https://sso.example/d?c=1\nConnection closed by h port 22", "https://sso.example/d?c=1", "Open"),
        ("Top up at https://pay.example/x\nroot@h: Permission denied (publickey).", "https://pay.example/x", "ssh_key"),
        ("** See https://openssh.com/pq.html\nConnection closed by h port 22", "closed", "in a minute"),
        ("exec request failed on channel 0", "channel", "ps aux"),
        ("Your account has expired; please contact your system administrator.\nConnection closed", "expired", "chage"),
        (
            "You are required to change your password immediately (administrator enforced).\nWARNING: Your password "
            "has expired.\nPassword change required but no TTY available.",
            "expired",
            "chage",
        ),
        ("Task failed: Incorrect sudo password", "Incorrect", "type the password"),
        ("sudo: interactive authentication is required", "interactive", "--ask-become-pass"),
        ("Task failed: Timeout (17s) waiting for privilege escalation prompt:", "Timeout", "sudo true"),
        ("Task failed: Timeout (17s) waiting for privilege escalation prompt:", "Timeout", "host name to /etc/hosts"),
        ("Task failed: Timeout (17s) waiting for privilege escalation prompt:", "Timeout", "silent DNS server"),
        (
            "sudo: /etc/sudoers is world writable\nsudo: no valid sudoers sources found, quitting\n"
            "sudo: error initializing audit plugin sudoers_audit",
            "world writable",
            "Correct",
        ),
        ("sudo: /usr/bin/sudo must be owned by uid 0 and have the setuid bit set", "setuid", "Correct"),
        ("sudo: account validation failure, is your account locked?\nsudo: a password is required", "locked", "chage"),
        ("sudo: sorry, you must have a tty to run sudo", "tty", "ANSIBLE_PIPELINING=False"),
        ("Traceback:\nFileNotFoundError: No usable temporary directory found in ['/tmp']\n", "No usable", "df -i"),
        ("mkdir: cannot create directory: No space left on device\nlast words", "No space", "df -h"),
        ("root@h: Permission denied (publickey).", "denied", "ssh_key"),
        ("/bin/sh: 1: /usr/bin/python3: not found", "python3", "ansible_python_interpreter"),
        ("SyntaxError: future feature annotations is not defined", "future", "3.10"),
        ("mux_client_request_session: read from master failed: Broken pipe", "master", "console"),
        ("Data could not be sent to remote host: [Errno 32] Broken pipe", "pipe", "3.10"),
        ("/usr/bin/env: 'python3': No such file or directory", "python3", "ansible_python_interpreter"),
        ('Load key "/k": bad permissions\nroot@h: Permission denied (publickey).', "bad permissions", "chmod 600"),
        ("no such identity: /k\nroot@h: Permission denied (publickey).", "no such identity", "ssh_key"),
        ("/c: line 3: Bad configuration option: x\n/c: terminating, 1 bad configuration options", "line 3", "line"),
        (
            "sudo: unable to resolve host a: Name or service not known\nsudo: a password is required",
            "password",
            "--ask",
        ),
        ("/bin/sh: 1: sudo: not found", "sudo", "root"),
        ("mkdir: cannot create directory: Read-only file system", "Read-only", "dmesg"),
        ("This account is currently not available.", "account", "ssh_user"),
        ("No ED25519 host key is known for h\nHost key verification failed.", "is known", "ssh-keyscan"),
        ("bash: fork: Cannot allocate memory", "memory", "free -m"),
        ("Welcome!\nsudo: a password is required\n", "password", "--ask-become-pass"),
    ],
)
def test_the_cause_is_found_anywhere_in_the_output(output, line, way_out):
    assert line in _failure_causes.error_line(output) and way_out in _failure_causes.find_cause(output).remedy
    assert line in _changes.failure_reason({"msg": "Failed to connect to the host via ssh:", "module_stderr": output})
    failed = {"unreachable": True, "msg": f"Failed to connect to the host via ssh: {output}"}
    failure = _changes.connection_failure(failed)
    assert line in failure.message and way_out in failure.cause.remedy


@pytest.mark.parametrize(("error", "remedy"), [("SyntaxError: invalid syntax", "3.10"), ("", "getent passwd")])
def test_the_cause_of_a_module_that_could_not_run_does_not_depend_on_our_message(error, remedy):
    crashed = {"failed": True, "module_stdout": "", "module_stderr": error, "rc": 1}
    for result in (crashed, {**_module_output.filter_result(crashed, ()), "msg": "other words"}):
        assert remedy in _changes.connection_failure(result).cause.remedy


@pytest.mark.parametrize(
    "output, meaning",
    [
        ("Host key verification failed.", "jump host's host key is not known"),
        (CHANGED, "at the node's jump host's address"),
        ("u@192.0.2.2: Permission denied (publickey).", "jump host rejects the user or the key"),
        ("ssh: connect to host 192.0.2.2 port 22: Connection refused", "listens on the node's jump host's port"),
        ("channel 0: open failed: connect failed: Connection refused\nstdio forwarding failed", "can't connect to it"),
    ],
)
def test_a_failure_at_a_jump_host_is_attributed_to_it(output, meaning):
    failed = {"unreachable": True, "msg": f"Failed to connect to the host via ssh: {output}{NO_JUMP}"}
    assert meaning in _changes.failure_reason(failed)
    assert "ssh_proxy" in _changes.connection_failure(failed).cause.remedy
    # The node's own fault, behind a jump host that works.
    behind = "u@192.0.2.9: Permission denied (publickey).\nConnection closed by UNKNOWN port 65535"
    assert "the node rejects" in _changes.failure_reason({"unreachable": True, "msg": behind})


def test_an_error_of_another_connection_is_not_attributed_to_the_node():
    """An update also connects to the repository over SSH."""
    said = "/srv/x: git fetch: git@192.0.2.7: Permission denied (publickey). / fatal: Could not read from remote."
    assert _changes.failure_reason({"failed": True, "msg": said}) == said


@pytest.mark.parametrize(
    "answer, said",
    [
        ({"module_stdout": "", "module_stderr": "", "rc": 1}, "the login shell exited with status 1"),
        ({"module_stdout": "", "module_stderr": "what else", "rc": 1}, "what else"),
        ({"module_stdout": "Welcome {", "module_stderr": "", "rc": 0}, "prints text at login"),
    ],
)
def test_login_output_is_only_blamed_if_the_node_prints_text(answer, said):
    failed = {"failed": True, "msg": "Module result deserialization failed: No start of json char found", **answer}
    assert said in _changes.failure_reason(failed)
    assert said in _changes.failure_reason(_module_output.filter_result(failed, ()))


@pytest.mark.parametrize(
    ("host", "command"),
    [
        ("192.0.2.11", "ssh-keygen -f /root/.ssh/known_hosts -R 192.0.2.11"),
        ("[192.0.2.11]:2222", "ssh-keygen -f /root/.ssh/known_hosts -R '[192.0.2.11]:2222'"),
    ],
)
def test_one_command_removes_the_old_host_key_of_a_replaced_machine(host, command):
    said = f"""{BANNER}
Offending ED25519 key in /root/.ssh/known_hosts:7
Host key for {host} has changed and you have requested strict checking.
Host key verification failed."""
    assert (
        _changes.connection_failure(
            {"unreachable": True, "msg": f"Failed to connect to the host via ssh: {said}"}
        ).command
        == command
    )
    assert _changes.connection_failure({"unreachable": True, "msg": "Host key verification failed."}).command is None


def test_decorative_lines_are_not_taken_for_the_error():
    assert _failure_causes.error_line(f"what went wrong\n{BANNER}\n\n") == "what went wrong"
    assert _failure_causes.find_cause("anything else") is None


@pytest.mark.parametrize(
    "error",
    [
        "mux_client_request_session: read from master failed: Broken pipe",
        "Timeout, server 192.0.2.1 not responding.",
        "ssh_dispatch_run_fatal: Connection to 192.0.2.1 port 22: Broken pipe",
    ],
)
def test_a_dropped_connection_is_tried_again_and_not_blamed_on_python(error):
    cause = _failure_causes.find_cause(f"Failed to connect to the host via ssh: {error}")
    assert cause.transient and "Python" not in cause.remedy


@pytest.mark.parametrize(
    ("reason", "meaning"),
    [
        ('tailscale: tailnet policy does not permit you to SSH as user "root"', "Tailscale SSH refuses"),
        ('tailscale: failed to look up local user "ubuntu"', "Tailscale SSH refuses"),
        ("/bin/sh: 1: exec: cloudflared: not found", "proxy command"),
        ("zsh:1: command not found: cloudflared", "proxy command"),
        ("bash: line 1: /opt/bin/tunnel: No such file or directory", "proxy command"),
        ("An error occurred (ExpiredToken) when calling StartSession", "closed before the login"),
    ],
)
@pytest.mark.parametrize("ending", [NO_JUMP, "\r\nConnection closed by UNKNOWN port 65535"])
def test_the_reason_before_the_last_line_of_ssh_is_kept(reason, meaning, ending):
    failed = {"unreachable": True, "msg": f"Failed to connect to the host via ssh: {reason}{ending}"}
    failure = _changes.connection_failure(failed)
    assert reason in failure.message
    assert meaning in failure.cause.meaning
