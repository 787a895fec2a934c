---
minor_changes:
  - kvm_trash - add the option ``other_hosts``, and return ``replaced`` for a deleted VM that exists again with other disks.
bugfixes:
  - trash - an entry stays while a VM or an image uses one of its files. It does not expire, makes no room, and is
    neither deleted nor restored.
  - kvm_trash - ``state=absent`` refuses a name that several VMs have had, and lists their IDs.
  - kvm_trash, undelete - a VM that was restored from a backup is not taken for the deleted VM with the same UUID.
  - undelete - a name does not select the VM of another cluster that shares the pool, or one that exists under another name.
  - kvm_snapshot - the result does not list images as deleted that had to be kept, and a warning gives the reason.
  - modules - the plan of a failed object does not list the deletions that the error has prevented.
  - modules - the output of a program is not lost on a busy host, and ``~`` and ``$`` in its arguments are not expanded.
  - report - a certificate without a readable date counts as unknown.
