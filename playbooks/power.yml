---
# Starts, stops, or restarts VMs in the order of kvm_select, and optionally their hosts. docs/maintenance.md describes the variables.
- name: Change the power state of VMs and hosts
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      throttle: "{{ lookup('kvmops.datacenter._preload', '_jobs/power.py:POWER') }}"
      tags: [always]

    - name: Plan the order of VMs and hosts
      ansible.builtin.import_tasks: tasks/plan_and_apply.yml
      vars:
        __kvm_planner: _jobs/power.py:POWER

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
