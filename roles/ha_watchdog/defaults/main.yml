---
ha_watchdog_hosts: "{{ ansible_play_hosts_all }}"
ha_watchdog_state: present
ha_watchdog_name: kvm_hosts
ha_watchdog_profile: cautious
ha_watchdog_timeouts: {}
ha_watchdog_addresses: []
ha_watchdog_fence_devices: []
ha_watchdog_without_fencing: false
ha_watchdog_watchdog: auto
ha_watchdog_sbd: false
ha_watchdog_sbd_disks: []
ha_watchdog_placement: balanced
ha_watchdog_reserved_memory: 512
