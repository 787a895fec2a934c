---
- name: Update the records of the VMs
  kvmops.datacenter._recover:
    vms: "{{ __vm_fleet_part.restored }}"
    uri: "{{ vm_fleet_uri | default(omit) }}"
