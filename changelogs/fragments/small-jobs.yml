---
minor_changes:
  - Add the playbooks ``list`` and ``guest``, the callback ``summary``, and the command ``kvmops``.
  - power - restart the VMs of a single word in one step, so that none stays off while its start is planned.
