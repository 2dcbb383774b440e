# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the launchd agent or the cron line that runs the scheduled check."""

import itertools
import os
import plistlib
import re
import shlex
import typing as t

from .._base import _ansible_warnings, _booleans
from ._webhook import SCHEDULED_VARIABLE
from .chat._terminal import LOCATING_VARIABLES

LABEL = "ringrift.p2p.check"
LOG = "p2p-checks.log"
MINUTES = (5, 6, 10, 12, 15, 20, 30, 60)
# With this variable, a diagnosis copies models until so many seconds after its start. launchd starts no check while
# another one runs, and a copy that hangs can take that time again, so it is less than half of the interval.
COPY_VARIABLE, COPY_SHARE = "P2P_COPY_SECONDS", 0.45
# macOS denies background jobs these folders of the user's home.
PRIVATE_FOLDERS = ("Desktop", "Documents", "Downloads")
# A scheduler starts with an empty environment.
KEPT_VARIABLES = (*LOCATING_VARIABLES, "SSL_CERT_DIR", "SSL_CERT_FILE")
_FILE_VARIABLES = ("ANSIBLE_CONFIG", "ANSIBLE_INVENTORY", "ANSIBLE_VAULT_PASSWORD_FILE", "P2P_DISTRIBUTED_HOSTS")
# Earlier releases wrote the cron line with Ansible's module, which puts this line above it.
CRON_MARKER = "#Ansible: ringrift.p2p check"
_RUNS_CHECK = re.compile(r"\s*[^#\s].*(ringrift\.p2p\.diagnose|playbooks/diagnose\.yml)")
Alerting = t.Literal["file", "settings", "off", "nobody"]
# A run that starts a training, or the playbook `schedule`.
Origin = t.Literal["run", "operator"]
PLAYBOOK = "ringrift.p2p.diagnose"


class Controller(t.NamedTuple):
    """How this run was started."""

    is_mac: bool
    uid: int
    home: str
    folder: str
    ansible_playbook: str
    # The run's -i and -e @FILE options, and any switch for the chat, as shell words.
    options: str
    environment: t.Mapping[str, str]


def interval_minutes(interval: float) -> int:
    """Return the minutes between checks, or 0 for none. Raises ValueError if no scheduler has such an interval."""
    if interval and interval / 60 not in MINUTES:
        allowed = ", ".join(map(str, MINUTES))
        raise ValueError(f"p2p_check_interval is {interval:g} s; expected 0, or one of {allowed} minutes, such as 15m")
    return round(interval / 60)


def named_paths(controller: Controller) -> list[str]:
    """Return the files and folders that the command of the check names."""
    words = shlex.split(controller.options)
    # An inventory with a comma is a list of hosts.
    paths = [word for option, word in itertools.pairwise(words) if option == "-i" and "," not in word]
    paths += [word[1:] for word in words if word.startswith("@")]
    paths += [path for name in _FILE_VARIABLES for path in controller.environment.get(name, "").split(",") if path]
    expanded = (re.sub(r"^~(?=/)", lambda _: controller.home, path) for path in paths)
    return [
        controller.folder,
        controller.ansible_playbook,
        *(os.path.join(controller.folder, path) for path in expanded),
    ]


def require_readable(controller: Controller, other_paths: t.Iterable[str]) -> None:
    """Raise ValueError if macOS hides a path from a scheduled job. A trial from the terminal would not show that."""
    private = tuple(os.path.realpath(f"{controller.home}/{name}") + "/" for name in PRIVATE_FOLDERS)
    paths = [*named_paths(controller), *other_paths] if controller.is_mac else []
    # A link may lie in such a folder, or lead into one.
    places = (place for path in paths for place in (_with_real_folder(path), os.path.realpath(path)))
    if hidden := list(dict.fromkeys(place for place in places if f"{place}/".startswith(private))):
        raise ValueError(
            f"macOS does not let a scheduled check read {', '.join(hidden)}. Move it, for example to your home folder."
        )


def _with_real_folder(path: str) -> str:
    folder, name = os.path.split(os.path.abspath(path))
    return os.path.join(os.path.realpath(folder), name)


def copy_seconds(environment: t.Mapping[str, str]) -> int:
    """Return for how long a diagnosis with this environment may copy models."""
    text = environment.get(COPY_VARIABLE, "")
    return int(text) if text.isdecimal() else 0


def is_scheduled_check(environment: t.Mapping[str, str]) -> bool:
    """Return whether a scheduler, or the trial of a schedule, has started the run with this environment."""
    return COPY_VARIABLE in environment


def command(controller: Controller, minutes: int = 30, origin: Origin = "operator") -> str:
    """Return the shell command of the check."""
    environment = controller.environment
    variables = {name: environment[name] for name in KEPT_VARIABLES if environment.get(name)}
    # SSH may need a proxy command from there. Cron limits the length of a line.
    folders = [*environment.get("PATH", "").split(":"), "/usr/bin", "/bin"]
    variables["PATH"] = ":".join(dict.fromkeys(path for path in folders if os.path.isabs(path) and os.path.isdir(path)))
    # Ansible refuses to run without a UTF-8 locale.
    variables["LC_ALL"] = "en_US.UTF-8" if controller.is_mac else "C.UTF-8"
    variables[COPY_VARIABLE] = str(round(60 * minutes * COPY_SHARE))
    variables[SCHEDULED_VARIABLE] = origin
    variables.update(_ansible_warnings.variables({}))
    words = ["exec", "env", *(f"{name}={value}" for name, value in variables.items())]
    if controller.is_mac:
        # An idle Mac would go to sleep in the middle of a copy.
        words += ["caffeinate", "-i"]
    words += [controller.ansible_playbook, PLAYBOOK, *shlex.split(controller.options)]
    return (
        f"cd {shlex.quote(controller.folder)} && {shlex.join(words)} >>{shlex.quote(f'{controller.home}/{LOG}')} 2>&1"
    )


def agent(shell_command: str, minutes: int) -> bytes:
    """Return the property list of the launchd agent."""
    # Unlike StartInterval, a calendar interval catches up on a check that was due during sleep.
    times = [{"Minute": minute} for minute in range(0, 60, minutes)]
    return plistlib.dumps(
        {"Label": LABEL, "ProgramArguments": ["/bin/sh", "-c", shell_command], "StartCalendarInterval": times}
    )


def edit_crontab(controller: Controller, crontab: str, shell_command: str, minutes: int) -> tuple[str, list[str]]:
    """Return the crontab with one check of this cluster, or with none for 0 minutes, and a note for each other check.

    A second check would count one moment twice, so the operator's own line for this cluster is commented out.
    """
    # Cron turns a percent sign into a line break.
    job = shell_command.replace("%", "\\%")
    entry = [CRON_MARKER, f"{f'*/{minutes}' if minutes < 60 else '0'} * * * * {job}"] if minutes else []
    lines, notes = [], []
    remaining = iter(crontab.splitlines())
    for line in remaining:
        if line == CRON_MARKER:
            following = next(remaining, "")
            lines += entry if _RUNS_CHECK.match(following) else [*entry, following]
            entry = []
        elif not _RUNS_CHECK.match(line):
            lines.append(line)
        elif _checks_other_cluster(controller, line):
            lines.append(line)
            notes.append("Your crontab has another check, with a different folder or inventory. It stays.")
        else:
            lines.append(f"# Replaced by ringrift.p2p.schedule: {line}")
            notes.append("Your own cron line for this check is now commented out.")
    return "".join(f"{line}\n" for line in (*lines, *entry)), notes


def has_check(crontab: str) -> bool:
    """Return whether a crontab runs a check."""
    return any(map(_RUNS_CHECK.match, crontab.splitlines()))


def _checks_other_cluster(controller: Controller, line: str) -> bool:
    """Return whether a cron line names an existing folder or an inventory that this run does not use."""

    def paths(option: str, text: str) -> set[str]:
        matches = re.findall(rf"""(?:^|\s)(?:{option})[\s=]+(?:'([^']*)'|"([^"]*)"|([^\s;&]+))""", text)
        expanded = (re.sub(r"^(~|\$HOME|\$\{HOME\})", lambda _: controller.home, "".join(parts)) for parts in matches)
        return {os.path.realpath(os.path.join(controller.folder, path)) for path in expanded}

    other_folders = paths("cd", line) - {os.path.realpath(controller.folder)}
    other_inventories = paths("-i|--inventory", line) - paths("-i", controller.options)
    return any(map(os.path.exists, other_folders | other_inventories))


def alerting(variables: t.Mapping[str, object], typed: t.Mapping[str, object], has_file: bool) -> Alerting:
    """Return where the check finds whom to alert. `typed` are the variables after -e.

    Raises ValueError if a URL is typed.
    """
    names = ("p2p_heartbeat_url", "p2p_notify")
    with_url = [name for name in names if _switch_of(typed.get(name)) is None]
    if with_url:
        raise ValueError(f"A URL must not be part of a scheduled command. Set {' and '.join(with_url)} in group_vars.")
    if has_file if variables.get("p2p_notify") is None else _switch_of(variables["p2p_notify"]):
        return "file"
    if any(_switch_of(variables.get(name)) is not False for name in names):
        return "settings"
    return "nobody" if variables.get("p2p_notify") is None else "off"


def chat_option(typed: t.Mapping[str, object]) -> list[str]:
    """Return the option that keeps a `p2p_notify` which was typed after -e. The check reads all others when it runs."""
    return ["-e", f"p2p_notify={str(_switch_of(typed['p2p_notify'])).lower()}"] if "p2p_notify" in typed else []


def _switch_of(value: object) -> bool | None:
    """Return whether a setting is on or off, or None if it is a URL or a template for one."""
    text = "" if value is None else str(value)
    return False if _booleans.means_none(text) else _booleans.parse_boolean(text)
