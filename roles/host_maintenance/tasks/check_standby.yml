---
- name: Check that the cluster can run its VMs without the host
  kvmops.datacenter.kvm_ha_host:
    standby: true
    uri: "{{ host_maintenance_uri | default(omit) }}"
  check_mode: true
  vars:
    __kvm_summary: false
  diff: false
  changed_when: false
  any_errors_fatal: true
