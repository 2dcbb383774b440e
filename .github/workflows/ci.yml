# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
name: CI

"on":
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  linux:
    name: make test
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      # Ubuntu does not have the keys with which mmdebstrap verifies Debian's packages.
      RINGRIFT_LAB_BASE_IMAGE: debian:12
    steps:
      - uses: actions/checkout@v7
        with:
          # The compatibility tests run the code of earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - name: Run the tests as root, which the lab needs
        run: sudo env "PATH=$PATH" GITHUB_ACTIONS=true "RINGRIFT_LAB_BASE_IMAGE=$RINGRIFT_LAB_BASE_IMAGE" make test
      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: .work/gate/
          include-hidden-files: true

  other-pythons:
    name: The nodes' oldest Python, and an old controller
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.10"
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - name: Run the tests as root, which gives them a network of their own
        run: sudo env "PATH=$PATH" make matrix "OPTIONS=3.10 controller"

  macos:
    name: macOS as controller
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - run: make unit-controller
      - run: make check-run
      - name: Install the newest ansible-core, as a new Mac gets it
        run: |
          python -m venv "$RUNNER_TEMP/newest"
          "$RUNNER_TEMP/newest/bin/pip" install ansible-core pytest hypothesis
          "$RUNNER_TEMP/newest/bin/ansible" --version
      - name: Schedule the check, and restart an agent that is slow to stop, with the real launchd
        env:
          REAL_LAUNCHD: "1"
          # An address that is reserved for documentation.
          MAC_ADDRESS: 198.51.100.7
        run: |
          sudo ifconfig lo0 alias "$MAC_ADDRESS/32"
          "$RUNNER_TEMP/newest/bin/python" -m pytest -rs tests/unit/mac

  docsite:
    name: Reference site
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - run: make docsite
