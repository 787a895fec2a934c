---
# Turns Linux machines into KVM hosts. docs/inventory.md describes the variables.
- name: Manage hosts
  hosts: kvm_hosts
  gather_facts: false
  tags: [hosts]
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Skip hosts that are set up by other means
      ansible.builtin.meta: end_host
      when: not kvm_manage_hosts | default(true) | bool
      tags: [always]

    - name: Onboard the hosts
      ansible.builtin.import_role:
        name: kvmops.datacenter.host_onboarding
      vars:
        host_onboarding_hosts: "{{ groups[kvm_cluster | default('kvm_hosts')] | default([]) }}"
        host_onboarding_profile: "{{ kvm_host_profile | default('standard') }}"
        host_onboarding_extra_packages: "{{ kvm_extra_packages | default([]) }}"
        host_onboarding_pools: "{{ kvm_pools | default([]) }}"
        host_onboarding_allow_emulation: "{{ kvm_allow_emulation | default(false) }}"
        host_onboarding_skip_checks: "{{ kvm_skip_checks | default([]) }}"
        host_onboarding_settings: "{{ kvm_libvirt_settings | default({}) }}"
        host_onboarding_guest_shutdown: "{{ kvm_guest_shutdown | default({}) }}"
        host_onboarding_kernel: "{{ kvm_kernel_settings | default({}) }}"
        host_onboarding_allow_reboot: "{{ kvm_allow_reboot | default(false) }}"
        host_onboarding_exporters: "{{ kvm_exporters | default(omit) }}"
        host_onboarding_cockpit: "{{ kvm_cockpit | default(omit) }}"
        host_onboarding_firewall: "{{ kvm_firewall | default(true) }}"
        host_onboarding_management_addresses: "{{ kvm_management_addresses | default([]) }}"
        host_onboarding_migration_address: >-
          {{ kvm_migration_address | default(kvm_cluster_networks | default([]) | kvmops.datacenter.network_address(inventory_hostname, 'migration')) }}
        host_onboarding_ha_addresses: >-
          {{ host_onboarding_hosts | reject('in', [inventory_hostname, host_onboarding_retire_host]) | map('extract', hostvars)
             | map(attribute='kvm_ha_addresses', default=[]) | flatten if kvm_ha | default(false) | bool else omit }}
        host_onboarding_migration_ports: "{{ kvm_migration_ports | default('49152-49215') }}"
        host_onboarding_certificates: "{{ kvm_migration_certificates | default(true) }}"
        host_onboarding_certificate_days: "{{ kvm_certificate_days | default(365) }}"
        host_onboarding_renew_days: "{{ kvm_renew_days | default(90) }}"
        host_onboarding_ca_host: "{{ kvm_ca_host | default('localhost') }}"
        host_onboarding_ca_directory: "{{ kvm_ca_directory | default('~/.local/share/kvmops/ca') }}/{{ kvm_cluster | default('kvm_hosts') }}"
        host_onboarding_ca_generation: "{{ kvm_ca_generation | default(1) }}"
        host_onboarding_uri: "{{ kvm_uri | default(omit) }}"
        # For the evacuation before a reboot.
        host_maintenance_strategy: "{{ kvm_maintenance_strategy | default('fail') }}"
        host_maintenance_strategies: "{{ kvm_maintenance_strategies | default({}) }}"
        host_maintenance_timeout: "{{ kvm_shutdown_timeout | default(300) }}"
        host_maintenance_force: "{{ kvm_force_shutdown | default(false) }}"
        host_maintenance_migration: "{{ kvm_migration_options | default({}) }}"
