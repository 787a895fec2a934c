---
- name: Manage the backups
  kvmops.datacenter.kvm_backup:
    names: "{{ item.names }}"
    target: "{{ item.target }}"
    state: "{{ item.state }}"
    mode: "{{ item.mode | default(omit) }}"
    keep: "{{ item.keep | default(omit) }}"
    bandwidth: "{{ item.bandwidth | default(omit) }}"
    exclude_disks: "{{ item.exclude_disks | default(omit) }}"
    max_increments: "{{ item.max_increments | default(omit) }}"
    quiesce: "{{ item.quiesce | default(omit) }}"
    scratch: "{{ item.scratch | default(omit) }}"
    repair_libvirt: "{{ item.repair_libvirt | default(omit) }}"
    boot: "{{ item.boot | default(omit) }}"
    protected: "{{ item.protected | default(omit) }}"
    take_over: "{{ item.take_over | default(omit) }}"
    other_hosts: "{{ __kvm_plan.hosts[inventory_hostname].other_hosts or omit }}"
    uri: "{{ kvm_uri | default(omit) }}"
  loop: "{{ __kvm_plan.hosts[inventory_hostname].tasks }}"
  loop_control:
    label: "{{ item.target }}"
