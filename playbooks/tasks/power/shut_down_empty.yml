---
- name: Shut down the host, if it is still empty
  kvmops.datacenter._host_power:
    phase: shut_down
    uri: "{{ kvm_uri | default(omit) }}"
  when: inventory_hostname == __kvm_step.host
  any_errors_fatal: true

- name: Wait until its BMC reports that it is off
  kvmops.datacenter._host_power:
    phase: wait_until_off
    _devices_of: ["{{ __kvm_step.host }}"]
    timeout: "{{ kvm_power_timeout | default(900) }}"
  when: inventory_hostname == __kvm_step.witness
  # Its BMC may be swapped with that of the next host.
  any_errors_fatal: true
