---
- name: Clean up
  hosts: h1
  gather_facts: false
  tasks:
    - name: Remove the timer
      ansible.builtin.include_role:
        name: kvmops.datacenter.backup

    - name: Delete the VM
      kvmops.datacenter.kvm_vm:
        name: m-backup
        state: absent

    - name: Delete the target
      ansible.builtin.file:
        path: /var/tmp/m-backup
        state: absent
