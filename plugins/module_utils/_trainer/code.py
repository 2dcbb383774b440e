# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives a declared training a checkout for each of its commits. Their environments share one store."""

from __future__ import annotations

import concurrent.futures
import functools
import multiprocessing
import os
import shutil
import typing as t

from .._node import files, secrets, users
from .._node.files import Files
from .._node.privileges import acting_as
from .._release import environment_link, installed
from .._release.layout import ENVIRONMENT, STORE
from .._ringrift import layout
from .._training import program, records, variables
from .._training.records import Entry, Version
from .._training.variables import Variables

if t.TYPE_CHECKING:
    from .._release.new_checkout import Installation


_Result = t.TypeVar("_Result")


def as_user(name: str, work: t.Callable[[], _Result]) -> _Result:
    """Return the result of a function that a child process runs with the rights of a user."""
    context = multiprocessing.get_context("fork")
    with concurrent.futures.ProcessPoolExecutor(1, context, program.become, (name,)) as process:
        return process.submit(work).result()


def install(entry: Entry, installation: Installation, credential: str | None, own: Variables) -> dict[str, object]:
    """Install the entry's commit as its user, and return the result. Raises OSError.

    `installation` only has the paths of the interpreters that come before the machine's usual ones. `own` has the
    operator's variables.
    """
    from .._release import new_checkout  # The module is slow to import, and the other steps don't need it.

    files.make_folders(f"{entry['base']}/{records.CODE}", owner=users.ids_of(entry["user"]))
    paths = [python["path"] for python in installation["pythons"]]
    found, is_named = installed.machine_pythons(Files(), paths), installation["is_python_named"]
    installation = {**installation, "pythons": [python for python in found if python["path"] in paths or not is_named]}
    image, store = variables.of_image(entry), f"{entry['base']}/{STORE}"
    values = variables.combined(entry["user"], image, own)
    work = functools.partial(new_checkout.run, installation, credential, store=store, training_variables=values)
    result = as_user(entry["user"], work)
    if "msg" in result:
        result["msg"] = secrets.scrub(result["msg"], variables.secret_values(image, own))
    if not result.get("failed") and not os.path.isfile(f"{installation['folder']}/{layout.TRAINING_LOOP}"):
        message = f"the commit {installation['revision'][:12]} has no {layout.TRAINING_LOOP}"
        return {**result, "failed": True, "msg": message, "cause": "revision"}
    return result


def delete_unused(entry: Entry, others: t.Iterable[Version | None]) -> None:
    """Delete the checkouts and the environments that neither the entry nor the other versions have."""
    folder = f"{entry['base']}/{records.CODE}"
    kept = [version["code"] for version in (entry["version"], *others) if version]
    with acting_as(users.ids_of(entry["user"])):
        for name in os.listdir(folder):
            if not any(f"{path}/".startswith(f"{folder}/{name}/") for path in kept):
                shutil.rmtree(f"{folder}/{name}", ignore_errors=True)
    names = (os.path.basename(os.path.realpath(f"{path}/{ENVIRONMENT}")) for path in kept)
    environment_link.delete_unused(entry["base"], [f"{STORE}/{name}" for name in names])
