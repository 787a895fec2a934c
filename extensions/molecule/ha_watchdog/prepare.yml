---
- name: Prepare the disk locks
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Save the settings of libvirt
      ansible.builtin.command:
        cmd: cp --archive /etc/libvirt/qemu.conf /etc/libvirt/qemu-lockd.conf /var/tmp/
        creates: /var/tmp/qemu.conf

    - name: Create the pool for locks
      ansible.builtin.include_role:
        name: kvmops.datacenter.storage
      vars:
        storage_pools: [{name: mol-ha, target: /srv/shared/mol-ha, shared: true}]
        storage_lock_pool: mol-ha
        storage_check: false
