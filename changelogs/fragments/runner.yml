bugfixes:
  - A training's trial no longer fails because its games were short. It plays four, and more while the trainer has too few positions.
  - Only one trial runs on a machine. A move that is repeated after Ctrl-C ends the earlier trial, and no longer rejects a good commit.
  - >-
    In a container, a runner that was killed or has crashed starts again after 10 s, as under systemd. A loop that has survived it finishes its
    iteration first. A training that already runs gets this, and the next fix, with its next update, change or start.
  - >-
    A torn last row of the metrics, after a full disk or a power cut, no longer ends a training. The runner moves it to ``metrics.jsonl.torn-<digest>``,
    and repeats that iteration.
  - A Blackwell GPU with driver 570 or 575 is no longer refused. It gets PyTorch's build for CUDA 12.9.
  - The printed commands that inspect a disk or show the end of a log use Ansible's module ``raw``, so they work on a full or read-only disk.
  - >-
    The leader can no longer start self-play on a GPU that a declared training uses lightly. While it trains, the node's orchestrator has RingRift's
    role ``trainer``, whatever ``config/node_roles.yaml`` or the hosts file say. If a training already runs and the leader can send it self-play,
    the next ``stabilize.yml`` restarts that node's orchestrator once. The training continues meanwhile.
