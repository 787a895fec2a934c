---
- name: Configure Pacemaker
  kvmops.datacenter.kvm_ha_cluster:
    phase: resources
    name: "{{ inventory_hostname }}"
    hosts: "{{ __ha_watchdog_part.reports }}"
    _fence_devices_of: "{{ __ha_watchdog_part.hosts }}"
    uri: "{{ ha_watchdog_uri | default(omit) }}"
  any_errors_fatal: true
