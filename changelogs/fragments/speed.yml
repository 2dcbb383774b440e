# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Runs show what is certainly wrong with a node as soon as it has answered, with the command that helps, while others
    are still being asked.
  - A start whose processes end one after the other is given up after three of them, also where supervisord calls the
    program running meanwhile.
  - Findings are in order of their severity everywhere. The next step names the known cause, such as a full disk or a
    missing package, in place of the log of a node that could not be started, and says to wait if another run is at work.
  - The first command of a finding names this node's package, folder or log file. A cluster whose nodes have different
    tokens is no longer said to be repaired by a run that was not given the token.
  - New findings are ``NOT_ENABLED`` (nothing would start the orchestrator after a reboot), ``HOSTS_FILE_SPREADING`` (one
    node has a newer hosts file, which the software copies to all), ``STARTING`` and ``NOT_HEARD``. The last two stand
    for what was ``SERVICE_HUNG`` or ``NOT_CONNECTED`` of low severity.
  - Who is not in order is known sooner. The first look at the nodes lasts 10 s. After it, one call asks the voters about
    those that nobody has heard, and ends when nothing more can be learned. Nobody waits for nodes that are down, and for a
    frozen one a minute at most.
  - At its end, a run waits for voters and for nodes that it has restarted, and no longer for others. Two nodes that both
    led for 35 s settle that there are two leaders, which took 105 s more.
  - A look at a node costs it a third less processor time. It reads each file once, and is sent without Ansible's own
    library.
  - A node that is out of the cluster with no room left on its disk is no longer restarted in vain, which took three minutes.
  - A look at a healthy cluster of RingRift's software no longer ends with a second one, and a frozen voter outside the limit
    is not asked three times before that.
  - If all that is left to do is to wait for nodes that have just been started, a run says so, where it told to fix
    reasons that nobody could fix.
  - Workers that are down start while a run still listens for frozen or silent nodes.
  - A look at a node of RingRift's software reads its source in half the time, and needs no room on its disk.
  - A node whose own service fails at a full disk is not started again in vain.
  - The time of a plan counts 15 s for the guard of each voter, as measured, and no longer a minute.
bugfixes:
  - A run without ``orchestrator_cluster_token`` took the token from nodes of RingRift's software that an earlier run had
    given it, and so cut them off. It now leaves them as they are, and says why.
  - A node that was proven to be out of the cluster counted as late, and was not restarted, if the run went on to listen for
    others.
  - After a restart of its first relay, a client of the embedded orchestrator could stay with its second one for good.
  - The former public address of a working node was given to others as a seed and as a relay.
  - With a limit to a node that was cut off or out of reach, a run reported that a whole cluster had no majority.
  - A run with a limit could wait ten minutes for a worker that it had not restarted.
  - A voter of the embedded orchestrator at a new address could not join while a voter led that ran without our files.
  - A run failed for relays that it had left to the next one, such as a recovery that had made the cluster whole.
  - After a start that failed, a run quoted systemd's journal instead of the unit's log file.
  - A machine that stopped answering over an open connection was taken for one with Python 2.
  - The next step led nowhere for ``REVISION_SKEW``, ``SEEDS_REFUSED``, ``SEEDS_UNREACHABLE``, ``STARTED_ELSEWHERE`` and
    ``VOTER_NOT_VOTING``, and after a recovery that its check had refused.
  - A working node outside the overlay was restarted at times. RingRift's orchestrator sends heartbeats from there only every
    few minutes. It counts as connected until the other nodes give it up, if it answers and reaches one of them.
  - Listening for a single node always took the whole time, even if it was heard at once.
  - A missing package was not reported while the next process of a crash loop lived, nor a full disk below ``data/``,
    ``logs/`` or ``p2p_state/``.
  - The first commands of ``DESCRIPTORS_LOW``, ``FIREWALL_MISSING``, ``LOCK_UNDECIDED``, ``PORT_CLOSED``,
    ``REMOTE_HEALER``, ``SAME_MACHINE`` and ``START_CONFLICT`` failed on some nodes, or did not end the finding.
  - With a limit, ``SEEDS_REFUSED`` was reported for nodes outside it that the run had not looked at.
  - The earlier name of a renamed node was reported as a node that is missing in the hosts file.
