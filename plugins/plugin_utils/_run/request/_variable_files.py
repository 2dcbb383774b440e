# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find files in `group_vars` and `host_vars` that have settings of the collection, but that Ansible does not read."""

import contextlib
import pathlib
import re
import typing as t

from ansible import constants as C
from ansible.utils.display import Display

from ..._base._module_action import Variables
from ..._base._name_matching import NameMatcher
from ..._base._settings import Settings

display = Display()

_SETTING = re.compile(r"^((?:p2p|orchestrator)_\w+) *:[ \t]*([^#\n]*)", re.MULTILINE)
# If a run missed one of these settings, it would change what the operator has told it to leave alone.
_HOLDING_SETTINGS = ("p2p_paused", "p2p_maintenance")
_OFF = ("", "false", "no", "off", "null", "~", "0")
_MAX_CHARACTERS = 65536


class IgnoredFile(t.NamedTuple):
    """A file that Ansible ignores, the reason, and the settings in it."""

    path: pathlib.Path
    reason: str
    settings: dict[str, str]


def checked(settings: Settings, task_vars: Variables, hosts: t.Iterable[str]) -> Settings:
    """Warn about each ignored file, and return the settings. They are paused if such a file asks for restraint."""
    groups = task_vars.get("groups") or {}
    folders = filter(None, (task_vars.get("inventory_dir"), task_vars.get("playbook_dir")))
    names = {"group_vars": {*groups}, "host_vars": {*hosts, *groups.get("all", ()), "localhost"}}
    for folder in dict.fromkeys(pathlib.Path(str(folder)) for folder in folders):
        for file in (file for kind, known in names.items() for file in ignored_files(folder / kind, known)):
            message = f"Ansible ignores {file.path}, because {file.reason}"
            holding = [name for name in _HOLDING_SETTINGS if file.settings.get(name, "").lower() not in _OFF]
            if holding and not settings["p2p_paused"]:
                settings = {**settings, "p2p_paused": f"{message}. It sets {holding[0]}, so merge, rename or remove it"}
            else:
                display.warning(f"{message}. It sets {', '.join(file.settings)}.")
    return settings


def ignored_files(folder: pathlib.Path, known: t.Collection[str]) -> t.Iterator[IgnoredFile]:
    """Yield the files that another one hides, or whose name resembles one of the `known` hosts or groups."""
    matcher, extensions = NameMatcher(known, in_text=True), ["", *C.YAML_FILENAME_EXTENSIONS]
    for path in sorted(folder.glob("[!.]*")):
        name = path.stem if path.suffix in extensions and path.name not in known else path.name
        if name in known:
            candidates = (folder / f"{name}{extension}" for extension in extensions)
            used = next((candidate for candidate in candidates if candidate.exists() or candidate == path), path)
            reason = None if used == path else f"it only reads {used.name}"
        elif re.search(r"(~|\.(bak|orig|old|example|sample|disabled|off|swp))$", path.name):
            reason = None
        else:
            match = matcher.match(name.partition(".y")[0])
            intended = match.name or next(iter(match.suggestions), None)
            reason = f"its name is not {intended}.yml" if intended else None
        settings = _settings_in(path) if reason else {}
        if reason and settings:
            yield IgnoredFile(path, reason, settings)


def _settings_in(path: pathlib.Path) -> dict[str, str]:
    settings: dict[str, str] = {}
    for file in sorted(path.rglob("*")) if path.is_dir() else [path]:
        with contextlib.suppress(OSError):
            text = file.read_text("utf-8", "replace")[:_MAX_CHARACTERS] if file.is_file() else ""
            settings.update((name, value.strip(" \t\r\"'")) for name, value in _SETTING.findall(text))
    return settings
