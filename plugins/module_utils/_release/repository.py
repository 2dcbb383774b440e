# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs git in a checkout, as the checkout's owner and with that user's configuration, but without hooks."""

from __future__ import annotations

import contextlib
import os
import pwd
import shlex
import typing as t

from .._node import command, secrets
from .._node.files import Files
from .._node.users import user_name
from . import installed, ownership
from .layout import ReleaseError

GIT_TIMEOUT = 120.0
_GIT_SETTINGS = (
    "safe.directory=*",
    "core.fsmonitor=false",
    "core.hooksPath=/dev/null",
    "core.quotePath=false",
    "log.showSignature=false",
)
# Read-only commands must not write the index. Git LFS downloads are skipped, because no code is stored there.
_GIT_ENVIRONMENT = {"GIT_OPTIONAL_LOCKS": "0", "GIT_TERMINAL_PROMPT": "0", "GIT_LFS_SKIP_SMUDGE": "1"}
# This many file names fit on any command line.
_NAMES_PER_COMMAND = 200


def work_tree(files: Files, path: str) -> str | None:
    """Return the work tree of the git checkout that contains `path`, looking at most two folders up."""
    parent = os.path.dirname(path)
    candidates = (path, parent, os.path.dirname(parent))
    return next((folder for folder in candidates if files.exists(os.path.join(folder, ".git"))), None)


def listed(names: t.Sequence[str]) -> str:
    """Return the first of these file names, for a message."""
    return ", ".join(names[: installed.MAX_REPORTED_CHANGES])


class Repository:
    """The git checkout that contains `path`. All methods raise ReleaseError, with the last lines of git's output."""

    def __init__(self, path: str, files: Files | None = None) -> None:
        self.path, self.files = path, files or Files("/")
        tree = work_tree(self.files, path)
        if tree is None:
            raise ReleaseError(f"{path} is not in a git checkout")
        self.tree, self.root = tree, os.path.realpath(self.files.real(tree))
        try:
            self.actor = installed.actor_for(self.files, self.tree, f"{self.tree}/.git")
        except PermissionError as exc:
            raise ReleaseError(str(exc)) from exc

    def git(
        self,
        *arguments: str,
        timeout: float = GIT_TIMEOUT,
        environment: t.Mapping[str, str] | None = None,
        strip: bool = True,
        input_text: str | None = None,
    ) -> str:
        """Run a git command, and return its output. `environment` is added to git's usual environment."""
        result = self._run(arguments, timeout, environment or {}, input_text)
        if result.status:
            if "safe.directory" in result.errors:
                raise ReleaseError(
                    f"{self.tree} has files of several users, which git before 2.38 refuses. Allow it on the node with "
                    f"`git config --system --add safe.directory {self.tree}`"
                )
            # If git can't read the repository, its own message is often misleading.
            self.check_access()
            # Anything that git prints after an empty line is general advice.
            errors = result.errors.strip().partition("\n\n")[0]
            lines = [line.strip() for line in errors.splitlines()] if errors else [f"status {result.status}"]
            raise ReleaseError(f"{self.tree}: git {arguments[0]}: {secrets.mask_text(' / '.join(lines[-4:]))}")
        return result.output.strip() if strip else result.output

    def git_on_files(self, arguments: t.Sequence[str], names: t.Sequence[str]) -> list[str]:
        """Run a git command on any number of files, and return the entries of its output."""
        entries = []
        for start in range(0, len(names), _NAMES_PER_COMMAND):
            chunk = names[start : start + _NAMES_PER_COMMAND]
            output = self.git(*arguments, "--", *chunk, environment={"GIT_LITERAL_PATHSPECS": "1"}, strip=False)
            entries += output.split("\0" if "-z" in arguments else "\n")[:-1]
        return entries

    def _run(
        self, arguments: t.Sequence[str], timeout: float, environment: t.Mapping[str, str], input_text: str | None
    ) -> command.CommandResult:
        options = [argument for setting in _GIT_SETTINGS for argument in ("-c", setting)]
        variables = {**installed.clean_environment(), **_GIT_ENVIRONMENT, **environment}
        with contextlib.suppress(KeyError):
            variables["HOME"] = pwd.getpwuid(self.actor.uid or os.geteuid()).pw_dir
        argv = ["git", *options, "-C", self.files.real(self.tree), *arguments]
        try:
            return command.run(argv, timeout, environment=variables, actor=self.actor, input_text=input_text)
        except OSError as exc:
            raise ReleaseError(f"{self.tree}: git {arguments[0]}: {exc}") from exc

    def git_path(self, name: str) -> str:
        """Return the path of a file of the repository."""
        return os.path.join(self.root, self.git("rev-parse", "--git-path", name))

    def check_access(self, names: t.Iterable[str] = ()) -> ownership.Survey:
        """Return what root must give to the owner before git can change the repository and these files.

        Raises ReleaseError if that would not be enough.
        """
        if not self.actor.uid:
            return ownership.Survey([], [], [])
        result = self._run(("rev-parse", "--git-dir", "--git-common-dir"), GIT_TIMEOUT, {}, None)
        folders = [".git"] if result.status else result.output.splitlines()
        repositories = {os.path.realpath(os.path.join(self.root, folder)) for folder in folders}
        found = ownership.survey(repositories, names, self.root, self.actor)
        if found.blocked:
            raise ReleaseError(
                f"{self.tree} belongs to {user_name(self.actor.uid)}, who can't use {listed(found.blocked[:3])}. "
                f"Correct that on the node, for example with `{self.chown_command()}`, then repeat the run"
            )
        return found

    def gain_access(self, found: ownership.Survey) -> None:
        """Give the owner what `check_access` has found."""
        try:
            ownership.give_folders(found, self.actor)
        except OSError as exc:
            raise ReleaseError(f"{self.tree}: {exc}. Run `{self.chown_command()}`, then repeat the run") from exc

    def chown_command(self) -> str:
        """Return the command that gives the whole checkout to its owner."""
        return f"sudo chown -R {user_name(self.actor.uid)} {shlex.quote(self.root)}"
