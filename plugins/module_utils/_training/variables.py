# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one set of variables for a declared training: for its environment's test, its trial and every iteration.

It does not depend on whether a run or a boot has started the runner. The operator's part can have secrets, so only root
reads its file, and the entry has its digest.
"""

from __future__ import annotations

import hashlib
import json
import pwd
import typing as t

from .._node import procfs, secrets
from .._ringrift import layout
from . import records
from .records import Entry

Variables = t.Mapping[str, str]
_DEFAULTS = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LANG": "C.UTF-8"}
# A shorter value, such as `true`, occurs in messages by chance.
_MIN_MASKED_LENGTH = 8


def digest(own: Variables) -> str:
    """Return what identifies the operator's variables in a version."""
    return hashlib.sha256(json.dumps(dict(own), sort_keys=True).encode()).hexdigest() if own else ""


def path_of(name: str) -> str:
    """Return the path of the file with the operator's variables that have this digest."""
    return f"{records.FOLDER}/variables-{name}.json"


def of_image(entry: Entry) -> dict[str, str]:
    """Return the variables of a container's image, which a login over SSH lacks. Only root can read them."""
    found = procfs.environment(1) if entry["hooks"] else {}
    # The two variables belong to the image's own Python, and would break that of the environment.
    return {name: value for name, value in found.items() if name not in ("PYTHONHOME", "PYTHONPATH")}


def combined(user: str, image: Variables, own: Variables) -> dict[str, str]:
    """Return all variables for the programs of a training."""
    account = {"HOME": pwd.getpwnam(user).pw_dir, "USER": user, "LOGNAME": user}
    return {**_DEFAULTS, **image, **account, **layout.LOOP_VARIABLES, **own}


def secret_values(image: Variables, own: Variables) -> set[str]:
    """Return the values that a quoted error must not show. Any of the operator's variables may be a secret."""
    hidden = (value for name, value in own.items() if not secrets.may_show(name, value))
    long_values = {value for value in hidden if len(value) >= _MIN_MASKED_LENGTH}
    return long_values | secrets.find_secret_values({**image, **own})
