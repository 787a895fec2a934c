---
- name: Change the interfaces
  kvmops.datacenter.kvm_host_network:
    networks: "{{ cluster_networking_networks }}"
    uplinks: "{{ cluster_networking_uplinks }}"
    timeout: "{{ cluster_networking_rollback_timeout }}"
    uri: "{{ cluster_networking_uri | default(omit) }}"
  register: __cluster_networking_applied
  tags: [interfaces]

- name: Set the result
  kvmops.datacenter._read:
    planner: _jobs/networks.py:RESULT
    values:
      result: "{{ __cluster_networking_applied }}"
  tags: [interfaces]

- name: Connect the libvirt networks to the interfaces
  kvmops.datacenter.kvm_network:
    networks: "{{ __cluster_networking_libvirt_networks }}"
    uri: "{{ cluster_networking_uri | default(omit) }}"
  when: not ansible_check_mode and __cluster_networking_libvirt_networks | length > 0
  tags: [interfaces]
