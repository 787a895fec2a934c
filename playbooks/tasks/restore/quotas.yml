---
- name: Read the use of quotas
  kvmops.datacenter.kvm_trash:
    names: []
    usage: true
    uri: "{{ kvm_uri | default(omit) }}"
  check_mode: true
  any_errors_fatal: true
  register: __kvm_present

# The restore itself reports the VMs that it refuses.
- name: Plan the restores, and their use of quotas
  kvmops.datacenter.kvm_backup:
    names: "{{ item.names }}"
    target: "{{ item.target }}"
    state: restored
    backup: "{{ item.backup | default(omit) }}"
    new_name: "{{ item.new_name | default(omit) }}"
    disks: "{{ item.disks | default(omit) }}"
    pool: "{{ item.pool | default(omit) }}"
    overwrite: "{{ item.overwrite | default(omit) }}"
    start: "{{ item.start | default(omit) }}"
    host_devices: "{{ item.host_devices | default(omit) }}"
    usage: true
    trash_days: "{{ kvm_trash_days | default(omit) }}"
    uri: "{{ kvm_uri | default(omit) }}"
  loop: "{{ __kvm_plan.hosts[inventory_hostname].tasks }}"
  loop_control:
    label: "{{ item.target }}"
  check_mode: true
  vars:
    __kvm_summary: false
  diff: false
  changed_when: false
  failed_when: __kvm_planned.usage is undefined
  any_errors_fatal: true
  register: __kvm_planned

- name: Check the quotas
  kvmops.datacenter._plan:
    planner: _jobs/backup/restore.py:QUOTAS
    results: {present: __kvm_present, planned: __kvm_planned}
    step: {name: quotas}
  run_once: true
  register: __kvm_quotas

- name: Apply the plan, and count again
  ansible.builtin.import_tasks: ../within_quotas.yml
