---
- name: Create the security groups
  kvmops.datacenter.kvm_security_group:
    security_groups: "{{ cluster_networking_security_groups }}"
    uri: "{{ cluster_networking_uri | default(omit) }}"
  tags: [security_groups]
