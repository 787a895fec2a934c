---
major_changes:
  - In pools of files, deleted VMs, disks, and templates stay in a trash for ``trash_days`` (default 3,
    ``kvm_trash_days`` in the inventory). The module ``kvm_trash`` and the playbook ``undelete`` restore them. Set
    ``trash_days`` to 0 to get the space back at once.
minor_changes:
  - kvm_snapshot - the names of new overlays and memory files do not contain the name of the snapshot.
  - New qcow2 volumes have version 3, so that they can be resized with internal snapshots.
bugfixes:
  - kvm_snapshot - a failed snapshot no longer deletes a disk of type ``volume``, or one whose path has ``//`` or a link.
  - kvm_snapshot - the first image of a disk is never deleted with a snapshot, and a revert never lets the guest write
    into another snapshot.
  - kvm_snapshot - overlays of encrypted disks are encrypted.
  - kvm_snapshot - a revert succeeds if an ISO image is gone, and is refused if another tool has overwritten the snapshot.
  - kvm_snapshot - a snapshot of a disk that another VM can write to is refused.
  - Disks that a VM on another host has open are kept also after a reboot of a GlusterFS server. On shared storage, an
    image that cannot be locked counts as in use.
