---
- name: Clean up
  hosts: h1
  gather_facts: false
  tasks:
    - name: Remove the web console
      ansible.builtin.include_role:
        name: kvmops.datacenter.web_console
      vars:
        web_console_active: false
