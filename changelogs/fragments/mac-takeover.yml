bugfixes:
  - A controller that lacks the cluster's token, such as a second one, no longer removes the token's variables from the nodes and restarts them.
  - The Mac only takes over after the leading node has stepped down, so the two never lead at the same time. If the Mac then fails, that node leads again.
  - An installation also skips an extra package source that a requirements file names, if it does not respond.
  - Without a cluster, a training gets the commit of your clone also if its machine has a RingRift checkout of its own.
  - The plan of a move shows if the training's commit changes.
