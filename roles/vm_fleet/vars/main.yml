---
__vm_fleet_part: "{{ __vm_fleet_plan.hosts[inventory_hostname] }}"
__vm_fleet_defaults: "{{ __vm_fleet_part.defaults | combine(vm_fleet_defaults or {}) }}"
__vm_fleet_usage: false
__vm_fleet_postponed: []
# With quotas, the hosts of all clusters have the same step, so that they run it together. It includes their own steps.
# If a condition of the role excludes the first host of the play, the other hosts plan again without it.
__vm_fleet_steps: >-
  {{ [{'name': 'quotas', 'file': 'quotas.yml'}] if __vm_fleet_plan.hosts[inventory_hostname].quotas | default(false)
     else __vm_fleet_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'plan.yml'}]) }}
