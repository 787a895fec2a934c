---
major_changes:
  - The playbook ``recover`` defines the VMs of a lost host on the other hosts, with their UUID, MAC addresses, snapshots,
    and firmware state. For this, the role ``storage`` sets up the directory ``.kvmops-records`` in a shared pool, and a
    libvirt hook on each host.
minor_changes:
  - A VM that has a record on a lost host is no longer created again if ``host`` names another one. Use ``recover``.
bugfixes:
  - vm_fleet - a stopped VM with high availability is defined from its record after its host was reinstalled.
  - retire - check mode fails, as the run does, if a lost host still has VMs with high availability.
