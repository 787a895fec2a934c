---
- name: Delete temporary VMs
  kvmops.datacenter.kvm_fleet:
    vms: "{{ __kvm_step.vms[inventory_hostname] }}"
    defaults:
      remove_disks: true
    other_hosts: "{{ __vm_fleet_part.other_hosts or omit }}"
    trash_days: "{{ vm_fleet_trash_days }}"
    uri: "{{ vm_fleet_uri | default(omit) }}"
