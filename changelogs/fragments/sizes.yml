---
minor_changes:
  - >-
    info modules - support sizes in O(query), such as C(memory > '4GiB').
  - >-
    kvm_vm_info - support addresses in O(query), such as C([?!ip].name).
bugfixes:
  - >-
    info modules - explain the error if a O(query) compares text with a number.
  - >-
    kvm_vm, kvm_fleet - reject VMs with more memory than the host before anything is created, if they would be started.
  - >-
    kvm_vm, kvm_fleet - reject new VMs without a boot device if they would be started.
  - >-
    All modules that start an object - name the cause if a volume group is missing, the host has not enough memory, or
    the QEMU process has ended.
