---
- name: Record which hosts are off
  kvmops.datacenter._host_power:
    phase: record
    record: "{{ __kvm_step.record }}"
  # No host may shut down, or take VMs again, unless all have the record.
  any_errors_fatal: true
  tags: [always]
