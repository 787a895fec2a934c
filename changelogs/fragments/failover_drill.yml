---
minor_changes:
  - >-
    failover_drill - new playbook that fails a VM, libvirt, a host, or a link with the module ``kvm_ha_drill``, and
    reports the recovery.
