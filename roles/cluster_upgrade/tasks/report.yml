---
- name: Read the hosts again
  kvmops.datacenter._read:
    planner: _jobs/upgrade.py:REPORT
  register: __cluster_upgrade_status

- name: Find what remains to be done
  kvmops.datacenter._plan:
    planner: _jobs/upgrade.py:REPORT
    read: __cluster_upgrade_status
    results: {before: __cluster_upgrade_read}
    step: "{{ __kvm_step }}"
  run_once: true
  register: __cluster_upgrade_report

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __cluster_upgrade_report.steps[inventory_hostname] }}"
