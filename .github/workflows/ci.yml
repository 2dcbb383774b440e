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
      - uses: actions/checkout@v5
        with:
          # The compatibility tests run the code of earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - name: Run the tests as root, which the lab needs
        run: sudo env "PATH=$PATH" "RINGRIFT_LAB_BASE_IMAGE=$RINGRIFT_LAB_BASE_IMAGE" make test
      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: .work/gate/
          include-hidden-files: true

  core:
    name: ansible-core ${{ matrix.core }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        # The oldest and the newest version in tools/matrix/run.py. The weekly workflow tests all of them.
        include:
          - core: "2.16"
            python: "3.11"
          - core: "2.22"
            python: "3.13"
    env:
      CORE: ${{ matrix.core }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: ${{ matrix.python }}
      - name: Run the tests as root, which gives them a network of their own
        run: sudo env "PATH=$PATH" make matrix "OPTIONS=--quick $CORE"

  macos:
    name: macOS as controller
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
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
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - run: make docsite
