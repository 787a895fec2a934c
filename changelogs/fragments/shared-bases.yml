---
bugfixes:
  - kvm_vm - the images below the external snapshots of a deleted VM stayed on shared storage, because other hosts reported them as used.
  - kvm_migrate - the error for a paused VM that QEMU refuses to send a second time now says what to do.
