# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pack the report of a run into an archive."""

import json
import os
import pathlib
import platform
import re
import stat
import typing as t

import jinja2
import yaml
from ansible.errors import AnsibleActionFail
from ansible.release import __version__ as ansible_version

from ..._base import _regular_file
from ..._base._module_action import ActionResult, Variables
from ..._report import _evidence, _report_files, _support_bundle
from ..request import _task_context

_RUN_ID = re.compile(r"[0-9][0-9A-Za-z._-]*\Z")
_COLLECTION = pathlib.Path(__file__).resolve().parents[4]


class Bundle(_task_context.ControllerAction):
    """Reads the files that a run wrote on the controller."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        settings = _task_context.validated_settings(self, task_vars)
        directory = _report_files.directory_of(settings)
        run = settings["p2p_run"] or _report_files.newest_run(directory)
        folder = os.path.join(directory, run or "")
        if not run or not _RUN_ID.match(run) or not os.path.isdir(folder):
            raise AnsibleActionFail(
                f"there is no run {run or ''} in {directory}. Choose another run with p2p_run, another folder with "
                "p2p_reports_directory, or create a report: `ansible-playbook ringrift.p2p.diagnose`"
            )
        omitted: list[str] = []
        hosts_file = None
        if task_vars.get("p2p_hosts_file"):
            path = os.path.expanduser(_task_context.hosts_file_path(self, task_vars))
            try:
                hosts_file = _regular_file.read(path).decode("utf-8", "replace")
            except OSError as exc:
                omitted.append(f"{_support_bundle.HOSTS_FILE}: {exc}")
        else:
            omitted.append(f"{_support_bundle.HOSTS_FILE}: the inventory does not refer to a hosts file")
        files = {**_read_files(folder, omitted), "versions.json": _versions()}
        files.update(_read_files(directory, omitted, ["audit.jsonl"], _support_bundle.MAX_AUDIT_BYTES))
        evidence = _read_files(os.path.join(folder, _evidence.FOLDER), omitted)
        name = f"p2p-support-{run}"
        target = os.path.join(directory, f"{name}.tar.gz")
        bundle = _support_bundle.build(name, files, evidence, hosts_file, settings["p2p_mask_addresses"], omitted)
        try:
            changed = not (os.path.isfile(target) and _regular_file.read(target) == bundle.archive)
            if changed and not self._task.check_mode:
                _report_files.write_private(target, bundle.archive)
        except OSError as exc:
            raise AnsibleActionFail(f"the bundle can't be written to {directory}: {exc}") from exc
        lines = _support_bundle.lines(target, bundle)
        return {
            "changed": changed,
            "path": target,
            "bytes": len(bundle.archive),
            "contents": bundle.sizes,
            "lines": lines,
        }


def _read_files(
    folder: str, omitted: list[str], names: t.Sequence[str] | None = None, tail_bytes: int | None = None
) -> dict[str, bytes]:
    """Read the regular files of a folder. With `tail_bytes`, read only the end of each, in whole lines."""
    contents: dict[str, bytes] = {}
    remaining_bytes = _support_bundle.MAX_BYTES
    for name in sorted(os.listdir(folder) if names is None and os.path.isdir(folder) else names or ()):
        path = os.path.join(folder, name)
        try:
            status = os.lstat(path)
            if not stat.S_ISREG(status.st_mode):
                continue
            size = min(status.st_size, tail_bytes or status.st_size)
            if size > remaining_bytes:
                omitted.append(f"{name}: {size} bytes, which exceeds the bundle's limit of {_support_bundle.MAX_BYTES}")
                continue
            remaining_bytes -= size
            with open(path, "rb") as stream:
                stream.seek(status.st_size - size)
                content = stream.read(size)
            contents[name] = content if size == status.st_size else content.partition(b"\n")[2]
        except OSError as exc:
            omitted.append(f"{name}: {exc.strerror}")
    return contents


def _versions() -> bytes:
    versions = {
        "ansible-core": ansible_version,
        "ringrift.p2p": _collection_version(),
        "python": platform.python_version(),
        "system": platform.platform(),
        "jinja2": jinja2.__version__,
        "pyyaml": yaml.__version__,
    }
    return (json.dumps(versions, indent=2) + "\n").encode("utf-8")


def _collection_version() -> str | None:
    """Return the version from the manifest of an installed collection, or from the galaxy.yml of a checkout."""
    for name, part in (("MANIFEST.json", "collection_info"), ("galaxy.yml", None)):
        try:
            content = yaml.safe_load((_COLLECTION / name).read_text(encoding="utf-8"))
            return str((content[part] if part else content)["version"])
        except OSError, ValueError, KeyError, TypeError, yaml.YAMLError:
            continue
    return None
