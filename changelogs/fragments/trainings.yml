---
release_summary: >-
  One rented machine and one command now lead to a saved network. A training runs on its GPU alone, recovers from hangs and bad commits, and only
  leaves a machine once the next one has passed its trial.
breaking_changes:
  - >-
    ``p2p_trainings`` - an entry that leaves them out gets ``lr: 5e-5`` and ``lr-schedule: fixed``, because the loop's own defaults stop the learning.
    To keep the former values, add ``lr: 1e-4`` and ``lr-schedule: sqrt_decay`` to its ``options``.
  - >-
    ``p2p_trainings`` - a run that finds a training without a scheduled check installs one. To decline that, set ``p2p_check_interval: 0``.
  - >-
    ``p2p_trainings`` - after its first iteration, an entry whose ``network`` or ``series`` is changed to other content is refused. Give the entry a
    new name to begin a new training, or restore its former source.
major_changes:
  - A hosts file without a leader and voters, whose machines all have or had a training, needs no orchestrator, token or Tailscale.
  - A move proves the new machine before the former one stops, and the training stays where it is after any failure.
minor_changes:
  - A training's trial passes every stage, and refuses a network from which the trainer would not continue.
  - The runner tests CUDA before each iteration, ends an iteration that hangs, and returns to the version that has worked after three failures.
  - The orchestrator beside a training is restarted with ``--training-only``, so that no self-play shares the GPU.
  - A training gets the variables of ``orchestrator_environment``, and in a container those of the image.
  - The key ``series`` also continues a stopped declared training, which renames it.
  - A crashed iteration, a lost machine and an idle machine that only trains each have an alert.
  - A Mac stays awake during a scheduled check. Run ``schedule.yml`` again to get that.
bugfixes:
  - A training gets PyTorch for its machine's GPU, whatever the role and the work flags of the machine's entry are.
  - A move continues from the training's newest work, also after a restored work folder or an emptied archive.
  - A training's end is only announced once its last set is saved. A copy has to leave 1 GB free on the controller, instead of 10 GB.
  - A machine that only trains is no longer reported as down after its training has stopped, and its unused GPUs no longer count as working.
