---
minor_changes:
  - Add the playbooks ``list`` and ``guest``, the callback ``summary``, and the command ``kvmops``.
  - Add the playbooks ``molecule_create`` and ``molecule_destroy``, which give Molecule real VMs.
  - The playbooks take less CPU time on the control node, and include no empty file for a host that has nothing to do.
  - The summary names the policies of backups, the ID of a backup, the host of a restore, and until when deleted data is in the trash.
  - An entry of ``plan`` has the key ``trash`` if its data goes to the trash of that pool.
  - kvm_migrate - no warning about the address of a guest that returns to the host from which it has its DHCP lease.
  - power - restart the VMs of a single word in one step, so that none stays off while its start is planned.
