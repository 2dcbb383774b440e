# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves the files of a checkout to another commit, and verifies them. The preview and the run use the same plan."""

from __future__ import annotations

import contextlib
import os
import pathlib
import typing as t

from .._node import training_services
from .._node.privileges import acting_as
from . import checksums, differences, ownership, space
from .differences import MISSING, Differences
from .layout import ReleaseError
from .repository import Repository, listed

BRANCH_PREFIX = "refs/heads/"
SAVED_BRANCH_PREFIX = "ringrift-saved-"


class SwitchPlan(t.NamedTuple):
    """What a switch has to do besides `git checkout`, which refuses to overwrite any file that differs."""

    found: Differences
    access: ownership.Survey
    # These files differ from the current commit, but already are as the new one has them.
    ready: list[str]
    # The new commit does not have these files.
    deleted: list[str]
    changes: list[differences.Change]


def plan(
    repository: Repository, revision: str, reference: str | None, environment: t.Mapping[str, str] | None = None
) -> SwitchPlan:
    """Plan a switch, or raise ReleaseError if it would fail. `environment` is what git needs to find the commit."""
    for name in filter(None, ("index", "HEAD", reference, differences.TARGET_REFERENCE, differences.SOURCE_REFERENCE)):
        lock = repository.git_path(f"{name}.lock")
        if os.path.lexists(lock):
            raise ReleaseError(f"{lock} exists. If no git command is running there, remove it, then repeat the run")
    commit = repository.git("rev-parse", "--verify", f"{revision}^{{commit}}", environment=environment)
    if reference and reference.startswith(BRANCH_PREFIX):
        _check_branch(repository, reference, commit, environment)
    changes = differences.changes_to(repository, [commit], environment)
    if changes and (pids := training_services.using(repository.tree)):
        raise ReleaseError(f"a training service with PID {pids[0]} runs the code in {repository.tree}. Stop it first")
    target, found = {change.name: change.other for change in changes}, differences.find(repository)
    access = repository.check_access([*target, *found.stale, *found.seeds_only])

    untracked = _untracked(repository, [change.name for change in changes if change.current == MISSING])
    differing = [name for name in (*untracked, *found.edited, *found.stale) if name in target]
    on_disk = differences.versions_on_disk(repository, differing)
    ready = [name for name, version in on_disk.items() if version == target[name]]
    conflicts = [name for name in found.edited if name in target and name not in ready]
    if conflicts:
        raise edits_error(repository, conflicts)
    obstacles = [name for name in untracked if name not in {*ready, *found.stale}]
    if obstacles:
        raise ReleaseError(
            f"{repository.tree} has untracked files that {revision[:12]} would overwrite ({listed(obstacles)}). "
            "Move them away, then repeat the run"
        )
    space.check(repository, commit, changes, environment)
    return SwitchPlan(found, access, ready, [name for name, version in target.items() if version == MISSING], changes)


def _check_branch(repository: Repository, reference: str, commit: str, environment: t.Mapping[str, str] | None) -> None:
    """Raise ReleaseError if moving a local branch to `commit` would take unpushed commits off it."""
    tip = repository.git("for-each-ref", "--format=%(objectname)", reference, environment=environment)
    # A commit that a run has checked out is not the operator's, even if the remote has lost it since.
    published = (commit, "--remotes", "--tags", f"--glob={differences.TARGET_REFERENCE}*")
    if tip and repository.git("rev-list", "--max-count=1", tip, "--not", *published, environment=environment):
        branch = reference[len(BRANCH_PREFIX) :]
        raise ReleaseError(
            f"the branch {branch} in {repository.tree} has commits that its remote doesn't have. Push them, or keep "
            f"them under another name with `git branch -m {branch} <name>`, then repeat the run"
        )


def edits_error(repository: Repository, names: t.Sequence[str]) -> ReleaseError:
    """Return the refusal of edited files. It never advises a push, because they may be older than the remote's."""
    preparation = f"run `{repository.chown_command()}`, and " if any(repository.check_access(names)) else ""
    return ReleaseError(
        f"{repository.tree} has local changes ({listed(names)}). On the node, {preparation}set them aside with "
        f"`{checksums.STASH}` as the checkout's owner, then repeat the run"
    )


def _untracked(repository: Repository, added: t.Sequence[str]) -> list[str]:
    """Return the untracked and ignored files that are in the way of these new ones."""
    # A file is also in the way of a new folder with its name.
    folders = {str(folder) for name in added for folder in pathlib.PurePath(name).parents}
    with acting_as(repository.actor):
        candidates = {*added, *(name for name in folders if not os.path.isdir(f"{repository.root}/{name}"))}
        existing = [name for name in sorted(candidates) if os.path.lexists(f"{repository.root}/{name}")]
    return repository.git_on_files(["ls-files", "-z", "--others"], existing)


def switch(repository: Repository, revision: str, branch: str | None) -> None:
    """Move the work tree to a revision, on `branch` if one is given and otherwise with a detached HEAD.

    Untracked files and edits are kept. If they conflict with the revision, nothing changes. Afterwards, every other
    file is that of the revision. Otherwise, the previous commit is restored, and ReleaseError is raised.
    """
    steps = plan(repository, revision, f"{BRANCH_PREFIX}{branch}" if branch else None)
    repository.gain_access(steps.access)
    _save_local_commits(repository, revision, branch)
    _restore(repository, sorted({*steps.found.stale, *steps.found.seeds_only} - {*steps.ready}))
    source = _position(repository)
    versions = differences.versions_on_disk(repository, (change.name for change in steps.changes))
    repository.git("update-ref", differences.TARGET_REFERENCE, revision)
    repository.git("update-ref", differences.SOURCE_REFERENCE, source[0])
    try:
        repository.git_on_files(["update-index", "--add", "--remove"], steps.ready)
        _check_out(repository, revision, branch)
        _verify(repository, revision, steps)
    except ReleaseError:
        # If this fails too, the reference stays, and the next switch replaces the files that remain.
        with contextlib.suppress(ReleaseError, OSError):
            _revert(repository, source, steps.changes, versions)
            repository.git("update-ref", "-d", differences.SOURCE_REFERENCE)
        raise
    repository.git("update-ref", "-d", differences.SOURCE_REFERENCE)


def _position(repository: Repository) -> tuple[str, str | None]:
    """Return the checked-out commit, and its branch unless HEAD is detached."""
    branch = repository.git("rev-parse", "--abbrev-ref", "HEAD")
    return repository.git("rev-parse", "HEAD"), None if branch == "HEAD" else branch


def _check_out(repository: Repository, revision: str, branch: str | None) -> None:
    target = ["-B", branch, revision] if branch else ["--detach", revision]
    with checksums.kept(repository, revision):
        repository.git("checkout", "--quiet", "--no-overwrite-ignore", *target)


def _revert(
    repository: Repository,
    source: tuple[str, str | None],
    changes: t.Sequence[differences.Change],
    versions: t.Mapping[str, str],
) -> None:
    """Restore what a failed switch from `source` has touched. `versions` are those of the files before it."""
    now = differences.versions_on_disk(repository, versions)
    touched = [change for change in changes if now[change.name] != versions[change.name]]
    # All files are deleted first, which frees the space for the old ones.
    with acting_as(repository.actor):
        for change in touched:
            path = f"{repository.root}/{change.name}"
            if os.path.islink(path) or os.path.isfile(path):
                os.unlink(path)
            if change.current == MISSING:
                with contextlib.suppress(OSError):
                    os.removedirs(os.path.dirname(path))
    restored = [change.name for change in touched if change.current != MISSING]
    repository.git_on_files(["checkout", "--quiet", source[0]], restored)
    repository.git_on_files(["reset", "--quiet", source[0]], list(versions))
    if _position(repository) != source:
        _check_out(repository, *source)
    if differences.find(repository).stale:
        raise ReleaseError(f"{repository.tree} still has files of another commit")


def _restore(repository: Repository, names: t.Sequence[str]) -> None:
    """Make these files as the current commit has them, which may be not at all."""
    repository.git_on_files(["reset", "--quiet", "HEAD"], names)
    tracked = repository.git_on_files(["ls-files", "-z"], names)
    with acting_as(repository.actor):
        for name in set(names).difference(tracked):
            with contextlib.suppress(FileNotFoundError):
                os.unlink(f"{repository.root}/{name}")
    repository.git_on_files(["checkout", "--quiet", "HEAD"], tracked)


def _verify(repository: Repository, revision: str, steps: SwitchPlan) -> None:
    wrong = differences.tracked_changes(repository).keys() - set(steps.found.edited)
    with acting_as(repository.actor):
        paths = {name: f"{repository.root}/{name}" for name in steps.deleted}
        wrong.update(name for name, path in paths.items() if os.path.isfile(path) or os.path.islink(path))
    # The revision may have a link to a folder where such a file was.
    wrong.difference_update(name for name in steps.deleted if _is_below_link(repository.root, name))
    if wrong:
        raise ReleaseError(
            f"{repository.tree}: git could not make these files match {revision[:12]}: {listed(sorted(wrong))}. "
            "Check their permissions and the free disk space, then repeat the run"
        )


def _is_below_link(root: str, name: str) -> bool:
    return any(os.path.islink(root / folder) for folder in pathlib.PurePath(name).parents)


def _save_local_commits(repository: Repository, revision: str, branch: str | None) -> None:
    """Give a branch to commits that only HEAD or `branch` leads to, because a switch moves both."""
    git = repository.git
    branch_tip = git("for-each-ref", "--format=%(objectname)", f"{BRANCH_PREFIX}{branch}") if branch else ""
    kept = [revision, "--remotes", "--tags", *([f"--exclude={branch}"] if branch else []), "--branches"]
    for tip in dict.fromkeys([git("rev-parse", "HEAD"), *branch_tip.split()]):
        if git("rev-list", "--max-count=1", tip, "--not", *kept):
            git("branch", f"{SAVED_BRANCH_PREFIX}{tip[:12]}", tip)
