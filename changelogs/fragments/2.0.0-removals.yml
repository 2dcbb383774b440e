---
breaking_changes:
  - >-
    Every playbook refuses a name after ``-e`` or ``-l`` that it does not know, a variable that resembles a setting, and an invalid value of any
    setting. Correct or remove the name that the error prints. Your own playbook keeps its own variables.
  - >-
    ``p2p_disk_limit_percent`` is always the used percentage, for space and inodes, and its default is 70. If you have set it to 50 or less, write
    100 minus that value.
