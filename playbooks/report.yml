---
# Shows hosts, networks, storage pools, and VMs with their addresses. Changes nothing.
- name: Report the state of the datacenter
  hosts: "{{ kvm_only_hosts | default('kvm_hosts') }}"
  gather_facts: false
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Write the report
      ansible.builtin.import_tasks: tasks/report/main.yml
