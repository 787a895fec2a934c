---
- name: Clean up
  hosts: h1
  gather_facts: false
  tasks:
    - name: Remove the monitoring
      ansible.builtin.include_role:
        name: kvmops.datacenter.monitoring
      vars:
        monitoring_active: false
