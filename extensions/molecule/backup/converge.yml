---
- name: Run the role
  hosts: h1
  gather_facts: false
  tasks:
    - name: Create the target
      ansible.builtin.file:
        path: /var/tmp/m-backup
        state: directory
        mode: "0700"

    - name: Create a VM
      kvmops.datacenter.kvm_vm:
        name: m-backup
        memory: 32MiB
        disks: []
        nics: []

    - name: Install the timer
      ansible.builtin.include_role:
        name: kvmops.datacenter.backup
      vars:
        backup_policies:
          - {name: molecule, select: m-backup, target: /var/tmp/m-backup, schedule: yearly}
