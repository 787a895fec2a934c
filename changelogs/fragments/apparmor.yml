---
bugfixes:
  - >-
    kvm_snapshot - merge the images of running VMs that AppArmor confines. The deletion of a snapshot failed with
    "Permission denied" if the VM was started or reverted after the snapshot, and other tasks then refused the VM. Run
    ``kvm_snapshot`` again for such a VM. Without root, or with a remote ``uri``, the merge waits with a warning.
