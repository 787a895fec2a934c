---
- name: Run the role
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Take h1 out of service
      ansible.builtin.include_role:
        name: kvmops.datacenter.host_maintenance
      vars:
        host_maintenance_host: h1
