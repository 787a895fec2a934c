---
- name: Configure the host
  kvmops.datacenter.kvm_ha_cluster:
    phase: configure
    name: "{{ inventory_hostname }}"
    hosts: "{{ __ha_watchdog_part.reports }}"
    key: "{{ hostvars[__ha_watchdog_part.leader].__ha_watchdog_key.host.key | default(omit) if __kvm_step.has_key else omit }}"
    resource_agent: "{{ lookup('ansible.builtin.file', role_path ~ '/files/VirtualDomain', rstrip=false) }}"
    uri: "{{ ha_watchdog_uri | default(omit) }}"
  any_errors_fatal: true

- name: Start the cluster
  kvmops.datacenter.kvm_ha_cluster:
    phase: start
    name: "{{ inventory_hostname }}"
    hosts: "{{ __ha_watchdog_part.reports }}"
    uri: "{{ ha_watchdog_uri | default(omit) }}"
  any_errors_fatal: true
