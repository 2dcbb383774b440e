# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
namespace: ringrift
name: p2p
version: 6.0.0
readme: README.md
authors:
  - RingRift P2P contributors (@ringrift)
description: Brings the nodes of a RingRift P2P cluster up, into one cluster with one leader, and keeps them there.
license:
  - GPL-3.0-or-later
tags:
  - cluster
  - infrastructure
  - linux
  - p2p
dependencies: {}
# The collection has no public address. These use a domain that is reserved for examples.
repository: https://example.com/ringrift.p2p
documentation: https://example.com/ringrift.p2p/tree/main/docs
homepage: https://example.com/ringrift.p2p
issues: https://example.com/ringrift.p2p/issues
# Only what runs is built: meta, plugins, roles and playbooks, with the licence, the change log and the documentation.
build_ignore:
  - '.*'
  - '*.tar.gz'
  - changelogs/.plugin-cache.yaml
  - '__pycache__'
  - Makefile
  - ansible.cfg
  - inventory
  - molecule
  - playbooks/collections
  - pyproject.toml
  - pytest.ini
  - reports
  - requirements.txt
  - constraints.txt
  - tests
  - tools
