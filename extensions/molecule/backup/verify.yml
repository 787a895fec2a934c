---
- name: Verify the timer
  hosts: h1
  gather_facts: false
  tasks:
    - name: Run the service
      ansible.builtin.systemd_service:
        name: kvmops-backup@molecule.service
        state: started

    - name: Read the backups
      kvmops.datacenter.kvm_backup_info:
        target: /var/tmp/m-backup
      register: found

    - name: Check that the VM has one
      ansible.builtin.assert:
        that:
          - found.vms | map(attribute='name') | list == ['m-backup']
          - found.vms[0].last_good is not none
