# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps tests apart from the rest of the machine, and calls a module in a process of its own."""

from __future__ import annotations

import ctypes
import fcntl
import importlib
import json
import os
import socket
import struct
import subprocess
import sys
import traceback
import typing as t

import pytest

CLONE_NEWNET = 0x40000000
SIOCSIFFLAGS, IFF_UP = 0x8914, 1


def own_network() -> bool:
    """Moves this thread, and whatever it starts, to a network that has nothing but loopback.

    Needs root; returns whether it could.
    """
    if ctypes.CDLL(None).unshare(CLONE_NEWNET):
        return False
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as any_socket:
        fcntl.ioctl(any_socket, SIOCSIFFLAGS, struct.pack("16sh14x", b"lo", IFF_UP))
    return True


def dialled_outside() -> int:
    """How often something in this thread's network tried an address to which no way leads."""
    with open("/proc/thread-self/net/snmp", encoding="ascii") as stream:
        names, numbers = (line.split() for line in stream if line.startswith("Ip:"))
    with open("/proc/thread-self/net/snmp6", encoding="ascii") as stream:
        six = dict(line.split() for line in stream)
    return int(numbers[names.index("OutNoRoutes")]) + int(six.get("Ip6OutNoRoutes", 0))


def isolated() -> list[str]:
    """The prefix of a command that gets PID and mount namespaces of its own, with root in them.

    Skips the test where the machine gives none.
    """
    rootless = [] if os.geteuid() == 0 else ["--user", "--map-root-user", "--map-auto"]
    prefix = ["unshare", *rootless, "--pid", "--fork", "--kill-child", "--mount", "--mount-proc"]
    tried = subprocess.run([*prefix, "true"], capture_output=True, check=False)
    if tried.returncode:
        pytest.skip(f"no namespaces of its own: {tried.stderr.decode().strip()}")
    return prefix


def as_user(uid: int, groups: t.Sequence[int] = ()) -> t.Callable[[], None]:
    """Return the `preexec_fn` that starts a process as another user."""

    def switch() -> None:
        os.setgroups(groups)
        os.setgid(uid)
        os.setuid(uid)

    return switch


def ask(module_name: str, **arguments: t.Any) -> t.Any:
    """What a module of the collection answers, from a process of its own, as each call is."""
    basic: t.Any = importlib.import_module("ansible.module_utils.basic")
    module = importlib.import_module(f"ansible_collections.ringrift.p2p.plugins.modules.{module_name}")
    basic._ANSIBLE_ARGS = json.dumps({"ANSIBLE_MODULE_ARGS": arguments}).encode()
    basic._ANSIBLE_PROFILE = "legacy"
    read, write = os.pipe()
    child = os.fork()
    if child == 0:
        os.dup2(write, 1)
        try:
            module.main()
        except Exception:
            traceback.print_exc()
        finally:
            sys.stdout.flush()
            os._exit(0)
    os.close(write)
    with os.fdopen(read, encoding="utf-8") as stream:
        answer = json.load(stream)
    os.waitpid(child, 0)
    return answer
