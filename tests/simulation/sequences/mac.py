# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Mac of a simulated cluster, as the controller. Its files are real; launchd, `ps`, git and its user are not."""

from __future__ import annotations

import os
import plistlib
import pwd
import shutil

from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import launch
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _launchd
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis._leader_log import LocalLog
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import (
    _local_agents,
    _local_logs,
    _local_mac,
    _local_processes,
    _mac_code,
    _mac_restart,
)
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import MAC
from ansible_collections.ringrift.p2p.tests.support import healthy

ARGUMENTS = ["/usr/bin/python3", "scripts/p2p_orchestrator.py", "--node-id", MAC]
STOP_SECONDS = 8
# The operator is not root. Any system has this user.
USER_ID = pwd.getpwnam("nobody").pw_uid


class Mac:
    """Runs the orchestrator in the operator's checkout, so both use the same hosts file."""

    is_controller = True

    def __init__(self, cluster):
        self.cluster, self.home = cluster, cluster.folder / "home"
        self.hosts_file = self.home / "ai-service/config/distributed_hosts.yaml"
        self.plist = self.home / "Library/LaunchAgents/com.ringrift.p2p.plist"
        for path in (self.hosts_file, self.plist):
            path.parent.mkdir(parents=True)
        self.hosts_file.symlink_to(cluster.hosts_file)
        agent = {"Label": self.plist.stem, "ProgramArguments": ARGUMENTS, "WorkingDirectory": f"{self.home}/ai-service"}
        variables = {**cluster.variables, "RINGRIFT_IS_COORDINATOR": "true"}
        if cluster.is_prepared:
            variables[launch.TOKEN_FILE_VARIABLE] = str(self.home / "token")
            (self.home / "token").write_text(healthy.TOKEN)
        self.plist.write_bytes(plistlib.dumps({**agent, "EnvironmentVariables": variables}))
        os.utime(self.plist, (cluster.EPOCH, cluster.EPOCH))
        # The commit of the checkout, its uncommitted edits, and the command lines of the orchestrator's jobs.
        self.head, self.has_edits, self.jobs = cluster.newest_commit, False, []
        # When the checkout has last moved, and the command lines of programs that run beside the orchestrator.
        self.moved_at, self.programs = 0.0, []
        # Its branch, the commit to which a run has last moved that, and what an update's commit needs there.
        self.branch, self.moved_to, self.missing_packages = "main", None, None
        self.load()
        self.started = cluster.EPOCH
        cluster.mac, cluster.mac_gossips = self, True

    def keep_own_hosts_file(self):
        """Give the Mac a copy, as if the following runs were those of another controller."""
        self.hosts_file.unlink()
        shutil.copy2(self.cluster.hosts_file, self.hosts_file)
        self.cluster.mac_gossips = False

    def load(self):
        self.variables = plistlib.loads(self.plist.read_bytes())["EnvironmentVariables"]
        self._start()

    def unload(self):
        self.cluster.mac_is_up, self.variables, self.pid = False, None, None
        self.cluster.sleep(STOP_SECONDS)

    def _start(self):
        cluster = self.cluster
        self.pid, self.started, self.commit, self.jobs = next(cluster.pids), cluster.now, self.head, []
        self.version = f"{self.branch}@{self.head[:9]}"
        is_preferred = f"preferred_leader: {MAC}" in self.hosts_file.read_text()
        self.insists = is_preferred or self.variables["RINGRIFT_IS_COORDINATOR"] == "true"
        cluster.mac_is_up, cluster.mac_leads = True, self.insists

    def _status(self):
        return None if self.variables is None else _launchd.Status(self.pid, self.variables)

    def _listing(self):
        lines = [(self.pid, 1, " ".join(ARGUMENTS)), *((2, self.pid, job) for job in self.jobs)] if self.pid else []
        seconds = self.cluster.now - self.started
        others = [_local_processes.Process(3, 4, self.cluster.now - self.cluster.EPOCH, line) for line in self.programs]
        return [*(_local_processes.Process(pid, parent, seconds, line) for pid, parent, line in lines), *others]

    def _move(self, _folder, commit):
        self.head, self.moved_to, self.moved_at = commit, commit, self.cluster.now

    def _local_logs(self, _home):
        switches = _local_agents.work_switches(_local_mac.agent_of(MAC)) if self.plist.exists() else None
        return {MAC: LocalLog(self.cluster.now, is_running=bool(self.pid), switches=switches)}

    def _checkout(self, folder, commit, revision):
        commit = self.head if commit == "HEAD" else commit
        # A commit ends with its number.
        position = "same" if commit == self.head else "behind" if commit[-4:] > self.head[-4:] else "ahead"
        branches = self.branch, revision if revision == self.branch else "main"
        history = self.moved_at, True, self.moved_to == self.head
        return _local_mac.Checkout(folder, self.head, *branches, self.has_edits, position, *history)

    def replacements(self):
        expand, getuid = os.path.expanduser, os.getuid
        return [
            (os, "getuid", lambda: getuid() if self.cluster.current else USER_ID),
            (os.path, "expanduser", lambda path: str(self.home) if path == "~" else expand(path)),
            (_launchd.Service, "status", lambda _service: self._status()),
            (_launchd.Service, "enable", lambda _service: None),
            (_local_agents, "validate", lambda _agent: None),
            (_launchd.Service, "unload", lambda _service: self.unload()),
            (_launchd.Service, "load", lambda _service: self.load()),
            (_local_logs, "read", self._local_logs),
            (_local_processes, "listing", self._listing),
            (_local_mac, "read_checkout", self._checkout),
            *((_mac_code, name, self._move) for name in ("fast_forward", "move_back")),
            (_mac_code, "_is_unlisted", lambda _folder, _commit: False),
            (_mac_code, "missing_packages", lambda *_arguments: self.missing_packages),
            (_local_mac, "is_on_tailscale", lambda host: bool(host["tailscale_address"])),
            (_mac_code, "check_imports", lambda _agent: None),
            (_mac_restart, "run_detached", _mac_restart.run),
        ]
