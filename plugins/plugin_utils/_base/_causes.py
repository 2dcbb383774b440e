# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Known reasons why nothing can be run on a node, found in the output of ssh, sudo or Python. Pure."""

from __future__ import annotations

import re
import shlex
import typing as t


class Cause(t.NamedTuple):
    # Finds the line.
    pattern: t.Pattern[str]
    meaning: str
    remedy: str
    # Whether the controller's own ssh says it. What a task says may be about another connection, such as git's.
    of_ssh: bool = False
    # Whether it may end by itself within seconds.
    passes: bool = False
    # Whether the node has answered something.
    on_node: bool = True


def _cause(pattern: str, meaning: str, remedy: str) -> Cause:
    return Cause(re.compile(pattern, re.IGNORECASE | re.MULTILINE), meaning, remedy)


def _ssh(pattern: str, meaning: str, remedy: str, passes: bool = False, on_node: bool = True) -> Cause:
    return _cause(pattern, meaning, remedy)._replace(of_ssh=True, passes=passes, on_node=on_node)


_UNKNOWN_KEY = (
    "the node's host key is not known yet, and SSH is set to accept none",
    "Compare the key, then run `ssh-keyscan -p PORT HOST >> ~/.ssh/known_hosts`.",
)
CAUSES = (
    _ssh(
        r"open failed: ",
        "its jump host can't connect to it",
        "Check the node's `ssh_host` and `ssh_port` as its `ssh_proxy` sees them, and that this machine forwards "
        "connections (AllowTcpForwarding).",
    ),
    _ssh(
        r"host key for \S+ has changed|host identification has changed",
        "another machine answers at the node's address",
        "If the machine was replaced: `ssh-keygen -R HOST` (`'[HOST]:PORT'` where the port is not 22), then run again.",
    ),
    _ssh(r"no \S+ host key is known", *_UNKNOWN_KEY),
    _ssh(r"host key verification failed", *_UNKNOWN_KEY),
    _ssh(
        r"pam_nologin|unprivileged users are not permitted",
        "the node is starting or shutting down, and lets only root in",
        "Run again in a minute. If it stays so, remove /run/nologin on it.",
        passes=True,
    ),
    _cause(
        r"read-only file system",
        "the node's disk can only be read",
        "`dmesg` on it says why; a machine with a broken disk has to be replaced.",
    ),
    _cause(
        r"cannot allocate memory|fork: retry|(exec|shell) request failed on channel|(^|: )killed$",
        "the node is out of memory or processes",
        "End what takes them, or restart the machine: `free -m` and `ps aux` say what it is.",
    ),
    _cause(
        r"no space left on device|no usable temporary directory|disk quota exceeded",
        "the node's disk is full",
        "Free bytes or inodes on it: `df -h` and `df -i` say where. If it has some, it can only be read: see `dmesg`.",
    ),
    _cause(
        r"sudoers is (\w+ writable|owned by)|setuid bit|effective uid is not 0|no new privileges",
        "sudo on the node is broken, or not allowed to work",
        "Correct what it names, or set `ssh_user: root` in the hosts file.",
    ),
    _cause(
        r"must have a tty|requires? a (tty|terminal)",
        "sudo on the node requires a terminal",
        "Run with ANSIBLE_PIPELINING=False, or remove `requiretty` from the node's sudoers file.",
    ),
    _cause(
        r"account validation failure|account is (currently )?not available|account has expired|password has expired",
        "the user may not log in on the node",
        "Name another user as `ssh_user` in the hosts file, or renew this one there: `chage -l USER`.",
    ),
    _cause(
        r"incorrect (sudo )?password",
        "sudo on the node rejects the password",
        "Run with --ask-become-pass, and type the password that the user has on the node.",
    ),
    _cause(
        r"missing sudo password|sudo: a password is required|interactive authentication is required",
        "sudo on the node requires a password",
        "Run with --ask-become-pass.",
    ),
    _cause(
        r"waiting for privilege escalation prompt",
        "sudo on the node does not answer",
        "Log in and run `sudo true`: it shows what it waits for.",
    ),
    _cause(
        r"sudo: (command )?not found", "there is no sudo on the node", "Name root as `ssh_user`, or install sudo there."
    ),
    _cause(
        r"is not in the sudoers file|not allowed to execute",
        "the user may not become root",
        "Allow it in the node's sudoers file, or set `ssh_user` to another user.",
    ),
    _ssh(
        r"tailscale ssh requires an additional check|to authenticate, visit",
        "Tailscale wants you to confirm the login",
        "Open the page that it names, then run again. Or set `action: accept` in the SSH rules of your tailnet.",
    ),
    _ssh(
        r"permissions \d+ for .* are too open|bad permissions",
        "SSH does not use a private key that others may read",
        "Run `chmod 600` on the `ssh_key` of the hosts file.",
    ),
    _ssh(
        r"no such identity|load key .*: (?!bad permissions)",
        "the private key can't be read",
        "Correct `ssh_key` in the hosts file.",
    ),
    _ssh(
        r"bad configuration option:|bad owner or permissions",
        "SSH can't use its configuration on this controller",
        "Correct the file and line that it names.",
    ),
    _ssh(
        r"permission denied \(|too many authentication failures",
        "the node rejects the user or the key",
        "Correct `ssh_user` and `ssh_key` in the hosts file. A key with a passphrase has to be in an agent: `ssh-add`.",
    ),
    _cause(
        r"future feature annotations is not defined|minimum of python version|requires python|python 2|"
        r"could not be run: syntaxerror",
        "the node's Python is too old",
        "Install Python 3.8 or later (3.9 for ansible-core 2.20 or later), and set ansible_python_interpreter to it.",
    ),
    _cause(
        r"python[\d.]*'?: ((command )?not found|no such file)|no such file or directory: b?'?\S*python|"
        r"interpreter .*not found",
        "there is no Python on the node",
        "Install Python 3.8 or later, or set ansible_python_interpreter to it.",
    ),
    _cause(
        r"before it ran anything",
        "the user can't run anything on the node",
        "Look at the user's shell (`getent passwd USER`), and for an `exit` in its ~/.bashrc.",
    ),
    _cause(
        r"deserialization failed|no start of json|could not be parsed as json",
        "the node prints text at login, which ends up in the answer",
        "Print it only on terminals: put `[ -t 1 ] || return` before it in ~/.bashrc.",
    ),
    _ssh(
        r"could not resolve hostname .*temporary failure",
        "this controller finds no addresses of names",
        "Check its network and its name server.",
        on_node=False,
    ),
    _ssh(
        r"could not resolve hostname",
        "the node's name has no address",
        "Correct `ssh_host` in the hosts file.",
        on_node=False,
    ),
    _ssh(
        r"connection refused",
        "no SSH server answers at the node's port",
        "Check `ssh_host` and `ssh_port` in the hosts file, and that the machine has started.",
    ),
    _ssh(
        r"network is unreachable|no route to host|cannot assign requested address",
        "no way leads to the node's address",
        "Check this controller's network and VPN, and `ssh_host` in the hosts file.",
        on_node=False,
    ),
    _ssh(
        r"read from master failed|server \S+ not responding",
        "the node has stopped answering",
        "Look at it in its provider's console: it may be frozen, restarting, or cut off from the network.",
        on_node=False,
    ),
    _ssh(
        r"broken pipe",
        "the node's Python ended before it had read the module",
        "If it is Python 2, name Python 3.8 or later as ansible_python_interpreter.",
    ),
    _ssh(
        r"banner exchange",
        "the node takes connections, but its SSH server does not answer",
        "It may be overloaded: look at it in its provider's console. Or `ssh_port` belongs to another program.",
        passes=True,
    ),
    _ssh(
        r"connection (closed|reset) by",
        "the connection ends before the login",
        "It may be starting, or have too many logins: run again in a minute. Or another program has its `ssh_port`.",
        passes=True,
    ),
)
# What ssh says if a jump host is in the way, and how `of` names that.
_OF_JUMP_HOST = re.compile(
    r"kex_exchange_identification: connection closed by remote host\s+connection closed by unknown port 65535|"
    r"the node's jump host",
    re.IGNORECASE,
)
# What Ansible puts before ssh's own words.
_BEFORE = re.compile(
    r"\A(task failed: )?"
    r"(the module could not be run: |(data could not be sent to .* over|failed to connect .* via) ssh: )?",
    re.IGNORECASE,
)


def of(text: str, of_ssh: bool = True) -> Cause | None:
    """The known cause that a text mentions. `of_ssh`: whether the controller's own ssh may have said it."""
    cause = next((item for item in CAUSES if (of_ssh or not item.of_ssh) and item.pattern.search(text)), None)
    if cause is None or not cause.of_ssh or not _OF_JUMP_HOST.search(text) or "the node" not in cause.meaning:
        return cause
    meaning = cause.meaning.replace("the node", "the node's jump host", 1)
    return cause._replace(meaning=meaning, remedy=f"This is about its `ssh_proxy`. {cause.remedy}")


def first_command(output: str) -> str | None:
    """The command that ends what an output speaks of, where it names all that it takes: ssh's old key of a host."""
    host = re.search(r"host key for (\S+) has changed", output, re.IGNORECASE)
    file = re.search(r"offending \S+ key in (.+):\d+", output, re.IGNORECASE)
    if host is None:
        return None
    return shlex.join(["ssh-keygen", *(["-f", file.group(1)] if file else []), "-R", host.group(1)])


def ran_nothing(said: str, status: object) -> str:
    """Why a node gave no answer to a module: what its programs `said`, or that the login shell has ended."""
    why = said or f"the login shell ended with status {status} before it ran anything"
    return f"the module could not be run: {why}"


def without_preface(line: str) -> str:
    """A message without what Ansible puts before ssh's own words."""
    return _BEFORE.sub("", line.strip())


def error_line(output: str) -> str:
    """The line of a program's output that says what went wrong; empty where there is none."""
    lines = [without_preface(line) for line in output.splitlines() if re.search(r"\w", line)]
    cause = of(output)
    known = [line for line in lines if cause and cause.pattern.search(line)]
    return (known or lines or [""])[-1]
