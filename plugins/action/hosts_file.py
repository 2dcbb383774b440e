# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import fcntl
import hashlib
import os
import shlex
import shutil
import tempfile
import time
import typing as t

from ansible.errors import AnsibleActionFail

from ..module_utils._node.changes import Change, with_kinds
from ..plugin_utils._base import _changes, _regular_file, _settings, _text
from ..plugin_utils._base._module_action import ActionResult, Variables
from ..plugin_utils._base._task_results import HostsFileResult
from ..plugin_utils._hosts_file import _hosts_edit, _parser, _spelling, _values
from ..plugin_utils._run.request._task_context import ControllerAction

OPTIONS = {
    "path": {"type": "path", "required": True},
    "edits": {"type": "dict", "required": True},
    "content": {"type": "str"},
    "modified": {"type": "float"},
    "voters": {"type": "list", "elements": "str"},
    "preferred_leader": {"type": "str"},
    "spelling": {"type": "bool", "default": False},
    "backup": {"type": "bool", "default": True},
    "force_backup": {"type": "bool", "default": False},
    "digest": {"type": "str"},
    "return_content": {"type": "bool", "default": False},
}


def edit_faults(edits: t.Mapping[str, object]) -> list[str]:
    """The edits that would make the file invalid, such as a quoted boolean or an invalid port."""
    return [
        f"edits.{name}.{key}: {fault}"
        for name, values in edits.items()
        if isinstance(values, dict)
        for key, value in values.items()
        if (fault := _values.validate_value(key, value))
    ]


def read(path: str, digest: str | None) -> bytes:
    """The content of the file. Raises AnsibleActionFail if it can't be read or has another digest."""
    try:
        content = _regular_file.read(path)
    except OSError as exc:
        raise AnsibleActionFail(
            f"{path} cannot be read: {exc.strerror}. Give the path of the cluster's distributed_hosts.yaml."
        ) from exc
    if digest and hashlib.sha256(content).hexdigest() != digest:
        raise AnsibleActionFail(
            f"{path} is not the file any more that the edits were planned from; nothing was written. Run again, to "
            f"start from what it says now."
        )
    return content


def valid_content(text: str) -> bytes:
    """Return a new content for the file. Raises AnsibleActionFail unless it is a hosts file with members."""
    try:
        cluster = _parser.parse(text.encode(), "the new content", {})
    except _parser.ClusterFileError as exc:
        raise AnsibleActionFail(f"Nothing was written. {exc}") from exc
    if not any(host["belongs"] for host in cluster["hosts"].values()):
        raise AnsibleActionFail("Nothing was written, because the new content lists no member of the cluster.")
    return text.encode()


def refuse_older(path: str, modified: float) -> None:
    """Raise AnsibleActionFail if the file was edited after `modified`, because that edit would be lost."""
    age = os.stat(path).st_mtime - modified
    if age > 0:
        raise AnsibleActionFail(
            f"Nothing was written, because the new content is {_text.format_duration(age)} older than {path}. To "
            f"replace your file anyway, run `touch -t 199901010000 {shlex.quote(path)}` first."
        )


def replace(path: str, before: bytes, after: bytes, backup: bool, modified: float | None = None) -> str | None:
    """Replaces the content ``before`` with ``after`` in one step, keeping mode and owner. Returns the backup's path.

    Raises AnsibleActionFail if the file has another content by now, and OSError if it can't be written. In both cases
    it stays as it is.
    """
    path = os.path.realpath(path)
    with open(path, "rb") as held:
        # This lock only stops other runs of this plugin. Other writers are noticed by the changed content.
        fcntl.flock(held, fcntl.LOCK_EX)
        status = os.stat(path)
        if not os.path.samestat(status, os.fstat(held.fileno())) or held.read() != before:
            raise AnsibleActionFail(
                f"{path} has been changed by somebody else since it was read; nothing was written. Run again, to start "
                f"from what it says now."
            )
        if not status.st_mode & 0o222:
            # Root could still replace it, but somebody made it read-only for a reason.
            raise AnsibleActionFail(f"{path} is read-only; nothing was written. `chmod u+w {path}` lets runs edit it.")
        handle, temporary = tempfile.mkstemp(
            prefix=os.path.basename(path) + ".", suffix=".tmp", dir=os.path.dirname(path)
        )
        try:
            with os.fdopen(handle, "wb") as stream:
                stream.write(after)
                stream.flush()
                os.fsync(stream.fileno())
            if os.geteuid() == 0:
                os.chown(temporary, status.st_uid, status.st_gid)
            os.chmod(temporary, status.st_mode & 0o7777)
            if modified is not None:
                os.utime(temporary, (modified, modified))
            backup_file = _back_up(path) if backup else None
            if _regular_file.read(path) != before:
                raise AnsibleActionFail(
                    f"{path} has been changed by somebody else while it was edited; nothing was written. Run again."
                )
            os.replace(temporary, path)
        except BaseException:
            os.unlink(temporary)
            raise
    return backup_file


def _back_up(path: str) -> str:
    stamp = time.strftime("%Y%m%dT%H%M%S", time.gmtime())
    number = 0
    while True:
        name = f"{path}.{stamp}{f'-{number}' if number else ''}.bak"
        try:
            os.close(os.open(name, os.O_CREAT | os.O_EXCL | os.O_WRONLY, 0o600))
        except FileExistsError:
            number += 1
            continue
        shutil.copy2(path, name)
        return name


class ActionModule(ControllerAction):
    """Edits the operator's hosts file on the controller."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        _validation, arguments = self.validate_argument_spec(OPTIONS)
        arguments = _settings.to_builtin(arguments)
        path, edits = os.path.abspath(arguments["path"]), arguments["edits"]
        faults = edit_faults(edits)
        if faults:
            raise AnsibleActionFail("\n".join(["The edits cannot be made:", *(f"  {fault}" for fault in faults)]))
        before = read(path, arguments["digest"])
        content = before if arguments["content"] is None else valid_content(arguments["content"])
        modified = arguments["modified"]
        if modified is not None and content != before:
            refuse_older(path, modified)
        content, corrections = _spelling.correct_file(content) if arguments["spelling"] else (content, [])
        try:
            edited = _hosts_edit.edit(content, edits, path, arguments["voters"], arguments["preferred_leader"])
        except _hosts_edit.HostsEditError as exc:
            raise AnsibleActionFail(str(exc)) from exc
        corrected: list[_hosts_edit.KeyChange] = [
            {"host": None, "key": item["path"], "line": item["line"], "before": item["before"], "after": item["after"]}
            for item in corrections
        ]
        changes = sorted([*corrected, *edited.changes], key=lambda change: change["line"])

        result: HostsFileResult = {
            "changed": edited.content != before,
            "path": path,
            "changes": changes,
            "done": [
                Change(
                    f"hosts file, {'.'.join(filter(None, (item['host'], item['key'])))}: "
                    f"{_values.format_value(item['before'])} → {_values.format_value(item['after'])}",
                    "hosts_file_edited",
                )
                for item in changes
            ],
            "done_on": _changes.CONTROLLER,
            "digest": hashlib.sha256(edited.content).hexdigest(),
            "backup_file": None,
        }
        if arguments["return_content"]:
            result["content"] = edited.content.decode("utf-8")
        if self._task.diff:
            result["diff"] = {
                "before": before.decode("utf-8"),
                "after": edited.content.decode("utf-8"),
                "before_header": path,
                "after_header": path,
            }
        if (result["changed"] or arguments["force_backup"]) and not self._task.check_mode:
            # An unchanged file keeps its date, because gossip spreads the newest copy.
            modified = modified if result["changed"] else os.stat(path).st_mtime
            try:
                result["backup_file"] = replace(path, before, edited.content, arguments["backup"], modified)
            except OSError as exc:
                raise AnsibleActionFail(
                    f"{exc.filename or path} cannot be written: {exc.strerror}. {path} was left as it is; give this "
                    f"user the right to write there."
                ) from exc
        if arguments["content"] is not None:
            backup = f"; the backup is {result['backup_file']}" if result["backup_file"] else ""
            verb = "would be replaced" if self._task.check_mode else "replaced"
            result["done"].append(f"{path}: {verb if result['changed'] else 'has this content already'}{backup}")
        return with_kinds(result)
