---
minor_changes:
  - Info modules - with ``query``, Ansible only shows the answer. Registered variables keep all values.
  - kvm_vm, kvm_fleet - waiting for guests shows its progress.
  - kvm_vm, kvm_fleet - waiting for a migrated guest fails at once if its only addresses are outside the subnets of its networks.
  - kvm_migrate - the plan warns if a network of a running VM has another subnet on the destination.
  - kvm_migrate - ``migration.seconds`` includes the copies of disks, and is also returned for stopped VMs and after post-copy.
  - kvm_migrate - plan and diff show the volumes as copied instead of deleted.
  - kvm_snapshot - the diff of a revert shows what is discarded.
