# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated Linux machine: processes, systemd, git and the shell.

Its files, `/proc` included, are a folder. Code that runs on the machine is confined to that folder with chroot(2), so
the collection reads and writes the same paths as on a node.
"""

from __future__ import annotations

import contextlib
import fcntl
import glob
import io
import json
import math
import os
import pathlib
import re
import shlex
import shutil
import signal
import threading
from unittest import mock

from ansible_collections.ringrift.p2p.plugins.module_utils._node.command import CommandResult
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.layout import ACCESS_POLICY
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.systemd import parse_unit
from ansible_collections.ringrift.p2p.plugins.module_utils._training import startup
from ansible_collections.ringrift.p2p.plugins.module_utils._undo import service_hooks
from ansible_collections.ringrift.p2p.tests.support import host_tree

PYTHON, UNIT = "/usr/bin/python3", host_tree.UNIT
UNIT_FILE, BOOT_LINK = f"/etc/systemd/system/{UNIT}", f"/etc/systemd/system/multi-user.target.wants/{UNIT}"
INIT, NEVER = 1, math.inf


class NotSimulated(BaseException):
    """The collection has done something that the simulation lacks. It can't catch this and carry on."""


class Process:
    """A process that does nothing. Subclasses act in `wake` when the time `due` has come."""

    name, adopts_orphans = "python3", False
    # If its last `wake` was a routine check that found nothing to do: the seconds between two such checks.
    idle_period = None

    def __init__(self, machine, argv, parent=INIT, unit=None, environment=(), directory="/", pid=None):
        self.machine, self.world, self.argv, self.parent, self.unit = machine, machine.world, argv, parent, unit
        self.environment, self.directory = dict(environment), directory
        self.pid, self.started, self.due = pid or next(self.world.pids), self.world.now, NEVER
        self.status, self.frozen, self.pending_signals = None, False, []
        machine.processes[self.pid] = self
        self.publish()

    @property
    def children(self):
        return [process for process in self.machine.processes.values() if process.parent == self.pid]

    def next_event(self):
        """Return when it has to act, even if all its checks find nothing."""
        return NEVER

    def publish(self):
        """Write the process's folder in /proc."""
        ticks = int((self.started - self.world.EPOCH) * os.sysconf("SC_CLK_TCK"))
        stat = f"{self.pid} ({self.name}) {'T' if self.frozen else 'S'} {self.parent} {'0 ' * 15}1 0 {ticks}"
        environment = "".join(f"{name}={value}\0" for name, value in self.environment.items())
        files = {"stat": stat, "comm": self.name, "cmdline": "\0".join([*self.argv, ""]), "environ": environment}
        files.update(status="Uid: 0\nGid: 0\nGroups:\nNSpid: 1\n", cgroup=f"0::/{self.unit or 'session.scope'}\n")
        with self.machine.entered():
            folder = f"/proc/{self.pid}"
            os.makedirs(f"{folder}/ns", exist_ok=True)
            for name, text in files.items():
                with open(f"{folder}/{name}", "wb", 0) as stream:
                    stream.write(text.encode())
            for name, target in {"exe": self.argv[0], "cwd": self.directory, "ns/pid": "pid:[1]"}.items():
                with contextlib.suppress(FileNotFoundError):
                    os.unlink(f"{folder}/{name}")
                os.symlink(target, f"{folder}/{name}")

    def receive(self, number):
        if number in (signal.SIGSTOP, signal.SIGCONT):
            self.frozen = number == signal.SIGSTOP
            self.publish()
        elif number == signal.SIGKILL:
            self.exit(128 + number)
        else:
            self.pending_signals.append(number)
        if self.pending_signals and self.status is None and not self.frozen:
            self.handle_signals()

    def handle_signals(self):
        self.exit(128 + self.pending_signals[0])

    def exit(self, status):
        processes = self.machine.processes
        if processes.pop(self.pid, None) is None:
            return
        self.status, self.due, parent = status, NEVER, processes.get(self.parent)
        with self.machine.entered():
            shutil.rmtree(f"/proc/{self.pid}")
        for child in self.children:
            child.parent = parent.pid if parent and parent.adopts_orphans else INIT
            child.publish()
        if parent:
            parent.child_exited(self)
        self.machine.service.process_exited(self)

    def child_exited(self, child):
        pass


class Program(Process):
    """A process that runs real code. Its thread only runs while all others wait, so every order is repeatable."""

    def __init__(self, machine, argv, function, **options):
        super().__init__(machine, argv, **options)
        # Locks change hands several times faster than semaphores.
        self._turn, self._yielded = threading.Lock(), threading.Lock()
        self._turn.acquire()
        self._yielded.acquire()
        self._thread = threading.Thread(target=self._run, args=(function,), daemon=True)
        self._result, self.due = None, self.world.now
        self._thread.start()

    def _run(self, function):
        self._turn.acquire()
        try:
            self._result = (function() or 0) if self.status is None else 0
        except BaseException as error:
            self._result = error
        self._yielded.release()

    def _resume(self):
        caller, self.world.program = self.world.program, self
        self._turn.release()
        self._yielded.acquire()
        self.world.program = caller

    def wake(self):
        self._resume()
        if isinstance(self._result, BaseException):
            raise self._result
        if self._result is not None:
            self.exit(self._result)

    def sleep(self, seconds):
        self.due = self.world.now + seconds
        self._yielded.release()
        self._turn.acquire()
        if self.status is not None:
            raise SystemExit

    def handle_signals(self):
        self.due = self.world.now

    def child_exited(self, child):
        self.receive(signal.SIGCHLD)

    def exit(self, status):
        super().exit(status)
        if self._result is None:
            self._resume()


class Script(Process):
    """A shell that runs the collection's start scripts. It knows just the kinds of lines that they have."""

    name = "sh"

    def __init__(self, machine, argv, **options):
        super().__init__(machine, ["/bin/sh", *argv], **options)
        self.due = self.world.now

    def wake(self):
        try:
            self._run(self.argv[1], self.argv[2:])
        except FileNotFoundError:
            self.exit(127)

    def _words(self, line, arguments=()):
        line = re.sub(r"\$\{(\w+):-([^}]*)\}", lambda match: self.environment.get(match[1]) or match[2], line)
        return shlex.split(line.replace('"$@"', shlex.join(arguments)), comments=True)

    def _run(self, path, arguments):
        for line in pathlib.Path(path).read_text().replace("\\\n", " ").splitlines():
            if re.match(r"#|$|set |ulimit |KEEPER_HANG_SECONDS=|.*/lock_guard\.pyz ", line):
                continue
            if wait := re.fullmatch(r"while \[ -e (\S+) \]; do \S*sleep \d+; done", line):
                if os.path.exists(wait[1]):
                    self.due = self.world.now + 5
                    return None
                continue
            if optional := re.fullmatch(r"\[ ! -e (\S+) \] \|\| (?:! .*open\(\"(.*?)\"\).* \|\| )?(.*)", line):
                if not os.path.exists(optional[1]) or (optional[2] and _is_locked(optional[2])):
                    continue
                line = optional[3]
            command, *words = self._words(line, arguments)
            if command == "exec":
                return self._exec(words[words[0] == "/bin/sh" :])
            if command == "cd":
                self.directory = words[0]
            elif command in ("export", "."):
                words = words if command == "export" else self._words(pathlib.Path(words[0]).read_text())
                self.environment.update(word.split("=", 1) for word in words)
            else:
                raise NotSimulated(f"{path}: {line}")
        raise NotSimulated(f"{path} has no exec")

    def _exec(self, argv):
        if argv[0] != PYTHON:
            return self._run(argv[0], argv[1:])
        inherited = {name: getattr(self, name) for name in ("parent", "unit", "environment", "directory", "pid")}
        return self.world.execute(self.machine, argv, **inherited)


def _is_locked(path):
    with open(path, "rb") as stream:
        try:
            fcntl.flock(stream, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


class Service:
    """The unit ringrift-p2p, and the `systemctl` that controls it."""

    idle_period = None

    def __init__(self, machine):
        self.machine, self.world = machine, machine.world
        self.main, self.due, self.restarts, self.is_stopping = None, NEVER, 0, False
        self.files, self.settings, self.log = [], {}, []

    def load(self):
        drop_ins = [*glob.glob(f"{UNIT_FILE}.d/*.conf"), *glob.glob(f"/run/systemd/system/{UNIT}.d/*.conf")]
        self.files = [UNIT_FILE, *sorted(drop_ins, key=os.path.basename)] if os.path.exists(UNIT_FILE) else []
        self.settings = {}
        for path in self.files:
            for directive in parse_unit(pathlib.Path(path).read_text(), path):
                earlier = self.settings.get(directive.key, [])
                self.settings[directive.key] = [*earlier, directive.value] if directive.value else []

    def _setting(self, name, default=""):
        return (self.settings.get(name) or [default])[-1]

    def _show(self, unit):
        if unit != UNIT:
            return f"Id={unit}\nLoadState=not-found\nActiveState=inactive\n"
        values = host_tree.shown_unit(self._setting("ExecStart"))[UNIT] if self.files else {"LoadState": "not-found"}
        states = ("activating", "auto-restart") if self.due != NEVER else ("inactive", "dead")
        values["ActiveState"], values["SubState"] = ("active", "running") if self.main else states
        values.update(Id=UNIT, MainPID=self.main or 0, NRestarts=self.restarts, DropInPaths=" ".join(self.files[1:]))
        values.update(UnitFileState="enabled" if os.path.lexists(BOOT_LINK) else "disabled")
        values.update(Environment=" ".join(self.settings.get("Environment", ())))
        values.update(WorkingDirectory=self._setting("WorkingDirectory"), User=self._setting("User"))
        values.update(KillMode=self._setting("KillMode", "control-group"))
        return "".join(f"{name}={value}\n" for name, value in values.items())

    def systemctl(self, *words):
        verb, *units = [word for word in words if not word.startswith("-")]
        if "--property=Job" in words:
            return CommandResult(0, "7" if self.is_stopping else "", "")
        if verb in ("show", "cat", "is-system-running", "reset-failed"):
            return CommandResult(0, "\n".join(map(self._show, units)) if verb == "show" else "", "")
        if verb == "daemon-reload":
            self.load()
        elif units == [startup.UNIT] and verb == "start":
            self.world.start_training(self.machine)
        elif units == [startup.UNIT] and verb == "enable":
            with contextlib.suppress(FileExistsError):
                os.symlink(startup.UNIT_FILE, startup.BOOT_LINK)
        elif not (self.files or (self.main and verb == "stop")):
            return CommandResult(5, "", f"Unit {UNIT} not found.")
        else:
            getattr(self, verb)()
        return CommandResult(0, "", "")

    def enable(self):
        if not os.path.lexists(BOOT_LINK):
            os.symlink(UNIT_FILE, BOOT_LINK)

    def start(self):
        if self.main is None and self.files:
            variables = [word.split("=", 1) for word in self.settings.get("Environment", ())]
            options = {"unit": UNIT, "environment": variables, "directory": self._setting("WorkingDirectory", "/")}
            self.main = self.world.execute(self.machine, shlex.split(self._setting("ExecStart")), **options).pid
        self.due = NEVER

    def stop(self):
        self.is_stopping = True
        if self.main:
            self._run_commands("ExecStop")
            self._signal_main(signal.SIGTERM, signal.SIGCONT)
        deadline = self.world.now + 100
        while self.main and self.world.now < deadline:
            self.world.sleep(1)
        self._signal_main(signal.SIGKILL)
        self.is_stopping, self.due = False, NEVER

    def restart(self):
        self.stop()
        self.start()

    def reload(self):
        self._run_commands("ExecReload")

    def _signal_main(self, *numbers):
        for number in numbers:
            if self.main:
                self.machine.kill(self.main, number)

    def _run_commands(self, setting):
        for command in self.settings.get(setting, ()):
            if command == "/bin/kill -HUP $MAINPID":
                self._signal_main(signal.SIGHUP)
            elif os.path.exists(command.split()[-3]):
                with (
                    mock.patch.dict(os.environ, MAINPID=str(self.main or 0)),
                    contextlib.redirect_stdout(io.StringIO()),
                ):
                    service_hooks.main(command.split()[-1])

    def process_exited(self, process):
        if process.pid != self.main:
            return
        self.main = None
        if self._setting("KillMode") != "process":
            for other in [other for other in self.machine.processes.values() if other.unit == UNIT]:
                other.exit(143)
        if not self.is_stopping:
            self.has_to_run_hook, self.due = True, self.world.now

    has_to_run_hook = False

    def wake(self):
        """Run ExecStop= after the main process has exited by itself, and start it again after RestartSec=."""
        if self.has_to_run_hook:
            self.has_to_run_hook, self.due = False, self.world.now + float(self._setting("RestartSec", "10"))
            self._run_commands("ExecStop")
        else:
            self.restarts += 1
            self.start()


class Machine:
    """The processes, the service and the files of one node."""

    def __init__(self, world, name, root, files):
        self.world, self.name, self.processes, self.boots = world, name, {}, 0
        # The idle processes that skip their checks, each with the time of its next one.
        self._postponed = {}
        system = {"/etc/passwd": "root:x:0:0::/root:/bin/sh\n", "/etc/group": "root:x:0:\n", "/proc/self/status": ""}
        programs = dict.fromkeys(
            [PYTHON, "/usr/bin/lsof", "/usr/bin/git", "/run/systemd/system/.keep", "/tmp/.keep"], ""
        )
        host_tree.planted(root, {**system, **programs, **files})
        self.root = os.open(root, os.O_RDONLY)
        # The checked-out commits, each with the time from which it was.
        self.reflog = []
        # Its branch, the length of an abbreviated ID in a clone of its size, and `core.abbrev`.
        self.branch, self.id_length, self.abbrev = "main", 9, ""
        with self.entered():
            for folder in (os.path.dirname(BOOT_LINK), "/proc/self/ns", "/proc/sys/kernel/random"):
                os.makedirs(folder, exist_ok=True)
            os.symlink("pid:[1]", "/proc/self/ns/pid")
            for path in files:
                os.utime(path, (world.EPOCH, world.EPOCH))

    def entered(self):
        return self.world.confined_to(self)

    def wake(self, actor, quiet_until):
        """Let a process or the service act. An idle one then skips its checks until that time, unless others act."""
        actor.idle_period = None
        with self.entered():
            actor.wake()
        if actor.idle_period is None:
            self.resume_checks()
            return
        skipped_checks = (min(quiet_until, actor.next_event()) - actor.due) // actor.idle_period
        if skipped_checks > 0:
            actor.due = self._postponed[actor] = actor.due + skipped_checks * actor.idle_period

    def resume_checks(self):
        """Make the next check of each idle process due as if it had skipped none."""
        now = self.world.now
        for process, due in self._postponed.items():
            if process.due == due and process.idle_period:
                process.due = now + (due - now) % process.idle_period
        self._postponed.clear()

    def power_off(self):
        self.service.main = None
        for process in sorted(self.processes.values(), key=lambda process: isinstance(process, Program)):
            process.exit(137)

    def boot(self):
        self.service, self.boots = Service(self), self.boots + 1
        with self.entered():
            shutil.rmtree("/run/ringrift-p2p", ignore_errors=True)
            pathlib.Path("/proc/sys/kernel/random/boot_id").write_text(f"{self.name}-{self.boots}")
            self.service.load()
            if os.path.lexists(BOOT_LINK):
                self.service.start()
            if os.path.lexists(startup.BOOT_LINK):
                self.world.start_training(self)

    def kill(self, pid, number):
        if pid not in self.processes:
            raise ProcessLookupError(pid)
        if number:
            self.processes[pid].receive(number)

    def run(self, argv, input_text=None):
        """Run a program that the collection calls."""
        program = os.path.basename(argv[0])
        if program == "systemctl":
            return self.service.systemctl(*argv[1:])
        if program == "git":
            return CommandResult(0, self._git(*argv[argv.index("-C") + 2 :]), "")
        if program == "journalctl":
            return CommandResult(0, "\n".join(self.service.log), "")
        if program == "systemd-run" and input_text:
            launch = json.loads(input_text)
            arguments = [launch["program"] if "/" in launch["argv"][0] else PYTHON, *launch["argv"][1:]]
            self.world.execute(self, arguments, environment=launch["environment"], directory=launch["cwd"])
        elif program == "systemd-run":
            for process in filter(None, (self.processes.get(int(word)) for word in argv if word.isdigit())):
                process.unit = None
                process.publish()
        elif program != "python3":
            raise NotSimulated(shlex.join(argv))
        return CommandResult(0, "{}", "")

    def version_text(self):
        return f"{self.branch}@{self.reflog[-1][1][: int(self.abbrev or self.id_length)]}"

    def _git(self, verb, *words):
        if verb == "checkout":
            self.reflog.append((self.world.now, words[-1]))
            self.branch = words[words.index("-B") + 1] if "-B" in words else "HEAD"
            self.world.check_out(words[-1])
        head = self.reflog[-1][1]
        if "core.abbrev" in words:
            self.abbrev = self.abbrev if words[-1] == "core.abbrev" else words[-1]
            return self.abbrev
        if "--short" in words:
            return self.version_text().partition("@")[2]
        if verb == "ls-tree" and words[-1].endswith(ACCESS_POLICY):
            return "100644 blob" if self.world.is_today(words[0]) else ""
        if "--walk-reflogs" in words:
            return "\n".join(f"HEAD@{{{int(moment)}}} {commit}" for moment, commit in reversed(self.reflog))
        if verb == "rev-parse" and words[-1].endswith("^{commit}"):
            known = [commit for machine in self.world.machines.values() for _moment, commit in machine.reflog]
            prefix = words[-1].removesuffix("^{commit}")
            head = next(
                (commit for commit in (head, self.world.newest_commit, *known) if commit.startswith(prefix)), head
            )
        outputs = {
            "rev-parse": self.branch if "--abbrev-ref" in words else head,
            "log": f"{head} {self.world.EPOCH + int(head[-4:])}",
            "ls-remote": f"{self.world.newest_commit} refs/heads/main",
            "rev-list": "0 1" if "--left-right" in words else "0",
            "config": "https://example.org/ringrift.git" if "remote.origin.url" in words else "origin",
        }
        return outputs.get(verb, "")
