---
__ha_watchdog_part: "{{ __ha_watchdog_configuration.hosts[inventory_hostname] }}"
