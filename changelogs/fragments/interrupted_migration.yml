---
bugfixes:
  - >-
    kvm_vm, kvm_fleet - do not start or create a VM that an interrupted migration may have taken to another host. It
    could run on both hosts.
  - >-
    kvm_vm, kvm_fleet, kvm_migrate, kvm_snapshot - refuse a VM until an interrupted operation of another module is
    complete. A disk that was detached, replaced, or moved meanwhile could be deleted later.
  - >-
    kvm_migrate - do not report that a VM runs twice if the task runs on the destination of an interrupted migration.
minor_changes:
  - >-
    kvm_migrate - end an interrupted migration if ``destination`` is the host that the VM is on.
