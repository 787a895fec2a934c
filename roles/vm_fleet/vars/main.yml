---
__vm_fleet_part: "{{ __vm_fleet_plan.hosts[inventory_hostname] }}"
__vm_fleet_defaults: "{{ __vm_fleet_part.defaults | combine(vm_fleet_defaults or {}) }}"
__vm_fleet_usage: false
__vm_fleet_postponed: []
