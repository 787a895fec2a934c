---
# libvirt does not start if it cannot use this directory.
- name: Create the directory for locks
  ansible.builtin.file:
    path: "{{ __storage_part.lock_directory }}"
    state: directory
    mode: "0700"
  run_once: true

- name: Set the lock manager of libvirt
  kvmops.datacenter.kvm_host:
    lock_directory: "{{ __storage_part.lock_directory }}"
    enable_units: false
    # The settings are those of this machine, whichever URI the pools use.
    uri: qemu:///system
