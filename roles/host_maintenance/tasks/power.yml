---
- name: Shut down the VMs that cannot be migrated, or start them again
  kvmops.datacenter.kvm_fleet:
    vms: "{{ __host_maintenance_part.power }}"
    must_exist: "{{ __host_maintenance_part.power | map(attribute='name') }}"
    uri: "{{ host_maintenance_uri | default(omit) }}"
