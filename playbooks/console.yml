---
# Shows how to reach the consoles of VMs. docs/console.md describes the variables.
- name: Open the consoles of VMs
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Select the VMs
      ansible.builtin.import_tasks: tasks/plan_and_apply.yml
      vars:
        __kvm_planner: _jobs/console/planner.py:CONSOLE
