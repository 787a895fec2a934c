---
bugfixes:
  - kvm_migrate - no longer crash libvirt 11.2 and 11.3 on the destination after an interrupted post-copy. The error has
    two commands that resume the migration.
  - kvm_network - reconnect running VMs on libvirt 11 when a restart of their network ends the isolation of its ports.
