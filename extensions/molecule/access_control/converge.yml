---
- name: Run the role
  hosts: h1
  gather_facts: false
  tasks:
    - name: Give an account of the system a level
      ansible.builtin.include_role:
        name: kvmops.datacenter.access_control
      vars:
        access_control_grants:
          - { level: user, users: [games] }
