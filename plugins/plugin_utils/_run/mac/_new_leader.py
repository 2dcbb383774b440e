# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check what the controller has for a new cluster, and write the first agent of a Mac that is to lead it."""

import contextlib
import glob
import os
import plistlib
import shlex
import typing as t

from ....module_utils._cluster import api
from ....module_utils._node import address, command, files
from ....module_utils._observation.empty_machine import describe_origin
from ....module_utils._release import pythons
from ....module_utils._ringrift import launch, layout
from ..._base import _launchd, _regular_file
from ..._base._host import Host
from ..._desired import _ports
from ..._diagnosis import _mac_commands
from ..._facts import _facts, _features
from ..._hosts_file._types import Cluster
from ..._records._run_types import MacStart
from ..request import _controller
from ..request._controller import Code, Controller, LocalLeader
from . import _agent_prefix, _agent_setup, _clone, _local_agents, _local_logs, _local_mac, _mac_code
from ._local_agents import Agent

LABEL = "com.ringrift.p2p"
# The agent is modelled on that of RingRift's installer for a Mac.
_PATH = f"/opt/homebrew/bin:/usr/local/bin:{_local_agents.LAUNCHD_PATH}"
_LOG = "~/Library/Logs/RingRift/p2p.log"


def read_controller(
    cluster: Cluster, observations: _facts.Observations, is_setup: bool, may_run_code: bool
) -> Controller:
    """Return the facts about the controller. With `may_run_code`, the Mac's environment has to import RingRift."""
    agents, _error = _local_agents.read(os.path.expanduser("~"))
    controller = _controller.read_tokens(filter(None, (agent.token_file for agent in agents)))
    if any(map(_facts.has_started, observations.values())) and not (is_setup and not agents):
        return controller
    folder = folder_of(cluster)
    controller = controller._replace(code=_read_code(folder))
    name = cluster["preferred_leader"] or ""
    if name in cluster["hosts"] and _mac_commands.is_mac(name, cluster):
        with contextlib.suppress(_local_mac.Elsewhere):
            _local_mac.require_own_address(cluster["hosts"][name])
            return controller._replace(leader=_read_leader(cluster["hosts"][name], folder, controller, may_run_code))
    return controller


def folder_of(cluster: Cluster) -> str:
    """Return the folder `ai-service` of the operator's clone, if the hosts file is in one."""
    return os.path.realpath(cluster["source"]).removesuffix(f"/{layout.HOSTS_FILE}")


def _read_code(folder: str) -> Code | None:
    """Return the code of the checkout that holds the hosts file, if one does."""
    if not os.path.isfile(f"{folder}/{layout.SCRIPT}"):
        return None
    try:
        commit, top = _local_mac.git(folder, "rev-parse", "HEAD", "--show-toplevel").splitlines()
        url = _local_mac.git(folder, "config", "--get", "remote.origin.url")
        problem = _clone.why_not_pushed(folder, commit)
        origin = describe_origin(url, os.path.relpath(folder, top), _required_python(folder))
    except OSError, ValueError:
        return None
    features = _features.TODAY if os.path.isfile(f"{folder}/{layout.ACCESS_POLICY}") else _features.EARLIER
    return Code(origin, commit, features, problem)


def _required_python(folder: str) -> str:
    with contextlib.suppress(OSError):
        return pythons.requirement(_regular_file.read(f"{folder}/{pythons.PROJECT_FILE}").decode(errors="replace"))
    return ""


def _read_leader(host: Host, folder: str, controller: Controller, may_run_code: bool) -> LocalLeader:
    name, (agents, error) = host["name"], _local_agents.read(os.path.expanduser("~"))
    own = next((agent for agent in agents if agent.node == name), None)
    with contextlib.suppress(OSError):
        if (
            own
            and (status := own.service.status())
            and status.pid
            and _local_mac.request(own, host["port"], api.health)
        ):
            return LocalLeader(name, True, True, own.service_folder, "", (), ())
    obstacles = [error] if error else []
    for agent in agents:
        if problem := _why_unusable(agent, own, controller):
            unload = f"launchctl bootout gui/{os.getuid()}/{agent.service.label}"
            obstacles.append(f"{problem}. Run `{unload}`, and move that file away, so that a new agent is written")
    candidates = [f"{folder}/{environment}/bin/python" for environment in ("venv", ".venv")]
    python = next(filter(os.path.exists, candidates), candidates[0])
    if controller.code is None:
        obstacles.append(f"the hosts file is no link to {layout.HOSTS_FILE} in a clone of RingRift. Link it")
    elif problem := _python_problem(None if obstacles else own, python, folder, may_run_code):
        obstacles.append(f"{problem}. Give {folder}/venv a fitting Python, and install the requirements there")
    saved = [pattern.removesuffix("/*") for pattern in layout.SAVED_STATE if glob.glob(pattern, root_dir=folder)]
    move = f'cd {shlex.quote(folder)} && mv {" ".join(saved)} "$(mktemp -d ../old-cluster-state.XXXX)"'
    leftovers = [f"it has the saved peers and jobs of a former cluster. Run `{move}`"] if saved else []
    version = _local_logs.next_version(own.service_folder if own else folder)
    return LocalLeader(name, own is not None, False, folder, python, obstacles, leftovers, version)


def _why_unusable(agent: Agent, own: Agent | None, controller: Controller) -> str | None:
    """Return why an agent would not start the leader with the cluster's token."""
    path, host = agent.service.path, command.listening_host(agent.words)
    if agent is not own:
        return f"{path} starts another orchestrator"
    try:
        _local_agents.validate(agent)
    except OSError as exc:
        return str(exc).rpartition(". ")[0]
    has_host = any(word.partition("=")[0] == "--host" for word in agent.words)
    needs_tailscale = controller.code and controller.code.features.listens_on_tailscale_only
    if needs_tailscale and has_host and host != "auto" and not address.is_tailscale(host):
        return f"{path} has a --host with which RingRift does not start on Tailscale"
    if agent.inline_token or agent.token_file != controller.token_file:
        return f"{path} does not take its token from {controller.token_file}"
    return None


def _python_problem(agent: Agent | None, python: str, folder: str, may_run_code: bool) -> str | None:
    """Return why the interpreter of an agent, or else `python`, can't run the orchestrator."""
    words = [python, f"{folder}/{layout.SCRIPT}"]
    agent = agent or Agent(_service(), b"", python, words, {"PYTHONPATH": folder}, folder, None, None)
    python, required = agent.program[0] if agent.program else python, _required_python(folder)
    try:
        version = command.run([python, "-V"], _local_mac.REQUEST_TIMEOUT).output.strip().removeprefix("Python ")
        if not pythons.meets(version, required):
            return f"{python} is Python {version}, and RingRift needs {required}"
        if may_run_code and agent.program:
            _mac_code.check_imports(agent)
    except OSError as exc:
        return f"{python} does not exist" if isinstance(exc, FileNotFoundError) else str(exc)
    return None


def _service() -> _launchd.Service:
    return _launchd.Service(LABEL, os.path.expanduser(f"~/{_local_agents.FOLDER}/{LABEL}.plist"))


def write_agent(start: MacStart, keeps_healers: bool, kept_engines: t.Container[str] = ()) -> str:
    """Write the agent, and return its path. Raises OSError, also if that file exists.

    `kept_engines` has the switches of the engines that stay on. The others stay off after a removal, too.
    """
    folder, log, path = start["folder"], os.path.expanduser(_LOG), _service().path
    archive = _agent_setup.archive_path()
    variables = {"PATH": _PATH, "PYTHONPATH": folder, launch.COORDINATOR_VARIABLE: "true", launch.UPDATE_VARIABLE: "0"}
    if launch.RAFT_VARIABLE not in kept_engines:
        variables[launch.RAFT_VARIABLE] = "false"
    if launch.SWIM_VARIABLE not in kept_engines:
        variables["PYTHONPATH"] = f"{archive}:{folder}"
    if start["token_file"]:
        # The empty value overrides a former token in RingRift's `.env` files.
        variables.update({launch.TOKEN_FILE_VARIABLE: start["token_file"], launch.TOKEN_VARIABLE: ""})
    if not keeps_healers:
        variables.update(
            {
                **dict.fromkeys(launch.HEALER_SWITCHES, "0"),
                _agent_setup.ADDED_VARIABLE: " ".join(launch.HEALER_SWITCHES),
            }
        )
    options = ["--node-id", start["name"], "--port", str(start["port"]), "--ringrift-path", os.path.dirname(folder)]
    options += ["--peers", ",".join(f"http://{peer}" for peer in start["peers"])] if start["peers"] else []
    plist: dict[str, t.Any] = {
        "Label": LABEL,
        "RunAtLoad": True,
        "KeepAlive": True,
        "WorkingDirectory": folder,
        "EnvironmentVariables": variables,
        # Without the last option, the lock of a crashed process would block the next start.
        "ProgramArguments": [start["python"], f"{folder}/{layout.SCRIPT}", *options, "--force-supervisor"],
        "StandardOutPath": log,
        "StandardErrorPath": log,
    }
    if os.path.lexists(path):
        raise FileExistsError(f"{path} has appeared since the check")
    for file in (path, log, archive):
        os.makedirs(os.path.dirname(file), exist_ok=True)
    files.write(archive, _ports.without_swim())
    files.write(path, plistlib.dumps(_agent_prefix.added(plist, start["name"]), sort_keys=False), 0o644)
    return path
