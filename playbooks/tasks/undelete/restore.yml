---
# All hosts plan before any host is changed.
- name: Check that the VMs can be restored
  kvmops.datacenter.kvm_trash: &restore
    names: "{{ __kvm_plan.hosts[inventory_hostname].names }}"
    state: restored
    force: "{{ kvm_undelete_force | default(false) }}"
    other_hosts: "{{ __kvm_plan.hosts[inventory_hostname].other_hosts or omit }}"
    uri: "{{ kvm_uri | default(omit) }}"
  check_mode: true
  vars:
    __kvm_summary: false
  diff: false
  changed_when: false
  any_errors_fatal: true

# One host at a time, because VMs of several hosts can need the same template from the trash.
- name: Restore the VMs
  kvmops.datacenter.kvm_trash: *restore
  throttle: 1
  any_errors_fatal: true
