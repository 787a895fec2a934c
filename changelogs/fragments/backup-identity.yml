---
minor_changes:
  - kvm_backup - the option ``protected`` keeps a backup from being removed. The playbook ``backup`` has ``kvm_backup_protected``.
  - kvm_backup - the rules by day, week, month, and year keep all backups of the last 24 hours.
  - kvm_backup_info - the option ``compare_vms`` tells whether a VM of the host is another copy than the one in the backups.
bugfixes:
  - >-
    kvm_backup - refuse to back up an old copy of a VM, or an empty VM with the UUID of a lost one, which pruned the real backups.
    The option ``take_over`` makes a copy the one that is backed up.
  - kvm_backup - refuse to overwrite or remove by a name that several VMs have had, and list the candidates.
  - kvm_backup - keep backups that a VM uses, for example under an overlay.
  - kvm_backup - keep a new disk at the target of an old one in a restore in place.
  - kvm_backup - give a restored VM its former file names if they are free. ``kvm_vm`` accepts the former ``path`` of a restored disk.
  - kvm_backup, kvm_snapshot - keep the fleet, owner, labels, former names, and protection in a restore in place and in a revert.
  - restore playbook - never overwrite a renamed VM, or a VM of another cluster that has the same name.
  - restore playbook - restore the other VMs if a name is ambiguous, and name the VMs that lack the requested backup.
