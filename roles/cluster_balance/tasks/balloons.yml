---
- name: Shrink VMs if memory is short, or return their memory
  kvmops.datacenter._balloon:
    names: "{{ __cluster_balance_plan.hosts[inventory_hostname].balloons }}"
    min_free: "{{ cluster_balance_min_free }}"
    uri: "{{ cluster_balance_uri | default(omit) }}"
