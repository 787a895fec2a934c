---
host_maintenance_state: maintenance
host_maintenance_strategy: fail
host_maintenance_strategies: {}
host_maintenance_return_vms: true
host_maintenance_timeout: 300
host_maintenance_force: false
host_maintenance_migration: {}
host_maintenance_hosts: "{{ ansible_play_hosts_all }}"
host_maintenance_trash_days: 3
