---
- name: Freeze the guests
  kvmops.datacenter.kvm_snapshot:
    vms: "{{ __kvm_plan.hosts[inventory_hostname].frozen }}"
    state: frozen
    thaw_after: "{{ kvm_snapshot_thaw_after | default(30) }}"
    uri: "{{ kvm_uri | default(omit) }}"
