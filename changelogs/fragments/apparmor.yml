---
bugfixes:
  - >-
    kvm_snapshot - merge the images of running VMs that AppArmor confines. The deletion of a snapshot failed with
    "Permission denied" if the VM was started or reverted after the snapshot, and other tasks then refused the VM. Run
    ``kvm_snapshot`` again for such a VM. Without root, or with a remote ``uri``, the merge waits with a warning.
  - >-
    kvm_snapshot - linked clones with external snapshots start on hosts with AppArmor, which denied reading the image of
    their template. Run ``kvm_snapshot`` again for clones that already have snapshots.
  - >-
    kvm_migrate, kvm_vm - migrate running linked clones with external snapshots, and restore their saved state, on hosts
    with AppArmor.
