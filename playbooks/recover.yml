---
# Defines the VMs of a lost host on the other hosts (kvm_recover_host). docs/recovery.md describes the procedure.
- name: Recover the VMs of a lost host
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
        planner: _jobs/recover.py:RECOVER
      register: __kvm_read

    - name: Choose a host for each VM
      kvmops.datacenter._plan:
        planner: _jobs/recover.py:RECOVER
      run_once: true
      register: __kvm_plan

    - name: Apply the plan
      ansible.builtin.import_tasks: tasks/steps.yml
      vars:
        __kvm_steps: "{{ __kvm_plan.steps[inventory_hostname] }}"

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
