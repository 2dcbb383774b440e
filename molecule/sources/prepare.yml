# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Have something to deploy
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    work: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}"
    stand_in: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}/tests/fixtures/fieldlike/ai_service"
    variables: "{{ p2p_hosts_file | dirname }}/group_vars"
  tasks:
    - name: Lay the stand-in out as a folder, and commit it with what follows, two revisions that would start and two that would not
      ansible.builtin.shell:
        chdir: "{{ work }}"
        cmd: |
          set -eu
          commit() {
            git add -A
            git -c user.name=scenario -c user.email=scenario@example.com commit --quiet -m "$1"
            git tag "$1"
            git checkout --quiet one
          }
          rm -rf folder repository
          cp -r {{ stand_in | quote }} folder
          rm folder/scripts/p2p/access_policy.py
          find folder -name __pycache__ -prune -exec rm -r {} +
          echo "dataclasses>=0.8; python_version < '3.7'" >folder/requirements.txt
          mkdir repository
          cp -r folder repository/ai-service
          cd repository
          git init --quiet
          commit one
          echo '# The second revision.' >>ai-service/scripts/p2p_orchestrator.py
          commit two
          sed -i 's/^import json$/import json\nimport not_installed_here/' ai-service/scripts/p2p_orchestrator.py
          commit missing-import
          echo 'not-installed-there>=1.2' >>ai-service/requirements.txt
          commit missing-package
          git branch --force main two
          git bundle create --quiet ../repository.bundle --all
      changed_when: true

    - name: Say how all of them are worked on
      ansible.builtin.copy:
        dest: "{{ variables }}/all/95-scenario.yml"
        content: "{{ settings | to_nice_yaml(explicit_start=true) }}"
        mode: "0644"
      vars:
        settings:
          p2p_busy: restart
          p2p_stable_for: 3
          p2p_join_grace: 15

    - name: Say what one node gets from a repository
      ansible.builtin.copy:
        dest: "{{ variables }}/vultr.yml"
        content: "{{ settings | to_nice_yaml(explicit_start=true) }}"
        mode: "0644"
      vars:
        settings:
          orchestrator_source: git
          orchestrator_repository: "{{ work }}/repository"
          orchestrator_revision: one

    - name: Say what the container runs
      ansible.builtin.copy:
        dest: "{{ variables }}/runpod.yml"
        content: "{{ {'orchestrator_source': 'local', 'orchestrator_local_path': work ~ '/folder'} | to_nice_yaml(explicit_start=true) }}"
        mode: "0644"

- name: Have the others run a git checkout
  hosts: hetzner-cpu1,hetzner-cpu2,nebius-backbone-1,nebius-l40s-1
  gather_facts: false
  tasks:
    # A bundle is a remote without a network.
    - name: Give them a remote
      ansible.builtin.copy:
        src: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/repository.bundle"
        dest: /srv/repository.bundle
        mode: "0644"
      become: true

    - name: Replace the lab's history with the scenario's first revision
      ansible.builtin.shell:
        cmd: |
          set -eu
          cd {{ p2p_path }}/..
          rm -rf .git
          git init --quiet --initial-branch=main
          git remote add origin /srv/repository.bundle
          git fetch --quiet --tags origin
          git checkout --quiet --force -B main one
      changed_when: true
