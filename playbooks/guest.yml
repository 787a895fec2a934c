---
# Runs kvm_guest_command in the guests of kvm_select, through their agents. docs/guest-agent.md describes it.
- name: Run a command in guests
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Find the guests, and run the command
      ansible.builtin.import_tasks: tasks/plan_and_apply.yml
      vars:
        __kvm_planner: _jobs/guest.py:GUESTS
