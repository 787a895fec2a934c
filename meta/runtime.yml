---
requires_ansible: ">=2.18.0"

action_groups:
  kvm:
    - _access
    - _backup_timers
    - _balloon
    - _host_power
    - _host_update
    - _monitoring
    - _overview
    - _read
    - _recover
    - _request
    - _selftest
    - _web_console
    - kvm_backup
    - kvm_backup_info
    - kvm_console
    - kvm_export
    - kvm_fleet
    - kvm_guest
    - kvm_ha
    - kvm_ha_drill
    - kvm_ha_host
    - kvm_ha_info
    - kvm_ha_cluster
    - kvm_host
    - kvm_host_check
    - kvm_host_info
    - kvm_host_network
    - kvm_host_trust
    - kvm_host_watchdog
    - kvm_image_info
    - kvm_import
    - kvm_media_info
    - kvm_migrate
    - kvm_network
    - kvm_network_check
    - kvm_network_info
    - kvm_pool
    - kvm_pool_check
    - kvm_pool_info
    - kvm_security_group
    - kvm_snapshot
    - kvm_template
    - kvm_template_info
    - kvm_trash
    - kvm_vm
    - kvm_vm_info
    - kvm_volume
    - kvm_volume_info

plugin_routing:
  modules:
    kvm_backup_info:
      action_plugin: kvmops.datacenter.kvm_host_info
    kvm_image_info:
      action_plugin: kvmops.datacenter.kvm_host_info
    kvm_media_info:
      action_plugin: kvmops.datacenter.kvm_host_info
    kvm_network_info:
      action_plugin: kvmops.datacenter.kvm_host_info
    kvm_pool_info:
      action_plugin: kvmops.datacenter.kvm_host_info
    kvm_template_info:
      action_plugin: kvmops.datacenter.kvm_host_info
    kvm_vm_info:
      action_plugin: kvmops.datacenter.kvm_host_info
    kvm_volume_info:
      action_plugin: kvmops.datacenter.kvm_host_info
    kvm_export:
      action_plugin: kvmops.datacenter.kvm_backup
    kvm_import:
      action_plugin: kvmops.datacenter.kvm_backup
    _access:
      action_plugin: kvmops.datacenter.kvm_host
    _backup_timers:
      action_plugin: kvmops.datacenter.kvm_host
    _balloon:
      action_plugin: kvmops.datacenter.kvm_host
    _host_update:
      action_plugin: kvmops.datacenter.kvm_host
    _monitoring:
      action_plugin: kvmops.datacenter.kvm_host
    _recover:
      action_plugin: kvmops.datacenter.kvm_host
    _web_console:
      action_plugin: kvmops.datacenter.kvm_host
    kvm_guest:
      action_plugin: kvmops.datacenter.kvm_host
    kvm_ha_host:
      action_plugin: kvmops.datacenter.kvm_host
    kvm_host_trust:
      action_plugin: kvmops.datacenter.kvm_host
    kvm_network:
      action_plugin: kvmops.datacenter.kvm_host
    kvm_pool:
      action_plugin: kvmops.datacenter.kvm_host
    kvm_security_group:
      action_plugin: kvmops.datacenter.kvm_host
    kvm_snapshot:
      action_plugin: kvmops.datacenter.kvm_host
    kvm_trash:
      action_plugin: kvmops.datacenter.kvm_host
    kvm_fleet:
      action_plugin: kvmops.datacenter.kvm_vm
  filter:
    from_catalogue:
      redirect: kvmops.datacenter.resolve_images
      deprecation:
        removal_version: 2.0.0
        warning_text: Use kvmops.datacenter.resolve_images.
  lookup:
    image_catalogue:
      redirect: kvmops.datacenter.image_catalog
      deprecation:
        removal_version: 2.0.0
        warning_text: Use kvmops.datacenter.image_catalog.
