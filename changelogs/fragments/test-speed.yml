---
minor_changes:
  - A check reads a node's startup files faster, because it only searches a script for the update switch if that script updates the checkout.
trivial:
  - The tests and linters use less CPU time, and the pinned development libraries are updated.
