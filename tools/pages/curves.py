# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print a page with only the trainings of an HTML report, from simulated metrics, for the picture in the manual."""

import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "playbooks" / "collections"))

from ansible_collections.ringrift.p2p.tests.support import loop_progress

PROMOTED = {2, 3, 6, 7, 10, 13, 14, 15, 20, 23, 24, 29, 31}
ONLY_THE_TRAININGS = "main > :not(#trainings) { display: none }</style>"

if __name__ == "__main__":
    rows = loop_progress.rows("".join("P" if number in PROMOTED else "-" for number in range(1, 34)))
    with tempfile.TemporaryDirectory() as folder:
        print(loop_progress.page(Path(folder), rows).replace("</style>", ONLY_THE_TRAININGS, 1))
