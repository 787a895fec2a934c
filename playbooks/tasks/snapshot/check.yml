---
- name: Plan the snapshots of all hosts
  kvmops.datacenter.kvm_snapshot:
    vms: "{{ __kvm_plan.hosts[inventory_hostname].vms }}"
    state: "{{ kvm_snapshot_state }}"
    name: "{{ kvm_snapshot_name | default(omit) }}"
    series: "{{ kvm_snapshot_series | default(omit) }}"
    keep: "{{ kvm_snapshot_keep | default(omit) }}"
    older_than: "{{ kvm_snapshot_older_than | default(omit) }}"
    memory: "{{ kvm_snapshot_memory | default(omit) }}"
    quiesce: "{{ kvm_snapshot_quiesce | default(omit) }}"
    trash_days: "{{ kvm_trash_days | default(omit) }}"
    uri: "{{ kvm_uri | default(omit) }}"
  check_mode: true
  vars:
    __kvm_summary: false
  diff: false
  changed_when: false
  any_errors_fatal: true
