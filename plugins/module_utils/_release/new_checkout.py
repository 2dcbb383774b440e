# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs RingRift on an empty machine, as the orchestrator's user.

A hidden folder in the checkout marks the installation as unfinished until its environment has been checked. So no run
starts half an installation. That folder also has the lock.
"""

from __future__ import annotations

import contextlib
import os
import pathlib
import re
import shlex
import shutil
import typing as t

from .._node import command, secrets
from .._node.changes import Change, with_kinds
from .._node.files import Files
from .._ringrift.launch import RAFT_VARIABLE
from .._ringrift.layout import LOCAL_DOTENV, SCRIPT
from . import new_environment, pythons
from .layout import BASE_PYTHON, CREDENTIALS, ENVIRONMENT, REQUIREMENTS, STORE, UNFINISHED, ReleaseError
from .new_folder import describe_unknown_files, unknown_files
from .new_programs import FailureCause, InstallationError, Programs, cause_of, inherited_variables, locked
from .repository import Repository

GIT_TIMEOUT = 1800.0
_GITHUB_OVER_SSH = re.compile(r"\A(ssh://)?git@github\.com[:/]")


class Installation(t.TypedDict):
    """What is installed on a node, and where."""

    # The top of the checkout, and the orchestrator's folder in it.
    root: str
    folder: str
    # The URL has no credential.
    repository: str
    revision: str
    # The environment is created from one of these. If none fits, uv brings one, unless the operator has named them.
    pythons: list[pythons.MachinePython]
    is_python_named: bool
    requirements: list[str]
    gpus: new_environment.Gpus


def run(
    installation: Installation,
    credential: str | None,
    only_clones: bool = False,
    store: str = "",
    training_variables: t.Mapping[str, str] | None = None,
) -> dict[str, object]:
    """Return the result of the module `orchestrator_install`.

    `credential` is the `user:password` of the URL. `store` has the environments, if several checkouts share them.
    """
    root, folder = pathlib.Path(installation["root"]), pathlib.Path(installation["folder"])
    try:
        if _is_finished(root, folder):
            return {"changed": False}
        if unknown := unknown_files(Files("/"), str(root), str(folder)):
            raise InstallationError("folder", describe_unknown_files(str(root), unknown))
        with locked(root / UNFINISHED) as lock:
            # The run that had the lock may have finished the installation.
            is_due = not _is_finished(root, folder)
            if is_due and only_clones:
                _get_code(installation, credential, lock)
                return {"changed": True}
            environments = folder / (store or STORE)
            notes = _install(installation, credential, lock, environments, training_variables) if is_due else []
        sentence = describe(Repository(str(root)).git("rev-parse", "HEAD"), str(root))
    except (ReleaseError, OSError, UnicodeError) as exc:
        default: FailureCause = "folder" if isinstance(exc, PermissionError) else "other"
        cause = exc.cause if isinstance(exc, InstallationError) else cause_of(str(exc), default)
        left = [Change(f"left an unfinished installation in {root}")] if os.path.exists(root / UNFINISHED) else []
        failure = {"failed": True, "msg": secrets.mask_text(str(exc)), "cause": cause}
        return with_kinds({**failure, "changed": bool(left), "done": left})
    return with_kinds({"changed": True, "done": [sentence, *notes], "diff": {"prepared": f"{sentence}\n"}})


def describe(revision: str, root: str) -> Change:
    """Return the report's sentence about an installation."""
    return Change(f"installed RingRift {revision[:12]} in {root}", "installed")


def _is_finished(root: pathlib.Path, folder: pathlib.Path) -> bool:
    has_parts = (folder / SCRIPT).exists() and (folder / ENVIRONMENT / BASE_PYTHON).exists()
    return has_parts and not (root / UNFINISHED).exists()


def _install(
    installation: Installation,
    credential: str | None,
    lock: int,
    store: pathlib.Path,
    training_variables: t.Mapping[str, str] | None,
) -> list[Change]:
    """Install, and return what the report has to add."""
    root, folder = pathlib.Path(installation["root"]), pathlib.Path(installation["folder"])
    marker = root / UNFINISHED
    _get_code(installation, credential, lock)
    # Raft also stays off after a removal, and in a process that RingRift starts. The managed variables override this.
    if not os.path.lexists(folder / LOCAL_DOTENV):
        (marker / LOCAL_DOTENV).write_text(f"{RAFT_VARIABLE}=false\n", encoding="utf-8")
        shutil.move(marker / LOCAL_DOTENV, folder / LOCAL_DOTENV)
    link = folder / ENVIRONMENT
    is_ours = (link / REQUIREMENTS).exists() or (link.is_symlink() and f"/{STORE}/" in f"/{os.readlink(link)}")
    if not is_ours and (link.is_symlink() or any(link.glob("*"))):
        raise InstallationError("folder", f"no run has created {link}, so none installs packages there")

    def read_file(name: str) -> str | None:
        return (folder / name).read_text(encoding="utf-8") if (folder / name).is_file() else None

    recipe = new_environment.Recipe(
        new_environment.read_packages(installation["requirements"], read_file, str(folder)),
        pythons.requirement(read_file(pythons.PROJECT_FILE)),
        installation["pythons"],
        installation["is_python_named"],
        installation["gpus"],
        training_variables,
    )
    environment = new_environment.build(store, recipe)
    new_environment.hide_link(Repository(str(folder)))
    # An earlier release may have left an unfinished environment here.
    _remove(link)
    link.unlink(missing_ok=True)
    link.symlink_to(os.path.relpath(environment.path, folder))
    # A power cut must not leave empty files in a finished installation.
    command.run(["sync", "--file-system", str(root)], GIT_TIMEOUT)
    # NFS can't remove a folder while its lock is open.
    _remove(marker.rename(root / ".git" / f"{UNFINISHED}-{os.getpid()}"))
    return environment.notes()


def _remove(folder: pathlib.Path) -> None:
    shutil.rmtree(folder, ignore_errors=True)


def _get_code(installation: Installation, credential: str | None, lock: int) -> None:
    """Give the checkout the revision. Raises InstallationError."""
    root, url, revision = pathlib.Path(installation["root"]), installation["repository"], installation["revision"]
    # Git can't continue a clone, and only clones into an empty folder.
    clone = root / UNFINISHED / "clone"
    _remove(clone)
    tree = root if (root / ".git").exists() else clone
    own_ssh = os.environ.get("GIT_SSH_COMMAND") or command.run(["git", "config", "core.sshCommand"], 60, "/").output
    ssh = f"{own_ssh.strip() or 'ssh'} -o BatchMode=yes -o StrictHostKeyChecking=accept-new"
    variables = {"GIT_SSH_COMMAND": ssh, "GIT_TERMINAL_PROMPT": "0", "GIT_LFS_SKIP_SMUDGE": "1"}
    programs = Programs(lock, {**inherited_variables(), **variables})
    stored = _store_credential(root / UNFINISHED / CREDENTIALS, url, credential) if credential else None
    # The empty value keeps the user's own helpers from storing the credential, too.
    options = ["-c", "credential.helper=", "-c", f"credential.helper={_helper(stored)}"] if stored else []

    def git(cause: FailureCause, *arguments: str) -> str:
        problem = f"git can't check out {revision[:12]} of {url}"
        return programs.run(["git", *options, *arguments], cause, problem, GIT_TIMEOUT, str(tree))

    def download(source: str) -> None:
        if tree == clone:
            clone.mkdir(exist_ok=True)
            # Git downloads the files of another commit when it needs them.
            git("access", "clone", "--quiet", "--no-checkout", "--filter=blob:none", "--", source, ".")
        else:
            git("other", "remote", "set-url", "--", "origin", source)
            git("access", "fetch", "--quiet", "--tags", "origin")

    try:
        download(url)
    except InstallationError as refusal:
        # A rented machine has no key for GitHub, and a public repository needs none.
        if refusal.cause != "access" or not _GITHUB_OVER_SSH.match(url):
            raise
        try:
            download(_GITHUB_OVER_SSH.sub("https://github.com/", url))
        except InstallationError:
            raise refusal from None
    on_remote = git("other", "for-each-ref", f"refs/remotes/origin/{revision}")
    target = ["-B", revision] if on_remote and revision != "HEAD" else ["--detach"]
    git("revision", "checkout", "--quiet", *target, f"origin/{revision}" if on_remote else revision, "--")
    script = pathlib.Path(installation["folder"], SCRIPT).relative_to(root)
    if not (tree / script).is_file():
        raise InstallationError("revision", f"{url} has no {script} in {revision[:12]}")
    _attach_to_branch(Repository(str(tree)))
    if stored:
        git("other", "config", "credential.helper", _helper(root / ".git" / CREDENTIALS))
        stored.replace(tree / ".git" / CREDENTIALS)
    if tree == clone:
        _move_into(clone, root)


def _store_credential(path: pathlib.Path, url: str, credential: str) -> pathlib.Path:
    """Write the file for git's helper `store`. In the URL, every user could read the credential, also with `ps`."""
    scheme, _slashes, rest = url.partition("://")
    user, _colon, password = credential.partition(":")
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="utf-8") as stream:
        stream.write(f"{scheme}://{user}:{password}@{rest.partition('/')[0]}\n")
    return path


def _helper(path: pathlib.Path) -> str:
    return f"store --file={shlex.quote(str(path))}"


def _attach_to_branch(repository: Repository) -> None:
    """Put the default branch on the checked-out commit, so that `git pull` works. Another commit stays detached."""
    with contextlib.suppress(ReleaseError):
        if not repository.git("branch", "--show-current"):
            upstream = repository.git("symbolic-ref", "--short", "refs/remotes/origin/HEAD")
            repository.git("merge-base", "--is-ancestor", "HEAD", upstream)
            repository.git("checkout", "--quiet", "-B", upstream.partition("/")[2])


def _move_into(source: pathlib.Path, target: pathlib.Path) -> None:
    """Move a folder's content without replacing any file. `.git` goes last, so an interrupted move is repeated."""
    for entry in sorted(source.iterdir(), key=lambda entry: entry.name == ".git"):
        destination = target / entry.name
        if not os.path.lexists(destination):
            shutil.move(str(entry), str(destination))
        elif entry.is_dir() and destination.is_dir():
            _move_into(entry, destination)
    shutil.rmtree(source)
