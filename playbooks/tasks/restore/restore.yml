---
- name: Restore the VMs
  kvmops.datacenter.kvm_backup:
    names: "{{ item.names }}"
    target: "{{ item.target }}"
    state: restored
    backup: "{{ item.backup | default(omit) }}"
    new_name: "{{ item.new_name | default(omit) }}"
    disks: "{{ item.disks | default(omit) }}"
    pool: "{{ item.pool | default(omit) }}"
    overwrite: "{{ item.overwrite | default(omit) }}"
    start: "{{ item.start | default(omit) }}"
    host_devices: "{{ item.host_devices | default(omit) }}"
    other_hosts: "{{ __kvm_plan.hosts[inventory_hostname].other_hosts or omit }}"
    trash_days: "{{ kvm_trash_days | default(omit) }}"
    uri: "{{ kvm_uri | default(omit) }}"
  loop: "{{ __kvm_plan.hosts[inventory_hostname].tasks }}"
  loop_control:
    label: "{{ item.target }}"
