# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the operator's files on the controller."""

import errno
import hashlib
import os
import stat

# This is far larger than any plan or report.
MAX_BYTES = 64 * 1024 * 1024


def read(path: str, limit: int = MAX_BYTES) -> bytes:
    """Return the content of the regular file at `path`. Raises OSError.

    Pipes and devices are rejected, because a run reads the file several times, and a pipe may never end.
    """
    try:
        status = os.stat(path)
    except FileNotFoundError:
        if not os.path.islink(path):
            raise
        raise OSError(errno.ENOENT, f"it is a link to {os.path.realpath(path)}, which does not exist", path) from None
    mode = status.st_mode
    if not stat.S_ISREG(mode) and not stat.S_ISDIR(mode):
        raise OSError(errno.EINVAL, "a pipe or a device, not a file", path)
    if status.st_size > limit:
        raise OSError(errno.EFBIG, f"{status.st_size} bytes, more than the limit of {limit // 2**20} MiB", path)
    with open(path, "rb") as stream:
        return stream.read()


def digest(path: str) -> str | None:
    """Return the SHA-256 of the regular file at `path`, or None if it can't be read."""
    try:
        return hashlib.sha256(read(path)).hexdigest()
    except OSError:
        return None
