---
vm_fleet_vms: []
vm_fleet_defaults: {}
vm_fleet_purge: false
vm_fleet_purge_all: false
vm_fleet_purge_limit: 50
vm_fleet_parallel: 4
vm_fleet_hosts: "{{ ansible_play_hosts_all }}"
vm_fleet_assume_present: {}
vm_fleet_vm_pools: []
vm_fleet_assign: {}
vm_fleet_batch_size: '0'
vm_fleet_surge: 0
vm_fleet_mac_range: ''
vm_fleet_trash_days: 3
