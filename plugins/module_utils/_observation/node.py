# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state that all probes of an observation share.

Probes read and change nothing. Each has a time limit. If one fails, its part stays empty, and `errors` says why.
"""

from __future__ import annotations

import os
import pwd
import re
import threading
import typing as t

from .._node import command, procfs, secrets
from .._node.files import TEXT_LIMIT, Files
from .._node.records import unknown
from .._node.users import user_name
from .._service.processes import Process
from .._starts import invocation
from .._starts.actions import Start
from .._starts.found import Found
from .shapes import NextStart

LOCAL_LIMIT = 10.0
_Result = t.TypeVar("_Result")


class Seen(Files):
    """Reads each file and folder once, so that all probes judge the same state, and none costs time twice."""

    def __init__(self, root: str = "/", home: str | None = None) -> None:
        super().__init__(root, home)
        self._known: dict[tuple[object, ...], t.Any] = {}

    def _once(self, read: t.Callable[..., _Result], *arguments: object) -> _Result:
        key = (read.__name__, *arguments)
        if key not in self._known:
            self._known[key] = read(*arguments)
        return self._known[key]  # type: ignore[no-any-return]

    def bytes(self, path: str, limit: int = TEXT_LIMIT) -> bytes | None:
        if limit > TEXT_LIMIT + 1:
            # Too large to keep.
            return super().bytes(path, limit)
        # Each probe asks for another part.
        content = self._once(super().bytes, path, TEXT_LIMIT + 1)
        return None if content is None else content[:limit]

    def names(self, path: str) -> list[str]:
        return self._once(super().names, path)

    def _status(self, path: str) -> os.stat_result | None:
        return self._once(super()._status, path)


class Probe(t.NamedTuple):
    """One part of an observation."""

    name: str
    run: t.Callable[[Node], object]
    limit: float = LOCAL_LIMIT


class Node:
    """The node under observation. `parameters` are those of the module `node_info`."""

    def __init__(self, parameters: t.Mapping[str, t.Any], files: Files | None = None) -> None:
        self.parameters = dict(parameters)
        self.node_id = str(parameters["node_id"])
        self.port = int(parameters.get("port") or invocation.DEFAULT_PORT)
        self.service = str(parameters.get("service") or command.SERVICE)
        self.files = files or Seen("/", home_of(parameters.get("user")))
        self.procfs = f"{self.files.root}/proc"
        self.observation: dict[str, t.Any] = {}
        self.errors: dict[str, str] = {}
        # Secrets, which are masked in the whole observation.
        self.secrets: set[str] = set()
        # What runs the orchestrator, and what would start it next.
        self.supervisords: dict[str, int] = {}
        self.cron_runs = False
        # The names of all programs that run.
        self.programs: set[str] = set()
        self.processes: list[Process] = []
        self.main: Process | None = None
        self.arguments: list[str] = []
        self.environment: dict[str, str] = {}
        # Everything that starts orchestrators, and the properties of systemd's units.
        self.found = Found()
        self.units: dict[str, dict[str, str]] = {}
        # What would start the orchestrator next, and how. Empty if nothing would.
        self.next_start = unknown(NextStart)
        self.start = Start(None, "", [])
        # The requested probes, the questions in progress, and their answers.
        self.wanted: set[str] = set()
        self.asking: list[threading.Thread] = []
        self.answers: dict[str, t.Any] = {}
        # Where the orchestrator is installed, and where it runs from: the same path, or the current release below it.
        self.path: str | None = None
        self.folder: str | None = None

    def bounded(self, name: str, work: t.Callable[[], _Result], empty: _Result, limit: float = LOCAL_LIMIT) -> _Result:
        """What `work` returns. If it fails or takes too long, returns `empty` and adds the reason to `errors`."""
        results: list[_Result] = []
        faults: list[str] = []

        def run() -> None:
            try:
                results.append(work())
            except Exception as exc:
                # Any failure of a probe says something about the node, and must not end the observation.
                faults.append(f"{type(exc).__name__}: {exc}")

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        thread.join(limit)
        if results:
            return results[0]
        self.errors[name] = faults[0] if faults else f"no result within {limit:g} s"
        return empty

    def ask(self, question: t.Callable[[], None]) -> None:
        """Starts a question that takes long, while other probes run. `network.receive` waits for its end."""
        self.asking.append(threading.Thread(target=question, daemon=True))
        self.asking[-1].start()

    @property
    def systemd(self) -> bool:
        """Whether systemd manages the services."""
        return self.files.is_directory("/run/systemd/system")

    def hide(self, environment: t.Mapping[str, str], argv: t.Sequence[str] = ()) -> None:
        """Masks the secrets of an environment and a command line in the observation."""
        self.secrets |= secrets.values_in(environment, argv)


def _user_who_called_su(procfs_at: str = "/proc") -> str | None:
    """Return the user who became root with `su`. Unlike sudo, it leaves no trace in the environment."""
    below_su = False
    for pid in procfs.ancestry(procfs_at):
        name = procfs.command_name(pid, procfs_at)
        below_su = below_su or name in ("su", "ksu")
        status = Files().text(f"{procfs_at}/{pid}/status") if below_su else None
        real_uid = re.search(r"^Uid:\s*([1-9]\d*)", status or "", re.MULTILINE)
        if real_uid:
            return user_name(int(real_uid.group(1)))
        if name.startswith("sshd"):
            # Whoever has started the SSH server has nothing to do with this login.
            break
    return None


def home_of(user: str | None) -> str:
    """The home folder for `~`: that of the named user, of the user who became root, or of this process."""
    for name in (user, os.environ.get("SUDO_USER") or os.environ.get("DOAS_USER") or _user_who_called_su()):
        home = Files().home_of(name) if name else None
        if home:
            return home
    try:
        return pwd.getpwuid(os.getuid()).pw_dir
    except KeyError:
        return os.environ.get("HOME") or "/root"
