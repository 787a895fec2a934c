---
- name: Delete the instances
  kvmops.datacenter.kvm_fleet:
    vms: "{{ __kvm_plan.hosts[inventory_hostname].vms }}"
    defaults: {state: absent}
    trash_days: "{{ __kvm_plan.hosts[inventory_hostname].trash_days }}"
    other_hosts: "{{ __kvm_plan.hosts[inventory_hostname].other_hosts }}"
    uri: "{{ kvm_uri | default(omit) }}"
