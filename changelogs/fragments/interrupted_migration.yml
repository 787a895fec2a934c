---
bugfixes:
  - >-
    kvm_vm, kvm_fleet - do not start, change, or delete a VM that an interrupted migration may have taken to another
    host. It could run on both hosts.
  - >-
    kvm_migrate - do not move the disks of a VM with an interrupted migration, and do not report that such a VM runs
    twice if the task runs on its destination.
minor_changes:
  - >-
    kvm_migrate - cancel an interrupted migration if ``destination`` is the host that the VM is on.
