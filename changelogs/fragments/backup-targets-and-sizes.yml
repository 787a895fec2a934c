---
minor_changes:
  - >-
    kvm_backup - A backup reports an incomplete state that a killed libvirtd has stored. It only repairs that state and
    restarts libvirtd with the option ``repair_libvirt``, or with ``kvm_backup_repair_libvirt`` in the playbook ``backup``.
bugfixes:
  - >-
    backup role - Schedules work in time zones such as ``Atlantic/Reykjavik``. A timer fails if it cannot tell whether a
    backup is due.
  - kvm_backup - A backup and its timer fail if a target that was mounted by hand is gone, and do not fill the host.
  - >-
    kvm_backup - An increment has the blocks that a disk has lost when it was shrunk and enlarged to the same size.
    Create a full backup of disks to which that has happened.
  - >-
    Restores, imports, clones, and snapshots keep the size of a disk that is no multiple of 4 KiB. Running VMs with an
    odd number of sectors can move and migrate their qcow2 disks.
