---
- name: Read or generate the key
  kvmops.datacenter.kvm_ha_cluster:
    phase: key
    name: "{{ inventory_hostname }}"
    hosts: "{{ __ha_watchdog_part.reports }}"
    uri: "{{ ha_watchdog_uri | default(omit) }}"
  register: __ha_watchdog_key
  no_log: true
  any_errors_fatal: true
