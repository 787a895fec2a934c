---
- name: Evacuate the host, or return it to service
  ansible.builtin.include_role:
    name: kvmops.datacenter.host_maintenance
    rolespec_validate: false
    apply:
      any_errors_fatal: true
  # The role has its own __kvm_step.
  loop: ["{{ __kvm_step }}"]
  loop_control:
    loop_var: __cluster_upgrade_step
    label: "{{ __cluster_upgrade_step.name }}"
  vars:
    host_maintenance_host: "{{ __cluster_upgrade_step.host }}"
    host_maintenance_state: "{{ __cluster_upgrade_step.state }}"
    host_maintenance_hosts: "{{ cluster_upgrade_hosts }}"
    host_maintenance_uri: "{{ cluster_upgrade_uri | default(omit) }}"
    __host_maintenance_turn: "{{ __cluster_upgrade_turn }}"
    # The next run reads this from the maintenance state, and returns the host to service.
    __host_maintenance_reason: upgrade
