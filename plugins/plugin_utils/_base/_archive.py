# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pack files into an archive."""

import gzip
import io
import tarfile
import typing as t


def pack(files: t.Mapping[str, bytes]) -> bytes:
    """Return a compressed tar archive. The same files always produce the same bytes."""
    packed = io.BytesIO()
    # The header has neither a time nor a name.
    with gzip.GzipFile("", "wb", 6, packed, mtime=0) as zipped, tarfile.open(fileobj=zipped, mode="w") as tar:
        for name, content in sorted(files.items()):
            member = tarfile.TarInfo(name)
            member.size = len(content)
            tar.addfile(member, io.BytesIO(content))
    return packed.getvalue()
