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
import re
import shutil
import tempfile
import typing as t

from .._node.privileges import acting_as
from .._node.users import user_name
from .._ringrift.layout import ACCESS_POLICY
from . import differences, installed, switch
from .layout import ReleaseError
from .repository import Repository, work_tree
from .switch import BRANCH_PREFIX

if t.TYPE_CHECKING:
    from .._starts.shell_parser import ReadFile
    from .requirements import Requirements

__all__ = ["Checkout", "work_tree"]

FETCH_TIMEOUT = 600.0
# This timeout is for commands that only read a few lines.
SHORT_GIT_TIMEOUT = 5.0
_COMMIT = re.compile(r"[0-9a-f]{40}([0-9a-f]{24})?\Z")
_SHORT_COMMIT = re.compile(r"[0-9a-f]{7,39}\Z")
_FETCH = ("fetch", "--quiet", "--no-auto-gc", "--no-recurse-submodules")
# A fetch reads or changes these parts of a repository, besides its objects.
_METADATA = ("HEAD", "config", "packed-refs", "shallow", "refs", "reftable")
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


class Checkout(Repository):
    """The git checkout from which an orchestrator runs."""

    # Whether the commit that `fetch` has downloaded is today's RingRift. It is also set if `fetch` then refuses.
    fetched_access_policy: bool | None = None

    def version_text(self) -> str:
        """Return the version that RingRift's orchestrator would report after a start."""
        options = ("--abbrev-ref", "--short")
        return "@".join(self.git("rev-parse", option, "HEAD", timeout=SHORT_GIT_TIMEOUT) for option in options)

    def set_id_length(self, digits: int, check_mode: bool) -> bool:
        """Make git abbreviate IDs to this length, whatever the clone's size. Return whether that is a change."""
        if self.git("config", "--local", "--default=", "core.abbrev") == str(digits):
            return False
        access = self.check_access()
        if not check_mode:
            self.gain_access(access)
            self.git("config", "core.abbrev", str(digits))
        return True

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
        return sorted(differences.tracked_changes(self))

    def remote(self) -> str:
        """Return the remote of the current branch, or `origin`."""
        branch = self.position()["branch"]
        with contextlib.suppress(ReleaseError):
            return self.git("config", f"branch.{branch}.remote")
        return "origin"

    def resolve(self, name: str) -> ResolvedRevision:
        """Resolve a branch or tag to its commit on the remote, or a short commit ID to the full one."""
        commit = name if _COMMIT.match(name) else self._full_id(name, {})
        if commit:
            return {"reference": None, "revision": commit}
        references = [f"{BRANCH_PREFIX}{name}", f"refs/tags/{name}^{{}}", f"refs/tags/{name}"]
        lines = self.git("ls-remote", self.remote(), *references, timeout=installed.REMOTE_TIMEOUT).splitlines()
        commits = {line.split()[1]: line.split()[0] for line in lines if len(line.split()) == 2}
        for reference in references:
            if reference in commits:
                return {"reference": reference.replace("^{}", ""), "revision": commits[reference]}
        commit = self._full_id_on_remote(name) if _SHORT_COMMIT.match(name) else None
        if commit:
            return {"reference": None, "revision": commit}
        raise ReleaseError(f"{self.tree}: the remote has no branch or tag {name!r}, and no single commit with that ID")

    def _full_id(self, prefix: str, environment: t.Mapping[str, str]) -> str | None:
        """Return the ID of the only commit in the repository that begins with these digits."""
        with contextlib.suppress(ReleaseError):
            if _SHORT_COMMIT.match(prefix):
                commit = self.git("rev-parse", "--verify", f"{prefix}^{{commit}}", environment=environment)
                # A tag or a branch may have such a name too.
                return commit if commit.startswith(prefix) else None
        return None

    def _full_id_on_remote(self, prefix: str) -> str | None:
        """Search the remote's commits. A remote only resolves full IDs, so they are downloaded, without their files."""
        options = ["--tags", "--filter=tree:0", *(["--unshallow"] if self._is_shallow() else [])]
        with self._scratch_repository() as scratch:
            branches = f"+{BRANCH_PREFIX}*:refs/ringrift-p2p/branches/*"
            self.git(*_FETCH, *options, self.remote(), branches, timeout=installed.REMOTE_TIMEOUT, environment=scratch)
            return self._full_id(prefix, scratch)

    def differing_files(self) -> differences.Differences:
        """Return the files that differ from the checked-out commit."""
        return differences.find(self)

    def fits(self, path: str, source: bytes, revision: str) -> bool:
        """Return whether `source` is what a revision has at an absolute path, apart from its seed lists."""
        name = os.path.relpath(os.path.realpath(path), self.root)
        return differences.fits(self, source, f"{revision}:{name}")

    def fetch(
        self,
        revision: str,
        reference: str | None,
        interpreter: str,
        requirements: t.Sequence[str],
        check_mode: bool,
        paths: installed.ImportPaths = installed.NO_IMPORT_PATHS,
        branch: str | None = None,
        inspect: t.Callable[[ReadFile], None] | None = None,
    ) -> str:
        """Download a revision and check the packages that it adds or changes. Return a description of the planned move.

        The work tree does not change. In check mode, the repository does not change either. `branch` is the one that
        the checkout will be on, if that is not the `reference`. `inspect` replaces the check of the packages, and gets
        the revision's files.
        """
        edited_files = self.differing_files().edited
        if edited_files:
            raise switch.edits_error(self, edited_files)
        access = self.check_access()
        with contextlib.ExitStack() as stack:
            if not check_mode:
                self.gain_access(access)
            objects = stack.enter_context(self._scratch_repository()) if check_mode else {}
            self._fetch_objects(revision, reference, objects)
            policy = os.path.relpath(f"{self.path}/{ACCESS_POLICY}", self.tree)
            self.fetched_access_policy = bool(self.git("ls-tree", revision, "--", policy, environment=objects))
            # This check must follow the fetch, which brings the remote's branches up to date.
            published = ("--remotes", "--tags", revision)
            unpushed = int(self.git("rev-list", "--count", "HEAD", "--not", *published, environment=objects))
            if unpushed:
                raise ReleaseError(
                    f"{self.tree} has {unpushed} commits that its remote doesn't have, or lost in a force-push. Push "
                    "them, or discard them with git fetch && git reset --keep @{upstream}, then repeat the run"
                )
            if not check_mode:
                # A partial clone downloads the changed files for this. The restart then needs no network.
                self.git("diff", "--shortstat", "--no-renames", "HEAD", revision, "--", timeout=FETCH_TIMEOUT)
            steps = switch.plan(self, revision, f"{BRANCH_PREFIX}{branch}" if branch else reference, objects)
            if inspect:
                inspect(self._file_reader(revision, objects))
            else:
                self.check_packages(revision, interpreter, requirements, paths, objects)
            counts = self.git("rev-list", "--left-right", "--count", f"HEAD...{revision}", environment=objects).split()
            # A shallow clone may lack the commits in between.
            counts = [] if "0" not in counts and self._is_shallow() else counts
        before = self.position()
        moves = [
            f"{count} commits {direction}" for count, direction in zip(counts, ("back", "forward")) if count != "0"
        ]
        parts = [f"from {before['revision'][:12]} to {revision[:12]}", " and ".join(moves)]
        if steps.found.stale:
            parts.append(f"replacing {len(steps.found.stale)} files that remain from another commit")
        if access.folders or steps.access.folders:
            parts.append(f"giving the folders that root has created to {user_name(self.actor.uid)}")
        return ", ".join(filter(None, parts))

    def check_packages(
        self,
        revision: str,
        interpreter: str,
        requirements: t.Sequence[str],
        paths: installed.ImportPaths,
        objects: t.Mapping[str, str],
        running: str = "HEAD",
    ) -> None:
        """Raise MissingPackages if the interpreter lacks what a downloaded revision needs beyond the running one."""
        # Imported here, because it is slow to import and only updates need it.
        from .requirements import Interpreter, check_update

        current, new = (self._read_requirements(requirements, commit, objects) for commit in (running, revision))
        check_update(self.path, Interpreter(interpreter, paths), current, new, revision[:12])

    def _is_shallow(self) -> bool:
        return self.git("rev-parse", "--is-shallow-repository") == "true"

    @contextlib.contextmanager
    def _scratch_repository(self) -> t.Iterator[dict[str, str]]:
        """Copy the repository without its objects, for a fetch that changes nothing. Yield git's environment."""
        sources, objects = {name: self.git_path(name) for name in _METADATA}, self.git_path("objects")
        with acting_as(self.actor):
            folder = tempfile.mkdtemp(prefix="ringrift-p2p-")
        try:
            with acting_as(self.actor):
                os.makedirs(f"{folder}/objects/info")
                pathlib.Path(folder, "objects/info/alternates").write_text(objects, encoding="utf-8")
                for name, source in sources.items():
                    if os.path.exists(source):
                        (shutil.copytree if os.path.isdir(source) else shutil.copyfile)(source, f"{folder}/{name}")
            yield {"GIT_DIR": folder}
        finally:
            with acting_as(self.actor):
                shutil.rmtree(folder, ignore_errors=True)

    def _fetch_objects(self, revision: str, reference: str | None, environment: t.Mapping[str, str]) -> None:
        """Download a revision. The last attempt finds a commit that a shallow or single-branch clone leaves out."""
        remote = self.remote()
        tracked = f"refs/remotes/{remote}/"
        if reference:
            attempts = [[remote, f"+{reference}:{reference.replace(BRANCH_PREFIX, tracked)}"]]
        else:
            depth = ["--depth=1"] if self._is_shallow() else []
            attempts = [["--tags", remote], [*depth, remote, f"+{revision}:{tracked}ringrift-{revision[:12]}"]]
        errors = []
        for arguments in attempts:
            try:
                # Fetch even if the commit exists. A partial clone downloads a commit on demand, but does not update its
                # branch.
                self.git(*_FETCH, *arguments, timeout=FETCH_TIMEOUT, environment=environment)
                errors.append(ReleaseError(f"{self.tree}: the remote has no commit {revision}"))
            except ReleaseError as exc:
                errors.append(exc)
            with contextlib.suppress(ReleaseError):
                self.git("cat-file", "-e", f"{revision}^{{commit}}", environment=environment)
                return
        raise errors[0]

    def _read_requirements(self, names: t.Sequence[str], commit: str, objects: t.Mapping[str, str]) -> Requirements:
        """Read the requirements files of a commit. `objects` is the environment that git needs to find it."""
        from .requirements import read_requirements

        return read_requirements(names, self._file_reader(commit, objects), self.path)

    def _file_reader(self, commit: str, objects: t.Mapping[str, str]) -> ReadFile:
        """Return a function that reads a commit's files, relative to the orchestrator's folder."""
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

        return text

    def check_switch(self, revision: str, branch: str | None) -> None:
        """Raise ReleaseError if `switch` would refuse. This changes nothing."""
        switch.plan(self, revision, f"{BRANCH_PREFIX}{branch}" if branch else None)

    def switch(self, revision: str, branch: str | None) -> None:
        """Move the work tree to a revision, and verify its files. Without a `branch`, HEAD is detached."""
        switch.switch(self, revision, branch)
