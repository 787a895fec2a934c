---
- name: Wait until the hosts have joined their cluster, and end the standby
  kvmops.datacenter.kvm_ha_host:
    standby: false
    timeout: "{{ kvm_power_timeout | default(900) }}"
    uri: "{{ kvm_uri | default(omit) }}"
  vars:
    __kvm_summary: false

- name: Open the hosts for VMs
  kvmops.datacenter._host_power:
    phase: open
