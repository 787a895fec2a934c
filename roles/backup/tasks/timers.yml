---
- name: Install the timers
  kvmops.datacenter._backup_timers:
    name: "{{ inventory_hostname }}"
    policies: "{{ __backup_plan.hosts[inventory_hostname].policies }}"
    uri: "{{ backup_uri | default(omit) }}"
  # The planner names the policies.
  vars:
    __kvm_summary: false
