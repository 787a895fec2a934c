---
minor_changes:
  - >-
    roles host_onboarding, ha_watchdog - support Debian 13. The packages depend on the release, and follow the pools and
    fence devices of the inventory.
  - >-
    kvm_host, role host_onboarding - in the RHEL family, turn on the SELinux booleans for pools on NFS, GlusterFS, and
    CIFS, and allow disk locks there. This is not tested on real hosts.
  - kvm_host - add the options ``pools``, ``lock_directory``, and ``enable_units``.
bugfixes:
  - >-
    role storage - check for the lock plugin before libvirt is restarted, and restore the previous settings if it does
    not start.
  - >-
    role ha_watchdog - use the package names of Ubuntu, and the repository for high availability of the RHEL family.
    Refuse sbd with disks if ``fence_sbd`` is missing.
  - kvm_pool, kvm_vm - name the package of a missing pool backend, or of SPICE.
  - kvm_vm, kvm_migrate - warn if libvirt cannot check whether a bridge or network filter exists.
  - >-
    kvm_vm, kvm_snapshot, kvm_migrate - refuse, also in check mode, to save or migrate a VM that has been paused since its
    memory was saved.
  - kvm_volume - delete a volume that was attached to a running VM and detached again, without a restart of the VM.
