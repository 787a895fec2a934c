---
- name: Create the libvirt networks
  kvmops.datacenter.kvm_network:
    networks: "{{ __cluster_networking_libvirt_networks }}"
    uri: "{{ cluster_networking_uri | default(omit) }}"
  tags: [libvirt_networks]
