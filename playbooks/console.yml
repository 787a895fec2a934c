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

    - name: Read the hosts
      kvmops.datacenter._read:
        planner: _jobs/console/planner.py:CONSOLE
      register: __kvm_read

    - name: Select the VMs
      kvmops.datacenter._plan:
        planner: _jobs/console/planner.py:CONSOLE
      run_once: true
      register: __kvm_plan

    - name: Apply the plan
      ansible.builtin.import_tasks: tasks/steps.yml
      vars:
        __kvm_steps: "{{ __kvm_plan.steps[inventory_hostname] }}"
