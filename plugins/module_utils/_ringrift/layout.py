# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names of RingRift's files."""

from __future__ import annotations

import re

# The leader fetches a node's models as this user and from this folder, unless the node's entry names others.
ASSUMED_USER, ASSUMED_FOLDER = "ubuntu", "~/ringrift/ai-service"
# These are relative to the folder `ai-service`.
SCRIPT = "scripts/p2p_orchestrator.py"
HOSTS_FILE = "config/distributed_hosts.yaml"
# Its entries under `nodes` override the roles in the hosts file.
ROLES_FILE = "config/node_roles.yaml"
STATE_FOLDER = "p2p_state"
# These patterns match the saved peers, votes and jobs, which a new cluster must not take over from a former one.
SAVED_STATE = (f"{STATE_FOLDER}/*", "data/raft/*", "data/raft_work_queue.dump", "data/work_queue.db*")
# Only today's RingRift has this file. It came with the required token, and with listening only on Tailscale.
ACCESS_POLICY = "scripts/p2p/access_policy.py"
MODE_FILES = ("app/p2p/constants.py", "scripts/p2p/constants.py", SCRIPT)
# RingRift's orchestrator logs to these files by default.
USUAL_LOGS = ("logs/p2p_orchestrator.log", "logs/p2p.log")
OWN_LOG = re.compile(r".*/p2p_orchestrator[^/]*\.log( \(deleted\))?")
# The orchestrator writes to these subfolders, which may be separate mounts.
DATA_FOLDERS = ("data", "logs", STATE_FOLDER)
# These hold the logs, the games and the checkpoints.
GROWING_FOLDERS = ("logs", "data/games", "data/selfplay", "checkpoints", "data/checkpoints", "models")
# With one of these files, RingRift's software starts no work. The first is below its folder.
HALT_FILES = ("data/coordination/EMERGENCY_HALT", "/tmp/ringrift_coordination/EMERGENCY_HALT")
DOTENV_FILES = (".env.local", ".env")
# The orchestrator or its units may read these files, even if no mechanism refers to them.
ENVIRONMENT_FILES = ("/etc/ringrift/node.conf", "/etc/default/ringrift-p2p")
# These folders are only tried if neither the hosts file nor a start command gives the path.
USUAL_FOLDERS = (
    "~/ringrift/ai-service",
    "~/ringrift",
    "/workspace/ringrift/ai-service",
    "/workspace/ringrift",
    "/root/ringrift/ai-service",
)
# A training saves its model under this name, which is the only file that the leader fetches. Today's RingRift ends it
# with the item and the attempt, and the earlier one has one name for each board and architecture.
CANDIDATE = re.compile(
    r"candidate_(?P<config>(?P<board>[a-z]+\d*)_(?P<players>\d)p)(_v[\w-]+|(_[\w.-]+)?_job[\w-]*-[0-9a-f]{8})?\.pth",
    re.ASCII,
)
# A training also saves a copy at each better epoch, and the average of these.
CHECKPOINT = re.compile(r"_(\d{8}_\d{6}|averaged)\.pth$")
# It uploads the model of a training that has just ended, and only then reports to the leader.
MODEL_UPLOAD = re.compile(r"\baws s3 cp \S*candidate_\S*\.pth s3://")
# It delivers the results of its other trainings, such as those of `/training/start`, in other ways.
CANDIDATE_TRAINING = re.compile(r" -m app\.training\.train .*--save-path models/candidate_")
# Git tracks the checksum beside a network, but not the network. A promotion rewrites both, and RingRift refuses a
# network that differs from its checksum.
CHECKSUM_SUFFIX = ".sha256"
CHECKSUM = re.compile(r"(.*/)?models/.*\.sha256")
CANDIDATE_PREFIX = "candidate_"
# RingRift loads this file itself, and the environment wins.
LOCAL_DOTENV = DOTENV_FILES[0]
# RingRift's own scripts read the URL of their chat from this file on the controller.
WEBHOOK_URL_FILE = "~/.ringrift_slack_webhook"
# These run as services beside the orchestrator, from the same checkout. Earlier RingRift has none of them.
TRAINING_LOOP = "scripts/minimal_alphazero_loop.py"
SELFPLAY_WORKER = "scripts/policy_selfplay_worker.py"
EVALUATOR = "scripts/evaluator_worker.py"
# Without a unit, this script restarts the loop. Its arguments end with the loop's command.
LOOP_SUPERVISOR = "scripts/minimal_loop_supervisor.sh"
# The loop's options for its work folder and its metrics, and the default of the first.
WORK_FOLDER_OPTION, METRICS_OPTION, WORK_FOLDER = "--work-dir", "--log-file", "data/minimal_loop"
# These are relative to the work folder. The loop adds a row to its metrics after each iteration.
BEST_NETWORK, METRICS, PROGRESS = "models/best.pth", "metrics.jsonl", "progress.json"
# The loop trains on the data of this many iterations, unless its option names another window.
WINDOW_OPTION, WINDOW = "--train-window", 10
# The loop's defaults for the options that its rows record.
RECORDED_DEFAULTS = ("--lr=1e-4", "--lr-schedule=sqrt_decay", f"{WINDOW_OPTION}={WINDOW}")
ITERATIONS_OPTION, MODEL_OPTION, CHECK_OPTION = "--iterations", "--model", "--check-files"
# The loop runs this many iterations without its option.
ITERATIONS = 20
# The number counts from where the loop resumes. It exits with the status below if it refuses its files.
ONE_ITERATION, REFUSED_FILES = (ITERATIONS_OPTION, "1", "--no-self-heal"), 78
# A trial is the shortest iteration. The export needs a budget of 64, and so few games prove nothing about quality.
TRIAL_OPTIONS = (
    "--selfplay-budget", "64", "--epochs", "1", "--eval-budget", "64", "--skip-quality-check", "--skip-probes",
)  # fmt: skip
GAMES_OPTION = "--games-per-iter"
# The loop logs this twice if its export refuses the games, once with a capital letter.
EXPORT_FAILED = "export failed"
# The trainer refuses fewer positions. This array of an iteration's data has one row for each.
MIN_POSITIONS, POSITIONS_ARRAY = 100, "features"
# The loop saves the state of its evaluation after each game, and sends its heartbeat with this program.
EVALUATION_FILES, HEARTBEAT_PROGRAM = "iter_*_eval_*.json", "aws"
# The trainer publishes its events to RingRift's other processes in this folder.
EVENTS_FOLDER_VARIABLE = "RINGRIFT_COORDINATION_DIR"
# The data in this folder is not part of the work folder.
SUPPLEMENT_OPTION = "--supplemental-data-dir"
# RingRift kills processes whose command lines have one of these.
KILLED_WORDS = re.compile(r"self_?play|gumbel|train.py|train_nnue|p2p_orchestrator|p2p_supervisor|run_gauntlet")
# RingRift's own unit sets these for the loop.
LOOP_VARIABLES = {"TORCH_COMPILE_DISABLE": "1", "RINGRIFT_DISABLE_TORCH_COMPILE": "1"}
DATA_FILE = re.compile(r"iter_(\d+)\.npz")
# Without this option, it compares new data with that of its last iterations, and reads it if a row has no summary.
NO_QUALITY_OPTION, COMPARED_ITERATIONS = "--skip-quality-check", 5
# The loop checks the iterations of an earlier loop against this file, and one beside its metrics.
QUALITY_HISTORY, PREFIX_SUFFIX = "data_quality_history.jsonl", ".legacy-prefix.json"
# The loop records the last iteration that it has given up beside its metrics, but a failed training only as its stage.
SKIP_SUFFIX, FAILED_STAGE, FINISHED_STAGE = ".skipped.json", "training_failed", "complete"
# The loop writes one of these after each game of its self-play and of its evaluation.
GAME_FILE = re.compile(r"iter_\d+_(selfplay_\w+\.jsonl|eval_\w+\.json)")
