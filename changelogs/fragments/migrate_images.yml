---
bugfixes:
  - >-
    kvm_migrate - migrate pending disks, the Ignition configuration, the previous root disk, custom UEFI variables, and
    a kernel or initrd in a pool. Refuse the VM if such a file cannot be copied and is missing on the destination, or
    if a pending network or the backing image of a shared disk is missing there.
  - >-
    kvm_migrate - delete the UEFI variables on the source after a live migration, and keep those on shared storage.
  - >-
    kvm_migrate - migrate a running VM with an overlay from virsh, and migrate or move disks whose paths lead through
    links.
  - >-
    kvm_migrate - do not power off a VM whose ``stateless`` is only pending. Start a stateless VM again if its migration
    is canceled.
  - >-
    kvm_migrate - refuse two VMs with the same writable local disk before anything is changed, and copy an ISO image of
    several VMs once.
  - >-
    kvm_migrate - copy the cloud-init seed again after an interrupted migration. The VM arrived without it.
