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

    - name: Choose the checks
      ansible.builtin.import_tasks: tasks/plan_and_apply.yml
      vars:
        __kvm_planner: _jobs/selftest/planner.py:SELFTEST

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
