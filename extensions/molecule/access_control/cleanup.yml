---
- name: Clean up
  hosts: h1
  gather_facts: false
  tasks:
    - name: Remove the access control
      ansible.builtin.include_role:
        name: kvmops.datacenter.access_control
      vars:
        access_control_grants: false
