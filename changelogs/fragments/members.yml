---
bugfixes:
  - "vm_fleet, playbook assign - a new template version no longer replaces the root disk of a stateful desktop that has a user."
  - "vm_fleet, playbook provision - ``kvm_batch_size`` and ``apply: restart`` in the defaults no longer restart desktops that have a user."
  - "vm_fleet, kvm_fleet - a copy of a VM, such as one from ``virt-clone``, is no longer deleted as a member of a desktop pool or a fleet."
  - "kvm_vm, kvm_fleet - ``remove_disks`` now deletes the disks of a running stateless VM, so that a desktop pool can shrink and grow again."
  - "kvm_vm, kvm_fleet, playbook power - a transient VM is made persistent before it is stopped, saved, or restarted, instead of being lost."
  - "kvm_vm, kvm_fleet - the ``uuid`` of another VM, and an image that the VM already has as a disk, are refused before anything is changed."
  - "kvm_vm, kvm_fleet - ``rebuild`` accepts ``size`` and ``pool`` of the root disk, and keeps a previous root disk that is attached."
  - "kvm_volume - ``dest`` with a trailing slash must be an existing directory, and two entries of ``volumes`` cannot have the same file."
