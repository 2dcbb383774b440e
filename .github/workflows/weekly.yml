# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
name: Weekly

"on":
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:
    inputs:
      short:
        description: Run each job in its shortest form
        type: boolean

permissions:
  contents: read

jobs:
  make:
    name: make ${{ matrix.target }}
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        target: [test-all, simulation, mutation, attack, matrix, scenarios, chaos, safety, keeper, bench]
    env:
      TARGET: ${{ matrix.target }}
      SHORT: ${{ inputs.short && '1' || '' }}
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
          # These are for make matrix.
          python-version: |
            3.10
            3.11
            3.12
            3.13
            3.14
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - name: Install tmux, and let make unit-user create a user namespace
        run: |
          sudo apt-get update -q
          sudo apt-get install -y -q tmux
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - name: Run the tests as root, which the lab needs
        run: sudo env "PATH=$PATH" GITHUB_ACTIONS=true "RINGRIFT_LAB_BASE_IMAGE=$RINGRIFT_LAB_BASE_IMAGE" make "$TARGET" "SHORT=$SHORT"
      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.target }}
          path: |
            .work/**/*.log
            .work/mutation/*/survivors.txt
          include-hidden-files: true
