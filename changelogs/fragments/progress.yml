---
minor_changes:
  - The status and the daily message have a line for each training loop, with its iteration, stage, rating, last promotion, hours and expected end. ``report.json`` has the same figures.
  - The HTML report draws each training's rating by iteration from the saved metrics, also for a finished or lost training.
  - A check reports a loop's plateau as ``TRAINING_LOOP.plateau``, and three candidates in a row that its quality gate has refused as ``TRAINING_LOOP.refused``. Neither stops the training.
bugfixes:
  - A node's orchestrator and its trainings share uv's cache, and a failed installation keeps it, so PyTorch is not downloaded twice.
  - A deleted environment frees its disk.
  - An image's settings for uv, such as ``UV_NO_CACHE`` and ``UV_COMPILE_BYTECODE``, no longer affect an installation. Those for mirrors and downloads still do.
  - An installation skips a package source that does not respond, and uses pip's timeout. A failed download names its source, and the file that has set it.
  - A training's installation reports its changes and an untested GPU. After a failure, it gets the same advice as an orchestrator's.
