# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
name: Release

"on":
  push:
    tags: ["*"]

permissions:
  contents: read

jobs:
  build:
    name: make build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - run: make build
      - name: Check that the archive has the tag's version, and that it can be installed
        run: .venv/bin/ansible-galaxy collection install --offline --force -p "$RUNNER_TEMP" "./ringrift-p2p-${GITHUB_REF_NAME#v}.tar.gz"
      - uses: actions/upload-artifact@v7
        with:
          name: archive
          path: ringrift-p2p-*.tar.gz
          if-no-files-found: error
