# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A playbook may make several runs, and none of them must read the results of an earlier one.
- name: Reset the registered results
  ansible.builtin.set_fact:
    __p2p_awaited: {}
    __p2p_controller_setup: {}
    p2p_end: {}
    p2p_evidence_kept: {}
    p2p_firewall_kept: {}
    __p2p_followed: {}
    __p2p_heartbeats: {}
    p2p_hosts_edited: {}
    __p2p_hosts_file_restored: {}
    p2p_judged: {}
    p2p_judged_again: {}
    __p2p_leader_edited: {}
    p2p_lease: {}
    p2p_lease_released: {}
    p2p_lease_taken: {}
    p2p_leases: {}
    p2p_leases_released: {}
    __p2p_mac_confirmed: {}
    __p2p_mac_joined: {}
    __p2p_mac_restarted: {}
    __p2p_mac_turn: {}
    __p2p_model_turn: {}
    __p2p_models_downloaded: {}
    __p2p_models_uploaded: {}
    __p2p_networks_saved: {}
    p2p_observed_again: {}
    __p2p_outcome: {}
    p2p_pauses: {}
    __p2p_preparation: {}
    __p2p_purged: {}
    __p2p_repair: {}
    p2p_report_written: {}
    __p2p_restart: {}
    p2p_rivals_put_back: {}
    __p2p_saving_scheduled: {}
    p2p_stopped: {}
    __p2p_training_handed_over: {}
    __p2p_training_installed: {}
    __p2p_training_proved: {}
    __p2p_training_released: {}
    __p2p_training_started: {}
    __p2p_training_stopped: {}
    __p2p_training_turn: {}
    p2p_unheard: {}
    __p2p_voters_hosts_file: {}
    p2p_waited: {}
    p2p_wave: {}
    p2p_withdrawn: {}
  run_once: true
