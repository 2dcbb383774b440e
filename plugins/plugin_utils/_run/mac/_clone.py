# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Query the operator's clone of RingRift, and its remote, for a training. Its machine may have no checkout yet."""

import contextlib
import os
import re

from ....module_utils._node import secrets
from ....module_utils._ringrift.layout import TRAINING_LOOP
from ..plan._installation import split_credential
from ..plan.trainings._commits import COMMIT_ID
from ..request._controller import Revision
from . import _local_mac


def resolve(clone: str | None, repository: str, name: str) -> Revision:
    """Return the commit that a name has in `repository`, or else in the origin of the operator's `clone`."""
    is_id, error = re.fullmatch(COMMIT_ID, name), f"the repository has no branch or tag {name}"
    if not (is_id and len(name) == 40):
        try:
            if commit := _on_remote(clone, repository, name):
                return Revision(commit)
        except OSError as exc:
            error = secrets.scrub(str(exc), list(filter(None, split_credential(repository)[1:])))
    if not is_id:
        return Revision("", f"orchestrator_revision can't be resolved: {error}")
    if clone and not repository:
        # The repository may have a commit that the clone has not fetched.
        with contextlib.suppress(OSError):
            commit = _local_mac.git(clone, "rev-parse", "--verify", f"{name}^{{commit}}")
            return Revision(commit, why_not_pushed(clone, commit))
    return Revision(name)


def _on_remote(clone: str | None, repository: str, name: str) -> str | None:
    """Return the commit of a branch or a tag. Raises OSError."""
    references = [f"refs/heads/{name}", f"refs/tags/{name}^{{}}", f"refs/tags/{name}"]
    output = _local_mac.git(clone or "/", "ls-remote", "--", repository or "origin", *references)
    commits = {reference: commit for commit, _tab, reference in (line.partition("\t") for line in output.splitlines())}
    return next((commits[reference] for reference in references if reference in commits), None)


def why_not_pushed(clone: str, commit: str) -> str | None:
    """Return why no machine can fetch one of the clone's commits. Raises OSError."""
    if _local_mac.git(clone, "for-each-ref", "--count=1", "--contains", commit, "refs/remotes/origin"):
        return None
    return f"the commit {commit[:7]} of {_local_mac.git(clone, 'rev-parse', '--show-toplevel')} is not pushed"


def has_edited_loop(folder: str) -> bool:
    """Return whether a clone's folder `ai-service` has uncommitted changes to RingRift's training loop."""
    with contextlib.suppress(OSError):
        return os.path.isdir(folder) and bool(_local_mac.git(folder, "status", "--porcelain", "--", TRAINING_LOOP))
    return False
