---
- name: Read the hosts again
  kvmops.datacenter._read:
    reader: upgrade.read_status
  register: __cluster_upgrade_status

- name: Find what remains to be done
  kvmops.datacenter._plan:
    planner: upgrade.plan_report
    read: __cluster_upgrade_status
    results: {before: __cluster_upgrade_read}
    step: "{{ __kvm_step }}"
  run_once: true
  register: __cluster_upgrade_report

- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __cluster_upgrade_report_step.file }}"
  loop: "{{ __cluster_upgrade_report.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __cluster_upgrade_report_step
    label: "{{ __cluster_upgrade_report_step.name }}"
  vars:
    __kvm_step: "{{ __cluster_upgrade_report_step }}"
