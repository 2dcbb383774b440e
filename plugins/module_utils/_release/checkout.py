# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves the git checkout from which an orchestrator runs to another revision.

Git runs as the owner of the checkout and with that user's configuration, so the node's own remote and credentials are
used. `fetch` downloads a revision without touching the work tree, and `switch` moves the work tree to it.
"""

from __future__ import annotations

import contextlib
import os
import pathlib
import pwd
import re
import shutil
import tempfile
import typing as t

from .._node import command, secrets
from .._node.files import Files
from .._node.privileges import acting_as
from . import installed
from .layout import ReleaseError

if t.TYPE_CHECKING:
    from .requirements import Requirements

FETCH_TIMEOUT = 600.0
GIT_TIMEOUT = 120.0
# This timeout is for commands that only read a few lines.
SHORT_GIT_TIMEOUT = 5.0
_GIT_SETTINGS = (
    "safe.directory=*",
    "core.fsmonitor=false",
    "core.hooksPath=/dev/null",
    "core.quotePath=false",
    "log.showSignature=false",
)
# Read-only commands must not write the index. Git LFS downloads are skipped, because no code is stored there.
_GIT_ENVIRONMENT = {"GIT_OPTIONAL_LOCKS": "0", "GIT_TERMINAL_PROMPT": "0", "GIT_LFS_SKIP_SMUDGE": "1"}
_COMMIT = re.compile(r"[0-9a-f]{40}([0-9a-f]{24})?\Z")
# A fetch reads or changes these parts of a repository, besides its objects.
_METADATA = ("HEAD", "config", "packed-refs", "shallow", "refs", "reftable")
_BRANCH_PREFIX = "refs/heads/"
SAVED_BRANCH_PREFIX = "ringrift-saved-"
# The mode of a symbolic link in a git tree, and how many links in a row are followed.
_LINK_MODE = "120000"
_MAX_LINKS = 8


class HeadPosition(t.TypedDict):
    """The checked-out commit and branch. `branch` is None if HEAD is detached."""

    revision: str
    branch: str | None


class ResolvedRevision(t.TypedDict):
    """A commit, and the remote branch or tag that points to it. `reference` is None if a commit ID was given."""

    reference: str | None
    revision: str


def work_tree(files: Files, path: str) -> str | None:
    """Return the work tree of the git checkout that contains `path`, looking at most two folders up."""
    parent = os.path.dirname(path)
    candidates = (path, parent, os.path.dirname(parent))
    return next((folder for folder in candidates if files.exists(os.path.join(folder, ".git"))), None)


class Checkout:
    """The git checkout that contains `path`. All methods raise ReleaseError, with the last lines of git's output."""

    def __init__(self, path: str, files: Files | None = None) -> None:
        self.path, self.files = path, files or Files("/")
        tree = work_tree(self.files, path)
        if tree is None:
            raise ReleaseError(f"{path} is not in a git checkout")
        self.tree = tree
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
    ) -> str:
        """Run a git command without hooks, and return its output. `environment` is added to git's usual environment."""
        options = [argument for setting in _GIT_SETTINGS for argument in ("-c", setting)]
        variables = {**installed.clean_environment(), **_GIT_ENVIRONMENT, **(environment or {})}
        with contextlib.suppress(KeyError):
            variables["HOME"] = pwd.getpwuid(self.actor.uid or os.geteuid()).pw_dir
        argv = ["git", *options, "-C", self.files.real(self.tree), *arguments]
        try:
            result = command.run(argv, timeout, environment=variables, actor=self.actor)
        except OSError as exc:
            raise ReleaseError(f"{self.tree}: git {arguments[0]}: {exc}") from exc
        if result.status:
            if "safe.directory" in result.errors:
                raise ReleaseError(
                    f"{self.tree} has files of several users, which git before 2.38 refuses. Allow it on the node with "
                    f"`git config --system --add safe.directory {self.tree}`"
                )
            # Anything that git prints after an empty line is general advice.
            errors = result.errors.strip().partition("\n\n")[0]
            lines = [line.strip() for line in errors.splitlines()] if errors else [f"status {result.status}"]
            raise ReleaseError(f"{self.tree}: git {arguments[0]}: {secrets.mask_text(' / '.join(lines[-4:]))}")
        return result.output.strip() if strip else result.output

    def position(self) -> HeadPosition:
        """Return the checked-out commit and branch."""
        name = self.git("rev-parse", "--abbrev-ref", "HEAD")
        return {"revision": self.git("rev-parse", "HEAD"), "branch": None if name == "HEAD" else name}

    def commit(self) -> tuple[str, float]:
        """Return the current commit and its time in epoch seconds."""
        revision, seconds = self.git("log", "-1", "--format=%H %ct", timeout=SHORT_GIT_TIMEOUT).split()
        return revision, float(seconds)

    def revision_at(self, moment: float) -> str | None:
        """Return the commit that was checked out at `moment`, or None if git's reflog does not go back that far."""
        reflog = self.git("log", "--walk-reflogs", "--date=unix", "--format=%gd %H", "HEAD", timeout=SHORT_GIT_TIMEOUT)
        for line in reflog.splitlines():
            # The lines are sorted newest first, and begin with a selector such as `HEAD@{1767225600}`.
            selector, revision = line.split()
            if float(selector[len("HEAD@{") : -1]) <= moment:
                return revision
        return None

    def changes(self) -> list[str]:
        """List the tracked files that have changed."""
        names = self.git("diff", "--name-only", "--no-ext-diff", "--ignore-submodules", "-z", "HEAD").split("\0")
        return [name for name in names if name]

    def remote(self) -> str:
        """Return the remote of the current branch, or `origin`."""
        branch = self.position()["branch"]
        with contextlib.suppress(ReleaseError):
            return self.git("config", f"branch.{branch}.remote")
        return "origin"

    def resolve(self, name: str) -> ResolvedRevision:
        """Resolve a branch or tag to its commit on the remote. A full commit ID is returned unchanged."""
        if _COMMIT.match(name):
            return {"reference": None, "revision": name}
        references = [f"{_BRANCH_PREFIX}{name}", f"refs/tags/{name}^{{}}", f"refs/tags/{name}"]
        lines = self.git("ls-remote", self.remote(), *references, timeout=installed.REMOTE_TIMEOUT).splitlines()
        commits = {line.split()[1]: line.split()[0] for line in lines if len(line.split()) == 2}
        for reference in references:
            if reference in commits:
                return {"reference": reference.replace("^{}", ""), "revision": commits[reference]}
        raise ReleaseError(f"{self.tree}: the remote has no branch or tag {name!r}; for a commit, give the full ID")

    def changed_files(self) -> tuple[list[str], list[str]]:
        """Return the changed tracked files in two lists: those that somebody edited, and those with only seed edits."""
        names = self.changes()
        seeds_only = [name for name in names if name.endswith(".py") and self._only_seeds_differ(name)]
        return [name for name in names if name not in seeds_only], seeds_only

    def _only_seeds_differ(self, name: str) -> bool:
        from .seed_edit import same_except_seeds

        current_text = self.files.text(f"{self.tree}/{name}")
        try:
            committed_text = self.git("show", f"HEAD:{name}")
        except ReleaseError:
            # The file is new.
            return False
        return current_text is not None and same_except_seeds(committed_text.encode(), current_text.encode())

    def fetch(
        self,
        revision: str,
        reference: str | None,
        interpreter: str,
        requirements: t.Sequence[str],
        check_mode: bool,
        paths: installed.ImportPaths = installed.NO_IMPORT_PATHS,
    ) -> str:
        """Download a revision and check the packages that it adds or changes. Return a description of the planned move.

        The work tree does not change. In check mode, the repository does not change either.
        """
        # Imported here, because it is slow to import and only updates need it.
        from .requirements import Interpreter, check_update

        edited_files = self.changed_files()[0]
        if edited_files:
            raise ReleaseError(
                f"{self.tree} has local changes ({', '.join(edited_files[: installed.MAX_REPORTED_CHANGES])}). "
                "Commit and push them, or discard them with git restore, then repeat the run"
            )
        with acting_as(self.actor):
            folder = tempfile.mkdtemp(prefix="ringrift-p2p-")
        try:
            objects = self._scratch_repository(folder) if check_mode else {}
            self._fetch_objects(revision, reference, objects)
            self._check_obstacles(revision, reference, objects)
            # This check must follow the fetch, which brings the remote's branches up to date.
            published = ("--remotes", "--tags", revision)
            unpushed = int(self.git("rev-list", "--count", "HEAD", "--not", *published, environment=objects))
            if unpushed:
                raise ReleaseError(
                    f"{self.tree} has {unpushed} commits that its remote doesn't have, or lost in a force-push. Push "
                    "them, or discard them with git fetch && git reset --hard @{upstream}, then repeat the run"
                )
            current, new = (self._read_requirements(requirements, commit, objects) for commit in ("HEAD", revision))
            check_update(self.path, Interpreter(interpreter, paths), current, new, revision[:12])
            counts = self.git("rev-list", "--left-right", "--count", f"HEAD...{revision}", environment=objects).split()
            # A shallow clone may lack the commits in between.
            counts = [] if "0" not in counts and self._is_shallow() else counts
        finally:
            with acting_as(self.actor):
                shutil.rmtree(folder, ignore_errors=True)
        before = self.position()
        moves = [
            f"{count} commits {direction}" for count, direction in zip(counts, ("back", "forward")) if count != "0"
        ]
        return f"from {before['revision'][:12]} to {revision[:12]}, {' and '.join(moves)}".rstrip(", ")

    def _git_path(self, name: str) -> str:
        """Return the path of a file of the repository."""
        return os.path.join(self.files.real(self.tree), self.git("rev-parse", "--git-path", name))

    def _is_shallow(self) -> bool:
        return self.git("rev-parse", "--is-shallow-repository") == "true"

    def _scratch_repository(self, folder: str) -> dict[str, str]:
        """Copy the repository without its objects, so that check mode can really fetch. Return git's environment."""
        sources, objects = {name: self._git_path(name) for name in _METADATA}, self._git_path("objects")
        with acting_as(self.actor):
            os.makedirs(f"{folder}/objects/info")
            pathlib.Path(folder, "objects/info/alternates").write_text(objects, encoding="utf-8")
            for name, source in sources.items():
                if os.path.exists(source):
                    (shutil.copytree if os.path.isdir(source) else shutil.copyfile)(source, f"{folder}/{name}")
        return {"GIT_DIR": folder}

    def _fetch_objects(self, revision: str, reference: str | None, environment: t.Mapping[str, str]) -> None:
        """Download a revision. The last attempt finds a commit that a shallow or single-branch clone leaves out."""
        remote = self.remote()
        tracked = f"refs/remotes/{remote}/"
        if reference:
            attempts = [[remote, f"+{reference}:{reference.replace(_BRANCH_PREFIX, tracked)}"]]
        else:
            depth = ["--depth=1"] if self._is_shallow() else []
            attempts = [["--tags", remote], [*depth, remote, f"+{revision}:{tracked}ringrift-{revision[:12]}"]]
        errors = []
        for arguments in attempts:
            try:
                # Fetch even if the commit exists. A partial clone downloads a commit on demand, but does not update its
                # branch.
                options = ("--quiet", "--no-auto-gc", "--no-recurse-submodules")
                self.git("fetch", *options, *arguments, timeout=FETCH_TIMEOUT, environment=environment)
                errors.append(ReleaseError(f"{self.tree}: the remote has no commit {revision}"))
            except ReleaseError as exc:
                errors.append(exc)
            with contextlib.suppress(ReleaseError):
                self.git("cat-file", "-e", f"{revision}^{{commit}}", environment=environment)
                return
        raise errors[0]

    def _check_obstacles(self, revision: str, reference: str | None, environment: t.Mapping[str, str]) -> None:
        """Raise ReleaseError if a lock or an untracked file would make `switch` fail."""
        for name in filter(None, ("index", "HEAD", reference)):
            lock = self._git_path(f"{name}.lock")
            if os.path.lexists(lock):
                raise ReleaseError(f"{lock} exists. If no git command is running there, remove it, then repeat the run")
        options = ("--name-only", "--no-renames", "--diff-filter=A", "-z")
        added = self.git("diff-tree", "-r", *options, "HEAD", revision, environment=environment).split("\0")
        # A file is also in the way of a new folder with its name.
        folders = {str(folder) for name in added for folder in pathlib.PurePath(name).parents}
        root = self.files.real(self.tree)
        candidates = {*filter(None, added), *(name for name in folders if not os.path.isdir(f"{root}/{name}"))}
        existing = [f":(literal){name}" for name in sorted(candidates) if os.path.lexists(f"{root}/{name}")]
        untracked = self.git("ls-files", "--others", "--", *existing).splitlines() if existing else []
        if untracked:
            raise ReleaseError(
                f"{self.tree} has untracked files that {revision[:12]} would overwrite "
                f"({', '.join(untracked[: installed.MAX_REPORTED_CHANGES])}). Move them away, then repeat the run"
            )

    def _read_requirements(self, names: t.Sequence[str], commit: str, objects: t.Mapping[str, str]) -> Requirements:
        """Read the requirements files of a commit. `objects` is the environment that git needs to find it."""
        from .requirements import read_requirements

        subfolder = os.path.relpath(self.path, self.tree)

        def text(name: str, links_left: int = _MAX_LINKS) -> str | None:
            path = os.path.normpath(f"{subfolder}/{name}")
            # The file is listed first, so that a failure of git is not mistaken for a missing file.
            entry = "" if path.startswith("..") else self.git("ls-tree", commit, "--", path, environment=objects)
            if entry.split()[1:2] != ["blob"]:
                return None
            content = self.git("cat-file", "blob", entry.split()[2], environment=objects, strip=False)
            if not entry.startswith(_LINK_MODE):
                return content
            target = os.path.join(os.path.dirname(name), content)
            return text(target, links_left - 1) if links_left and not os.path.isabs(target) else None

        return read_requirements(names, text, self.path)

    def switch(self, revision: str, branch: str | None) -> None:
        """Move the work tree to a revision, on `branch` if one is given and otherwise with a detached HEAD.

        Untracked files and local changes are kept. If they conflict with the revision, git refuses and nothing changes.
        """
        self._save_local_commits(revision, branch)
        seeds_only = self.changed_files()[1]
        if seeds_only:
            self.git("checkout", "--quiet", "HEAD", "--", *seeds_only)
        target = ["-B", branch, revision] if branch else ["--detach", revision]
        self.git("checkout", "--quiet", "--no-overwrite-ignore", *target)

    def _save_local_commits(self, revision: str, branch: str | None) -> None:
        """Give a branch to commits that only HEAD or `branch` leads to, because a switch moves both."""
        branch_tip = self.git("for-each-ref", "--format=%(objectname)", f"{_BRANCH_PREFIX}{branch}") if branch else ""
        kept = [revision, "--remotes", "--tags", *([f"--exclude={branch}"] if branch else []), "--branches"]
        for tip in dict.fromkeys([self.git("rev-parse", "HEAD"), *branch_tip.split()]):
            if self.git("rev-list", "--max-count=1", tip, "--not", *kept):
                self.git("branch", f"{SAVED_BRANCH_PREFIX}{tip[:12]}", tip)
