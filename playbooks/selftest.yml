---
# Tests the installed hosts with small VMs of its own, and removes them. See docs/selftest.md.
- name: Test the hosts
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Read the hosts
      kvmops.datacenter._read:
        planner: _jobs/selftest/planner.py:SELFTEST
      register: __kvm_read

    - name: Choose the checks
      kvmops.datacenter._plan:
        planner: _jobs/selftest/planner.py:SELFTEST
      run_once: true
      register: __kvm_plan

    - name: Apply the plan
      ansible.builtin.import_tasks: tasks/steps.yml
      vars:
        __kvm_steps: "{{ __kvm_plan.steps[inventory_hostname] }}"

    - name: Report the results
      when: not ansible_check_mode
      run_once: true
      block:
        - name: Write the report
          kvmops.datacenter._selftest:
            phase: report
          register: __kvm_selftest

        - name: Self-test
          ansible.builtin.debug:
            msg: "{{ __kvm_selftest.lines }}"

        - name: Report the failure
          ansible.builtin.fail:
            msg: "{{ __kvm_selftest.problem }}"
          when: __kvm_selftest.problem != ''
