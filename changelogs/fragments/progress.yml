---
minor_changes:
  - The status and the daily message have a line for each training loop, with its iteration, stage, rating, last promotion, hours and expected end. ``report.json`` has the same figures.
  - The HTML report draws each training's rating by iteration from the saved metrics, also for a finished or lost training.
  - A check reports a loop's plateau as ``TRAINING_LOOP.plateau``, and three candidates in a row that its quality gate has refused as ``TRAINING_LOOP.refused``. Neither stops the training.
