# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the controller offers to new machines: the code of its checkout, and the cluster token in RingRift's file."""

import contextlib
import os
import secrets
import shutil
import typing as t

from ....module_utils._cluster import http
from ....module_utils._observation.schema import Origin
from ....module_utils._ringrift.launch import MAC_TOKEN_FILE, TOKEN_FILE, TOKEN_FILE_VARIABLE

# An empty file with this suffix lies beside a token that a run has created, until a node has got that token.
_UNUSED = ".unused"
from ..._facts._features import Features


class Code(t.NamedTuple):
    """The code that an empty machine gets."""

    origin: Origin
    commit: str
    features: Features
    # Why no other machine can clone it.
    problem: str | None = None


class Revision(t.NamedTuple):
    """The commit that a name stands for, and why no machine can get it. Either may be empty."""

    commit: str
    problem: str | None = None


class LocalLeader(t.NamedTuple):
    """The preferred leader, if it is the Mac that is the controller."""

    name: str
    has_agent: bool
    is_running: bool
    # Its folder `ai-service`, and the interpreter for a new agent.
    folder: str
    python: str
    # Why it could not start, and what it has saved of a former cluster. Each sentence has its remedy.
    obstacles: t.Sequence[str]
    leftovers: t.Sequence[str]
    # The version text that it reports once it has started.
    next_version: str | None = None


class Controller(t.NamedTuple):
    """The facts about the controller. The code and the leader are only read if a run may need them."""

    # The token in each file that has one, in RingRift's order.
    tokens: t.Mapping[str, str] = {}
    # The file for a new token, whether it has one that no node has got yet, and why it can't be created.
    token_file: str = ""
    is_token_unused: bool = False
    token_error: str | None = None
    code: Code | None = None
    leader: LocalLeader | None = None


def read_tokens(named_by_agents: t.Iterable[str]) -> Controller:
    """Return the facts about the token. `named_by_agents` are the files that the Mac's orchestrators read."""
    mac_file = os.path.expanduser(MAC_TOKEN_FILE)
    own = os.environ.get(TOKEN_FILE_VARIABLE) or (mac_file if shutil.which("launchctl") else TOKEN_FILE)
    paths = [*named_by_agents, own, *([] if os.environ.get(TOKEN_FILE_VARIABLE) else [mac_file, TOKEN_FILE])]
    folder = os.path.dirname(os.path.abspath(own))
    existing = folder
    while not os.path.exists(existing):
        existing = os.path.dirname(existing)
    error = None
    if os.path.lexists(own):
        error = f"{own} is empty or unreadable. Move it away"
    elif not os.access(existing, os.W_OK):
        error = f'{own} can\'t be created. Run `sudo install -d -m 700 -o "$USER" {folder}`'
    tokens = {path: token for path in paths if (token := http.read_token(path))}
    return Controller(tokens, own, own in tokens and os.path.exists(f"{own}{_UNUSED}"), error)


def create_token(path: str, token: str) -> None:
    """Store the operator's token, or else a random one. Raises OSError, also if the file exists."""
    os.makedirs(os.path.dirname(path) or ".", 0o700, exist_ok=True)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w", encoding="utf-8") as stream:
        stream.write(f"{token.strip() or secrets.token_hex(32)}\n")
        mark_token_unused(path)


def mark_token_unused(path: str) -> None:
    """Record that no cluster has run with the token. Raises OSError."""
    os.close(os.open(f"{path}{_UNUSED}", os.O_WRONLY | os.O_CREAT, 0o600))


def mark_token_used(path: str) -> None:
    """Record that a node has the token, so that no later cluster takes it for a new one."""
    with contextlib.suppress(OSError):
        os.unlink(f"{path}{_UNUSED}")
