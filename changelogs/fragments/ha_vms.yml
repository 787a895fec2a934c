---
minor_changes:
  - kvm_vm, kvm_fleet - the option ``ha`` and the module ``kvm_ha`` add VMs to a Pacemaker cluster, which restarts them after failures.
  - kvm_vm, kvm_fleet, kvm_migrate, kvm_snapshot - changes of a VM in the cluster are coordinated with Pacemaker.
  - host_maintenance - a host of a Pacemaker cluster is in standby during its maintenance.
bugfixes:
  - kvm_vm, kvm_fleet - a VM can be created again after another host has deleted its volumes from a shared pool.
