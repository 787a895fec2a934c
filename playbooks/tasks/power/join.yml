---
- name: Wait until the hosts have joined their cluster
  kvmops.datacenter.kvm_ha_host:
    timeout: 900
    uri: "{{ kvm_uri | default(omit) }}"
  any_errors_fatal: true
