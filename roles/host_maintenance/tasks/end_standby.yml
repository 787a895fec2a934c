---
- name: End the standby
  kvmops.datacenter.kvm_ha_host:
    standby: false
    timeout: 900
    uri: "{{ host_maintenance_uri | default(omit) }}"
  any_errors_fatal: true
