# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the scheduled check that the collection has installed, and find out whether it can still run."""

import contextlib
import itertools
import os
import plistlib
import re
import shlex
import typing as t
from pathlib import Path
from xml.parsers.expat import ExpatError

from ...module_utils._ringrift.layout import WEBHOOK_URL_FILE
from . import _schedule, _schedulers
from ._schedule import Controller, Origin
from ._webhook import SCHEDULED_VARIABLE

_CHAT_ON = ["-e", "p2p_notify=true"]


class Job(t.NamedTuple):
    """The installed check. `controller` is how it starts."""

    controller: Controller
    minutes: int
    # Releases before 6.0.0 did not record this, and decided about the chat when they installed the job.
    origin: Origin | None
    is_loaded: bool


def read(this: Controller) -> Job | None:
    """Return the job, or None if there is none, or only a line that the operator has written."""
    with contextlib.suppress(OSError, ValueError, LookupError, TypeError, ExpatError):
        if this.is_mac and (agent := _schedulers.Agent(this)).content:
            plist = plistlib.loads(agent.content)
            minutes = 60 // (len(plist["StartCalendarInterval"]) or 1)
            return _parsed(this, plist["ProgramArguments"][2], minutes, agent.is_loaded())
        for marker, line in itertools.pairwise(_schedulers.read_crontab().splitlines()):
            if marker == _schedule.CRON_MARKER and (match := re.fullmatch(r"(?:\*/(\d+)|0) \* \* \* \* (.*)", line)):
                return _parsed(this, match[2].replace("\\%", "%"), int(match[1] or 60), is_loaded=True)
    return None


def _parsed(this: Controller, command: str, minutes: int, is_loaded: bool) -> Job:
    """Return the job with this result of `_schedule.command`. Raises ValueError for any other command."""
    _cd, folder, *words, _log, errors = shlex.split(command)
    if words[:3] != ["&&", "exec", "env"] or errors != "2>&1":
        raise ValueError(command)
    position = words.index(_schedule.PLAYBOOK)
    variables = dict(word.split("=", 1) for word in words[3 : position - 1] if "=" in word)
    options = shlex.join(words[position + 1 :])
    controller = this._replace(
        folder=folder, ansible_playbook=words[position - 1], options=options, environment=variables
    )
    origin = next((name for name in t.get_args(Origin) if name == variables.get(SCHEDULED_VARIABLE)), None)
    return Job(controller, minutes, origin, is_loaded)


def faults(job: Job) -> list[str]:
    """Return why the job can't run."""
    paths = [*_schedule.named_paths(job.controller), *_interpreter_of(job.controller.ansible_playbook)]
    missing = [path for path in dict.fromkeys(paths) if not os.path.exists(path)]
    # A missing folder explains the paths below it.
    missing = [path for path in missing if not any(path.startswith(f"{other}/") for other in missing)]
    found = [f"it names {path}, which does not exist" for path in missing]
    return found if job.is_loaded else ["launchd has not loaded it", *found]


def _interpreter_of(program: str) -> list[str]:
    """Return the interpreter in a script's first line. An upgrade of Python may have removed it."""
    with contextlib.suppress(OSError), open(program, "rb") as stream:
        return [os.fsdecode(path) for path in re.findall(rb"\A#!\s*(/\S+)", stream.readline(1000))]
    return []


def renewed(job: Job, this: Controller) -> Controller:
    """Return how the job starts from now on. It keeps each of its paths that still exists, also in a moved folder."""
    former = job.controller

    def moved(text: str) -> str:
        return text if os.path.isdir(former.folder) else text.replace(f"{former.folder}/", f"{this.folder}/")

    def exists(controller: Controller) -> bool:
        return all(map(os.path.exists, _schedule.named_paths(controller)))

    folder = former.folder if os.path.isdir(former.folder) else this.folder
    start = this._replace(folder=folder, options="", environment={})
    if not faults(job._replace(is_loaded=True)):
        start = start._replace(ansible_playbook=former.ansible_playbook)
    variables = {name: moved(value) for name, value in former.environment.items()}
    kept = {name: value for name, value in variables.items() if exists(start._replace(environment={name: value}))}
    lost = {name: this.environment.get(name, "") for name in variables.keys() - kept}
    words = [moved(word) for word in shlex.split(former.options)]
    if not exists(start._replace(options=shlex.join(words))):
        words = [*shlex.split(this.options), *(words[-2:] if "p2p_notify=" in words[-1] else ())]
    if job.origin is None and words[-2:] == _CHAT_ON:
        words = words[:-2]
    # The trial needs the rest of this run's environment.
    others = {name: value for name, value in this.environment.items() if name not in _schedule.KEPT_VARIABLES}
    path = f"{os.path.dirname(start.ansible_playbook)}:{kept.get('PATH', '')}"
    return start._replace(options=shlex.join(words), environment={**others, **kept, **lost, "PATH": path})


def was_silenced(job: Job, installed_at: float) -> bool:
    """Return whether a job of an earlier release leaves out a webhook file that already existed at its installation."""
    has_chat = shlex.split(job.controller.options)[-2:] == _CHAT_ON
    with contextlib.suppress(OSError):
        return not (job.origin or has_chat) and Path(WEBHOOK_URL_FILE).expanduser().stat().st_mtime < installed_at
    return False
