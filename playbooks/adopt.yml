---
# Writes an inventory for the VMs, networks, and pools that the hosts have. Changes no host. See docs/adopt.md.
- name: Adopt what the hosts have
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Read the hosts
      kvmops.datacenter._read:
        planner: _jobs/adopt/planner.py:ADOPT
      register: __kvm_read

    - name: Plan the files
      kvmops.datacenter._plan:
        planner: _jobs/adopt/planner.py:ADOPT
      run_once: true
      register: __kvm_plan

    - name: Apply the plan
      ansible.builtin.import_tasks: tasks/steps.yml
      vars:
        __kvm_steps: "{{ __kvm_plan.steps[inventory_hostname] }}"

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
