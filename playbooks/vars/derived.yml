---
# Variables of the roles that do not simply have the value of one inventory variable. They replace those in roles.json, which is generated.
# Those with two underscores tell the planners what the inventory has.

__host_onboarding_enabled: "{{ kvm_manage_hosts | default(true) | bool }}"
host_onboarding_ca_directory: "{{ kvm_ca_directory | default('~/.local/share/kvmops/ca') }}/{{ kvm_cluster | default('kvm_hosts') }}"
host_onboarding_migration_address: >-
  {{ kvm_migration_address | default(kvm_cluster_networks | default([]) | kvmops.datacenter.network_address(inventory_hostname, 'migration')) }}
__host_onboarding_has_ha: "{{ kvm_ha | default(false) | bool }}"

__ha_watchdog_enabled: "{{ kvm_ha | default(false) | bool }}"
ha_watchdog_name: "{{ kvm_cluster | default('kvm_hosts') }}"
# ansible-core 2.18 would convert null to an empty string, which removes the device.
ha_watchdog_quorum_device: "{{ omit if kvm_ha_quorum_device | default(none) is none else kvm_ha_quorum_device }}"

__web_console_enabled: "{{ kvm_web_console | default(none) is not none }}"
web_console_ca_directory: "{{ kvm_ca_directory | default('~/.local/share/kvmops/ca') }}/{{ kvm_cluster | default('kvm_hosts') }}"
web_console_clients: "{{ kvm_console_clients | default(kvm_management_addresses | default([]) or ['0.0.0.0/0', '::/0']) }}"

__monitoring_enabled: "{{ kvm_monitoring | default(none) is not none }}"

__access_control_enabled: "{{ kvm_access | default(none) is not none }}"
access_control_peer_uri: "{{ kvm_peer_uri | default(omit) }}"

__backup_enabled: "{{ kvm_backup_policies | default(none) is not none }}"

template_library_catalog: "{{ kvm_image_catalog | default(kvm_image_catalogue) | default([]) }}"
template_library_peer_uris: >-
  {{ template_library_hosts | map('extract', hostvars) | selectattr('kvm_peer_uri', 'defined') | items2dict('inventory_hostname', 'kvm_peer_uri') }}

vm_fleet_name: "{{ kvm_fleet_name | default(kvm_cluster) | default('kvm_hosts') }}"
__vm_fleet_has_name: "{{ kvm_fleet_name is defined }}"
__vm_fleet_has_list: "{{ kvm_vms is defined }}"
__vm_fleet_assumes: "{{ ansible_check_mode }}"

__host_maintenance_select: "{{ kvm_select | default(omit) }}"
