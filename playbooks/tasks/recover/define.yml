---
# If the lost host still has the disks of any VM open, no host is changed. Other errors only concern their VM.
- name: Wait until the storage has released the disks
  kvmops.datacenter._recover: &recover
    vms: "{{ __kvm_plan.hosts[inventory_hostname].vms }}"
    timeout: "{{ kvm_recover_timeout | default(omit) }}"
    uri: "{{ kvm_uri | default(omit) }}"
  check_mode: true
  vars:
    __kvm_summary: false
  diff: false
  register: __kvm_checked
  changed_when: false
  failed_when: __kvm_checked is failed and __kvm_checked.plan is not defined
  any_errors_fatal: true

- name: Define and start the VMs
  kvmops.datacenter._recover: *recover
