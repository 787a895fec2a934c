---
- name: Verify the access control
  hosts: h1
  gather_facts: false
  tasks:
    - name: List the VMs as the user
      ansible.builtin.command: runuser -u games -- virsh -c qemu:///system list
      changed_when: false

    - name: Check that an account without a grant cannot even read
      ansible.builtin.command: runuser -u nobody -- virsh -r -c qemu:///system list
      changed_when: false
      register: listed
      failed_when: "'access denied' not in listed.stderr"
