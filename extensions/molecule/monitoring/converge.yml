---
- name: Run the role
  hosts: h1
  gather_facts: false
  tasks:
    - name: Monitor the host
      ansible.builtin.include_role:
        name: kvmops.datacenter.monitoring
