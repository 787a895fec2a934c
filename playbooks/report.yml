---
# Shows what needs attention, the capacity, and all hosts, networks, pools, and VMs. Changes nothing on the hosts.
- name: Report the state of the datacenter
  hosts: "{{ kvm_only_hosts | default('kvm_hosts') }}"
  gather_facts: false
  vars_files: [vars/roles.json, vars/derived.yml]
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Compare the hosts with the inventory
      ansible.builtin.include_tasks: tasks/drift/compare.yml
      when: kvm_report_drift | default(false) | bool

    - name: Write the report
      ansible.builtin.import_tasks: tasks/report/main.yml
