---
# Waits until the guests of the running VMs in kvm_select or kvm_vms have started. VMs without a network interface are skipped.
- name: Wait for guests
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Select the VMs
      ansible.builtin.import_tasks: tasks/plan_and_apply.yml
      vars:
        __kvm_planner: _jobs/wait.py:WAIT

    - name: Wait for the guests
      kvmops.datacenter.kvm_fleet:
        vms: "{{ __kvm_plan.hosts[inventory_hostname].vms }}"
        must_exist: "{{ __kvm_plan.hosts[inventory_hostname].names }}"
        defaults:
          state: running
          wait_for: "{{ kvm_wait_for | default('ssh') }}"
          timeout: "{{ kvm_wait_timeout | default(300) }}"
        uri: "{{ kvm_uri | default(omit) }}"
      when: inventory_hostname in __kvm_plan.hosts

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
