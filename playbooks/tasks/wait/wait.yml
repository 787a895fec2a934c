---
- name: Wait for the guests
  kvmops.datacenter.kvm_fleet:
    vms: "{{ __kvm_plan.hosts[inventory_hostname].vms }}"
    must_exist: "{{ __kvm_plan.hosts[inventory_hostname].names }}"
    defaults:
      state: running
      wait_for: "{{ kvm_wait_for | default('ssh') }}"
      timeout: "{{ kvm_wait_timeout | default(300) }}"
    uri: "{{ kvm_uri | default(omit) }}"
