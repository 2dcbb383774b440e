# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state that all probes of one observation share.

Probes only read. Each has a timeout. If one fails, its part of the observation stays empty, and `errors` has the
reason.
"""

from __future__ import annotations

import os
import pwd
import re
import threading
import typing as t

from .._node import command, procfs, secrets
from .._node.files import TEXT_LIMIT, Files
from .._node.records import empty_record
from .._node.users import user_name
from .._starts import invocation
from .._starts.command_actions import StartCommand
from .._starts.mechanisms import StartupConfiguration
from .._starts.processes import Process
from .._starts.systemctl import UnitProperties
from .schema import NextStart, Observation, ProbeName

PROBE_TIMEOUT = 10.0
_Value = t.TypeVar("_Value")


class CachedFiles(Files):
    """Reads each file and folder only once, so that all probes see the same state and no read is repeated."""

    def __init__(self, root: str = "/", home: str | None = None) -> None:
        super().__init__(root, home)
        self._cache: dict[tuple[object, ...], t.Any] = {}

    def _cached(self, read: t.Callable[..., _Value], *arguments: object) -> _Value:
        key = (read.__name__, *arguments)
        if key not in self._cache:
            self._cache[key] = read(*arguments)
        return self._cache[key]  # type: ignore[no-any-return]

    def bytes(self, path: str, limit: int = TEXT_LIMIT) -> bytes | None:
        if limit > TEXT_LIMIT + 1:
            # The content is too large to cache.
            return super().bytes(path, limit)
        # Probes read different lengths, so the longest one is cached.
        content = self._cached(super().bytes, path, TEXT_LIMIT + 1)
        return None if content is None else content[:limit]

    def names(self, path: str) -> list[str]:
        return self._cached(super().names, path)

    def _status(self, path: str) -> os.stat_result | None:
        return self._cached(super()._status, path)


class Probe(t.NamedTuple):
    """A function that produces one part of an observation, with its timeout in seconds."""

    name: ProbeName
    run: t.Callable[[ObservedNode], object]
    timeout: float = PROBE_TIMEOUT
    # It runs when this other probe is requested. Without that, the option `probes` of `node_info` needs a new choice.
    part_of: ProbeName | None = None


class ObservedNode:
    """The node that is being observed. `parameters` are those of the module `node_info`."""

    def __init__(self, parameters: t.Mapping[str, t.Any], files: Files | None = None) -> None:
        self.parameters = dict(parameters)
        self.node_id = str(parameters["node_id"])
        self.port = int(parameters.get("port") or invocation.DEFAULT_PORT)
        self.service = str(parameters.get("service") or command.SERVICE_NAME)
        self.files = files or CachedFiles("/", home_of(parameters.get("user")))
        self.procfs = f"{self.files.root}/proc"
        self.observation = empty_record(Observation)
        self.errors: dict[ProbeName, str] = {}
        # These values are masked in the whole observation.
        self.secrets: set[str] = set()
        # These show which supervisords are running, by configuration file, and whether cron is.
        self.supervisords: dict[str, int] = {}
        self.cron_runs = False
        # These are the names of all running programs.
        self.programs: set[str] = set()
        self.processes: list[Process] = []
        self.main: Process | None = None
        self.arguments: list[str] = []
        self.environment: dict[str, str] = {}
        # These are the mechanisms that start orchestrators, and the properties of systemd's units.
        self.startup = StartupConfiguration()
        self.units: dict[str, UnitProperties] = {}
        # These describe what would start the orchestrator next, and with which command. They are empty if nothing
        # would.
        self.next_start = empty_record(NextStart)
        self.start = StartCommand(None, "", [])
        # These are the requested probes, the queries that run in the background, and their results by probe and node.
        self.requested_probes: set[ProbeName] = set()
        self.background_threads: list[threading.Thread] = []
        self.background_results: dict[tuple[ProbeName, str], t.Any] = {}
        # `path` is where the orchestrator is installed. `folder` is where it runs from: `path`, or the current release
        # in it.
        self.path: str | None = None
        self.folder: str | None = None

    def run_with_timeout(
        self, name: ProbeName, work: t.Callable[[], _Value], default: _Value, timeout: float = PROBE_TIMEOUT
    ) -> _Value:
        """Return the result of `work`. If it fails or times out, return `default` and record the reason in `errors`."""
        results: list[_Value] = []
        failures: list[str] = []

        def run() -> None:
            try:
                results.append(work())
            except Exception as exc:
                # Any failure of a probe is information about the node, and must not abort the observation.
                failures.append(f"{type(exc).__name__}: {exc}")

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        thread.join(timeout)
        if results:
            return results[0]
        self.errors[name] = failures[0] if failures else f"no result within {timeout:g} s"
        return default

    def start_in_background(self, query: t.Callable[[], None]) -> None:
        """Run a slow query in parallel with the other probes. `network.collect_results` waits for it."""
        self.background_threads.append(threading.Thread(target=query, daemon=True))
        self.background_threads[-1].start()

    @property
    def systemd(self) -> bool:
        """Whether systemd manages the services."""
        return self.files.is_directory("/run/systemd/system")

    def register_secrets(self, environment: t.Mapping[str, str], argv: t.Sequence[str] = ()) -> None:
        """Record the secrets in an environment and a command line, so that they are masked in the observation."""
        self.secrets |= secrets.find_secret_values(environment, argv)


def _user_who_called_su(proc_root: str = "/proc") -> str | None:
    """Return the user who became root with `su`. Unlike sudo, it leaves no trace in the environment."""
    below_su = False
    for pid in procfs.ancestry(proc_root):
        name = procfs.command_name(pid, proc_root)
        below_su = below_su or name in ("su", "ksu")
        status = Files().text(f"{proc_root}/{pid}/status") if below_su else None
        real_uid = re.search(r"^Uid:\s*([1-9]\d*)", status or "", re.MULTILINE)
        if real_uid:
            return user_name(int(real_uid.group(1)))
        if name.startswith("sshd"):
            # The user who started the SSH server has nothing to do with this login.
            break
    return None


def home_of(user: str | None) -> str:
    """Return the folder that `~` stands for: the home of `user`, of the user who became root, or of this process."""
    for name in (user, os.environ.get("SUDO_USER") or os.environ.get("DOAS_USER") or _user_who_called_su()):
        home = Files().home_of(name) if name else None
        if home:
            return home
    try:
        return pwd.getpwuid(os.getuid()).pw_dir
    except KeyError:
        return os.environ.get("HOME") or "/root"
