---
- name: Start the standby, so that the cluster moves its remaining VMs
  kvmops.datacenter.kvm_ha_host:
    standby: true
    uri: "{{ host_maintenance_uri | default(omit) }}"
