# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize why nothing can be run on a node, from the output of ssh, sudo or Python.

All functions are pure.
"""

import re
import shlex
import typing as t

from ...module_utils._observation.bootstrap import MINIMUM_PYTHON_TEXT
from ._command import Command


class FailureCause(t.NamedTuple):
    """A known cause of a failure, with its explanation and its remedy."""

    # Matches the line with the error.
    pattern: t.Pattern[str]
    meaning: str
    remedy: str
    # Whether the error comes from the controller's ssh. The same error in a task's output may be about another
    # connection, such as git's.
    from_ssh: bool = False
    # Whether the failure may clear by itself within seconds.
    transient: bool = False
    # Whether the error shows that the node responded in some way.
    node_responded: bool = True
    # Whether the connection was refused, dropped or not routed. A filter on the way has the same effect.
    may_be_blocked: bool = False
    # Whether the node can't write files, as most of Ansible's modules have to.
    is_disk_fault: bool = False
    # Whether it is what a machine that no longer exists would cause. A refused login comes from one that does.
    may_be_loss: bool = False
    # Whether it is what a controller without a network would cause.
    may_be_offline: bool = False


def _cause(pattern: str, meaning: str, remedy: str) -> FailureCause:
    return FailureCause(re.compile(pattern, re.IGNORECASE | re.MULTILINE), meaning, remedy)


def _ssh_cause(
    pattern: str, meaning: str, remedy: str, transient: bool = False, node_responded: bool = True
) -> FailureCause:
    return _cause(pattern, meaning, remedy)._replace(from_ssh=True, transient=transient, node_responded=node_responded)


_UNKNOWN_KEY = (
    "the node's host key is not known yet, and SSH is configured to reject new keys",
    "Verify the key, then run `ssh-keyscan -p <port> <host> >> ~/.ssh/known_hosts`.",
)
_NO_PATH = (
    "there is no network path to the node",
    "Check this machine's network and VPN, and `ssh_host` in the hosts file. On macOS, a private address also needs "
    "the Local Network permission in System Settings.",
)
# OpenSSH's own warnings link to its website.
_URL = r"https?://(?!(www\.)?openssh\.(com|org))[^\s'\"]+"
_OLD_PYTHON = _cause(
    r"future feature annotations is not defined|minimum of python version|requires python|python 2",
    "the node's Python is too old",
    f"Install Python {MINIMUM_PYTHON_TEXT} or later, and set ansible_python_interpreter to it.",
)
_NO_PYTHON = _cause(
    r"python[\d.]*'?: ((command )?not found|no such file)|no such file or directory: b?'?\S*python|"
    r"interpreter .*not found",
    "there is no Python on the node",
    f"Install Python {MINIMUM_PYTHON_TEXT} or later, or set ansible_python_interpreter to it.",
)
# The node prints nothing in this case, so the pattern never matches. See `cause_of_launch_error`.
_NO_SHELL = _cause(
    r"(?!)",
    "the user cannot run commands on the node",
    "Check the user's shell with `getent passwd <user>`, and look for an `exit` in ~/.bashrc.",
)

KNOWN_CAUSES = (
    _ssh_cause(
        r"too long for unix domain socket|controlpath .*too long|unix_listener: cannot bind",
        "SSH cannot create its control socket on this machine",
        "The socket's path is too long, or its directory is unusable. Run "
        "`export ANSIBLE_SSH_CONTROL_PATH_DIR=/tmp/ansible-$(id -u)`, and remove any ControlPath from `ssh_args`.",
    ),
    _ssh_cause(
        r"open failed: ",
        "its jump host can't connect to it",
        "Check the node's `ssh_host` and `ssh_port` as its `ssh_proxy` sees them, and that the jump host forwards "
        "connections (AllowTcpForwarding).",
    )._replace(may_be_loss=True),
    _ssh_cause(
        r"host key for \S+ has changed|host identification has changed",
        "a different machine responds at the node's address",
        "Check at your provider that the address is still your machine's, because it may now be another tenant's. If "
        "it is yours, remove its old host key with `ssh-keygen -R <host>`, then run again.",
    ),
    _ssh_cause(r"no \S+ host key is known", *_UNKNOWN_KEY),
    _ssh_cause(r"host key verification failed", *_UNKNOWN_KEY),
    _ssh_cause(
        r"pam_nologin|unprivileged users are not permitted",
        "the node is starting or shutting down and accepts only root logins",
        "Run again in a minute. If that does not help, remove /run/nologin on the node.",
        transient=True,
    ),
    _cause(
        r"read-only file system",
        "the node's disk is mounted read-only",
        "Run `dmesg` on the node to find the reason. Replace a machine with a failed disk.",
    )._replace(is_disk_fault=True),
    _cause(
        r"cannot allocate memory|fork: retry|(exec|shell) request failed on channel|(^|: )killed$",
        "the node is out of memory or processes",
        "Find the cause with `free -m` and `ps aux` and stop it, or reboot the machine.",
    ),
    _cause(
        r"no space left on device|no usable temporary directory|disk quota exceeded",
        "the node's disk is full",
        "Free space or inodes; see `df -h` and `df -i`. If both are available, check `dmesg` for a read-only disk.",
    )._replace(is_disk_fault=True),
    _cause(
        r"sudoers is (\w+ writable|owned by)|setuid bit|effective uid is not 0|no new privileges",
        "sudo on the node is broken or blocked",
        "Correct the problem in the error message, or set `ssh_user: root` in the hosts file.",
    ),
    _cause(
        r"must have a tty|requires? a (tty|terminal)",
        "sudo on the node requires a terminal",
        "Run with ANSIBLE_PIPELINING=False, or remove `requiretty` from the node's sudoers file.",
    ),
    _cause(
        r"account validation failure|account is (currently )?not available|account has expired|password has expired",
        "the user may not log in on the node",
        "Set another `ssh_user` in the hosts file, or renew the account. `chage -l <user>` shows its expiry.",
    ),
    _cause(
        r"incorrect (sudo )?password",
        "sudo on the node rejects the password",
        "Run with --ask-become-pass, and type the password of the user on the node.",
    ),
    _cause(
        r"missing sudo password|sudo: a password is required|interactive authentication is required",
        "sudo on the node requires a password",
        "Run with --ask-become-pass. For scheduled checks, allow sudo without a password (NOPASSWD).",
    ),
    _cause(
        r"waiting for privilege escalation prompt",
        "sudo on the node does not respond",
        "sudo looks up the node's host name, so a silent DNS server makes it hang. Log in and run `getent hosts "
        "$(hostname)`; if that hangs, add the host name to /etc/hosts, and fix DNS. Otherwise, run `sudo true` to see "
        "what it waits for.",
    ),
    _cause(r"sudo: (command )?not found", "there is no sudo on the node", "Set `ssh_user: root`, or install sudo."),
    _cause(
        r"is not in the sudoers file|not allowed to execute",
        "the user may not become root",
        "Allow it in the node's sudoers file, or set `ssh_user` to another user.",
    ),
    _ssh_cause(
        r"tailscale ssh requires an additional check|https://login\.tailscale\.com/",
        "Tailscale requires you to confirm the login",
        "Open the page in the evidence, then run again. Or set `action: accept` in the SSH rules of your tailnet.",
    ),
    _ssh_cause(
        r"tailnet policy does not permit|tailscale: (access denied|failed to look up)",
        "Tailscale SSH refuses the login",
        "Allow this machine and the node's `ssh_user` in the SSH rules of your tailnet. The user must exist.",
    ),
    _ssh_cause(
        r"permissions \d+ for .* are too open|bad permissions",
        "SSH ignores a private key that other users can read",
        "Run `chmod 600` on the `ssh_key` of the hosts file.",
    ),
    _ssh_cause(
        r"no such identity|load key .*: (?!bad permissions)",
        "the private key cannot be read",
        "Correct `ssh_key` in the hosts file. On macOS, cron cannot read keys in Desktop, Documents or Downloads.",
    ),
    _ssh_cause(
        r"bad configuration option:|bad owner or permissions",
        "the SSH configuration on this machine has an error",
        "Correct the file and line shown in the evidence. Only Apple's ssh knows UseKeychain.",
    ),
    _ssh_cause(
        r"permission denied \(|too many authentication failures|agent refused operation",
        "the node rejects the user or the key",
        "Check `ssh_user` and `ssh_key` in the hosts file. A key with a passphrase must be in an SSH agent "
        "(`ssh-add`), and cron has no agent.",
    ),
    _OLD_PYTHON,
    _NO_PYTHON,
    _cause(
        r"deserialization failed|no start of json|could not be parsed as json",
        "the node prints text at login, which corrupts the response",
        "Print it only on terminals: put `[ -t 1 ] || return` before it in ~/.bashrc.",
    ),
    _ssh_cause(
        r"could not resolve hostname .*temporary failure",
        "DNS is not working on this machine",
        "Check its network and its name server.",
        node_responded=False,
    )._replace(may_be_offline=True),
    # macOS prints this both for an unknown name and when it has no network.
    _ssh_cause(
        r"nodename nor servname provided",
        "the node's host name cannot be resolved",
        "Check this machine's network and VPN, then `ssh_host` in the hosts file.",
        node_responded=False,
    )._replace(may_be_offline=True),
    _ssh_cause(
        r"could not resolve hostname",
        "the node's host name cannot be resolved",
        "Correct `ssh_host` in the hosts file.",
        node_responded=False,
    ),
    _ssh_cause(
        r"connection refused",
        "no SSH server listens on the node's port",
        "Check `ssh_host` and `ssh_port` in the hosts file, and that the machine has started.",
    )._replace(may_be_blocked=True, may_be_loss=True),
    _ssh_cause(
        r"network is (unreachable|down)|can(no|')t assign requested address|port \d+: undefined error: 0",
        *_NO_PATH,
        node_responded=False,
    )._replace(may_be_blocked=True, may_be_offline=True),
    # The last router before a machine that is gone reports this.
    _ssh_cause(r"no route to host|host is down", *_NO_PATH, node_responded=False)._replace(
        may_be_blocked=True, may_be_loss=True
    ),
    _ssh_cause(
        r"read from master failed|server \S+ not responding",
        "the node has stopped responding",
        "Check the provider's console. The node may be frozen, rebooting or disconnected.",
        transient=True,
        node_responded=False,
    )._replace(may_be_blocked=True, may_be_loss=True),
    _ssh_cause(
        r"client_loop: send disconnect|packet_write_wait|connection to \S+ closed by remote host|"
        r"port \d+: broken pipe",
        "the SSH connection keeps breaking",
        "Check this machine's network and VPN, and in the provider's console whether the node is rebooting.",
        transient=True,
    ),
    _ssh_cause(
        r"broken pipe",
        "ssh exited before it had sent the module",
        "Check this machine's network, then run again. If only this node keeps failing, check that its Python is "
        f"{MINIMUM_PYTHON_TEXT} or later.",
        node_responded=False,
    ),
    _ssh_cause(
        r"banner exchange",
        "the node accepts connections, but its SSH server does not respond",
        "Check in the provider's console whether it is overloaded, and that `ssh_port` is correct.",
        transient=True,
    )._replace(may_be_loss=True),
    _ssh_cause(
        r"(not found|no such file or directory)[\s\S]*connection closed by unknown",
        "SSH cannot start its proxy command on this machine",
        "Install the program in the evidence, or give its full path in the ProxyCommand of your SSH configuration.",
    ),
    _ssh_cause(
        _URL,
        "the SSH server printed a URL instead of completing the login",
        "Open the page in the evidence and follow its instructions, then run again.",
    ),
    _ssh_cause(
        r"connection (closed|reset) by",
        "the connection is closed before the login",
        "Fix the reason in the evidence, if there is one. Otherwise, run again in a minute, because the node may be "
        "starting or have too many logins, and check its `ssh_port`.",
        transient=True,
    )._replace(may_be_blocked=True, may_be_loss=True),
    _ssh_cause(
        r"port \d+: (connection|operation) timed out",
        "SSH times out",
        "Check that the machine is running, that its address in the hosts file is correct, and that this machine's "
        "network and VPN are up. If it is switched off on purpose, set `status: offline`.",
        node_responded=False,
    )._replace(may_be_blocked=True, may_be_loss=True),
)
# ssh prints this if the connection fails at a jump host.
_JUMP_HOST_ERROR = re.compile(
    r"kex_exchange_identification: connection closed by remote host\s+connection closed by unknown port 65535",
    re.IGNORECASE,
)
# ssh ends with these lines whatever the reason was, which the server or the proxy command has printed before them.
_CLOSING_LINE = re.compile(r"connection (closed|reset) by", re.IGNORECASE)
# The text that Ansible puts before ssh's error message.
_ANSIBLE_PREFIX = re.compile(
    r"\A(task failed: )?"
    r"(the module could not be run: |(data could not be sent to .* over|failed to connect .* via) ssh: )?",
    re.IGNORECASE,
)


def find_cause(text: str, from_ssh: bool = True) -> FailureCause | None:
    """Return the known cause that `text` mentions. Pass `from_ssh=False` if it can't come from the controller's ssh."""
    cause = next(
        (
            candidate
            for candidate in KNOWN_CAUSES
            if (from_ssh or not candidate.from_ssh) and candidate.pattern.search(text)
        ),
        None,
    )
    return _for_jump_host(cause) if cause and _JUMP_HOST_ERROR.search(text) else cause


def _for_jump_host(cause: FailureCause) -> FailureCause:
    """Return the same cause for the node's jump host, if it can apply to one."""
    if not cause.from_ssh or "the node" not in cause.meaning:
        return cause._replace(may_be_loss=False)
    meaning = cause.meaning.replace("the node", "the node's jump host", 1)
    return cause._replace(meaning=meaning, remedy=f"This applies to its `ssh_proxy`. {cause.remedy}", may_be_loss=False)


def cause_of_launch_error(error: str) -> FailureCause | None:
    """Return why a node could not run a module, from the last error that it printed."""
    if not error:
        return _NO_SHELL
    return _OLD_PYTHON if error.lower().startswith("syntaxerror") else None


def blames_python(error: str | None) -> bool:
    """Return whether a node could not run a module because its Python is missing or too old."""
    return bool(error and (find_cause(error, False) or cause_of_launch_error(error)) in (_NO_PYTHON, _OLD_PYTHON))


def host_key_command(output: str) -> Command | None:
    """Return the command that removes a changed host key, if ssh's output reports one and includes the host."""
    host = re.search(r"host key for (\S+) has changed", output, re.IGNORECASE)
    file = re.search(r"offending \S+ key in (.+):\d+", output, re.IGNORECASE)
    if host is None:
        return None
    return Command(shlex.join(["ssh-keygen", *(["-f", file.group(1)] if file else []), "-R", host.group(1)]), "changes")


def launch_failure_message(stderr: str, status: object) -> str:
    """Explain why a node returned no result for a module. If `stderr` is empty, the login shell exited early."""
    reason = stderr or f"the login shell exited with status {status} before it ran anything"
    return f"the module could not be run: {reason}"


def strip_ansible_prefix(line: str) -> str:
    """Remove the text that Ansible puts before ssh's error message."""
    return _ANSIBLE_PREFIX.sub("", line.strip())


def error_line(output: str) -> str:
    """Return the line of a program's output that describes the error, or an empty string if there is none."""
    lines = [strip_ansible_prefix(line) for line in output.splitlines() if re.search(r"\w", line)]
    cause = find_cause(output)
    matching_lines = [line for line in lines if cause and cause.pattern.search(line)]
    line = (matching_lines or lines or [""])[-1]
    reasons = [other for other in lines if other and not _CLOSING_LINE.search(other) and "known hosts" not in other]
    if reasons and _CLOSING_LINE.search(line):
        line = f"{reasons[-1]} ({line})"
    url = re.search(_URL, output) if cause and cause.from_ssh and not re.search(_URL, line) else None
    return f"{line} (the server printed {url[0]})" if url else line
