---
bugfixes:
  - >-
    kvm_vm, kvm_fleet - change ``secure_boot`` of an existing VM with libvirt 9.2 and newer. The UEFI variables are
    kept, and a warning says that they may have no keys.
  - kvm_vm, kvm_fleet - change ``watchdog.action`` of q35 VMs with libvirt 9.1 and newer.
  - >-
    kvm_vm, kvm_fleet - with libvirt 10.6 and newer, list a new ``portgroup`` of a running VM in ``restart_required``
    instead of failing.
  - kvm_vm, kvm_fleet - recognize the machine types of Ubuntu, such as ``pc-q35-noble-v2`` and ``ubuntu-q35``.
  - >-
    ha_watchdog - after a failover, delete UEFI variables in qcow2 files on the former host.
  - >-
    ha_watchdog, kvm_migrate, kvm_snapshot, kvm_trash - keep UEFI variables whose file is named in the element
    ``source`` of ``nvram``.
