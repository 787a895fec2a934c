---
# Variables of the roles that do not simply have the value of one inventory variable. They replace those in roles.yml.
__kvm_members: "{{ groups[kvm_cluster | default('kvm_hosts')] | default([]) }}"

__host_onboarding_enabled: "{{ kvm_manage_hosts | default(true) | bool }}"
host_onboarding_ca_directory: "{{ kvm_ca_directory | default('~/.local/share/kvmops/ca') }}/{{ kvm_cluster | default('kvm_hosts') }}"
host_onboarding_migration_address: >-
  {{ kvm_migration_address | default(kvm_cluster_networks | default([]) | kvmops.datacenter.network_address(inventory_hostname, 'migration')) }}
host_onboarding_ha_addresses: >-
  {{ __kvm_members | reject('in', [inventory_hostname, host_onboarding_retire_host | default('')]) | map('extract', hostvars)
     | map(attribute='kvm_ha_addresses', default=[]) | flatten if kvm_ha | default(false) | bool else omit }}

# The playbook retire sets __kvm_retired_host, and changes only the cluster of that host.
__ha_watchdog_enabled: "{{ kvm_ha | default(false) | bool and __kvm_retired_host | default(inventory_hostname) in __kvm_members }}"
ha_watchdog_name: "{{ kvm_cluster | default('kvm_hosts') }}"
ha_watchdog_state: >-
  {{ ('lost' if kvm_retire_unreachable | default(false) | bool else 'absent') if inventory_hostname == __kvm_retired_host | default('')
     else kvm_ha_state | default('present') }}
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
  {{ __kvm_members | map('extract', hostvars) | selectattr('kvm_peer_uri', 'defined') | items2dict('inventory_hostname', 'kvm_peer_uri') }}

# A purge needs a list, and a name that other projects do not use.
vm_fleet_name: >-
  {{ '' if kvm_purge | default(false) | bool and (kvm_fleet_name is undefined or kvm_vms is undefined)
     else kvm_fleet_name | default(kvm_cluster) | default('kvm_hosts') }}
# In check mode: what earlier roles of the run would create on this host, and on the first host in shared pools.
vm_fleet_assume_present:
  pools: "{{ kvm_pools | default([]) if ansible_check_mode and __storage_plan is defined else [] }}"
  templates: >-
    {{ [inventory_hostname, __kvm_members | select('in', ansible_play_hosts) | first] | unique | map('extract', hostvars)
       | map(attribute='__template_library_created.templates', default=[]) | flatten if ansible_check_mode and __template_library_plan is defined else [] }}

__host_maintenance_select: "{{ kvm_select | default(omit) }}"
