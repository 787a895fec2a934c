---
# Internal variables. They are templates, so their values can change during the run.

__host_maintenance_errors: >-
  {%- if host_maintenance_hosts is string or inventory_hostname not in host_maintenance_hosts -%}
  {{ [inventory_hostname ~ ' is not in host_maintenance_hosts, which must be a list of names. Add the host. The playbook evacuate takes '
      'the list from the group that kvm_cluster names.'] }}
  {%- elif host_maintenance_host not in ansible_play_hosts_all -%}
  {{ ["'" ~ host_maintenance_host ~ "' is not a host of this play. Set host_maintenance_host (kvm_maintenance_host for the playbooks) "
      'to one of: ' ~ ansible_play_hosts_all | join(', ')] }}
  {%- elif host_maintenance_strategies is not mapping or host_maintenance_strategies.values() is not subset(['fail', 'shut_down', 'leave']) -%}
  {{ ['host_maintenance_strategies must contain fail, shut_down, or leave for each VM name.'] }}
  {%- elif __host_maintenance_active_hosts is not subset(ansible_play_batch) -%}
  {{ ["The role host_maintenance compares all hosts of a cluster, so they must run together. Remove 'serial' from the play."] }}
  {%- else -%}
  {{ query('kvmops.datacenter.variable_errors') }}
  {%- endif -%}

# A libvirt hook, so that libvirt refuses to start VMs.
__host_maintenance_file: /etc/libvirt/hooks/qemu.d/kvmops-maintenance

__host_maintenance_enters: "{{ host_maintenance_state == 'maintenance' }}"
__host_maintenance_active_hosts: "{{ host_maintenance_hosts | select('in', ansible_play_hosts) }}"
__host_maintenance_facts: "{{ hostvars[host_maintenance_host].__host_maintenance_host_info.host }}"
__host_maintenance_closed_hosts: >-
  {{ __host_maintenance_active_hosts | map('extract', hostvars)
     | selectattr('__host_maintenance_host_info.host.maintenance.state', 'defined')
     | selectattr('__host_maintenance_host_info.host.maintenance.state', 'eq', 'maintenance') | map(attribute='inventory_hostname') }}

# VMs that were on the host at the beginning, with their power state and the host that they were migrated to.
__host_maintenance_record: "{{ __host_maintenance_facts.maintenance.vms | default({}) }}"
__host_maintenance_left_vms: >-
  {{ __host_maintenance_record | dict2items | rejectattr('value.host', 'eq', host_maintenance_host) | map(attribute='key') }}

# Running VMs with high availability. The cluster moves those with an affinity, and restarts those that must not be migrated. kvm_migrate
# moves the others, because Pacemaker restarts a VM if its migration fails.
__host_maintenance_ha_facts: "{{ (__host_maintenance_ha_info.cluster.vms | default({})).values() | rejectattr('state', 'eq', 'stopped') }}"
__host_maintenance_ha_vms: "{{ __host_maintenance_ha_facts | map(attribute='name') }}"
__host_maintenance_affine_vms: >-
  {%- set vms = __host_maintenance_ha_facts | selectattr('keep_with') | list + __host_maintenance_ha_facts | selectattr('keep_apart') | list -%}
  {{ [vms | map(attribute='name'), vms | map(attribute='keep_with'), vms | map(attribute='keep_apart')] | map('list') | flatten
     | select('in', __host_maintenance_ha_vms) }}
__host_maintenance_restarted_vms: "{{ __host_maintenance_ha_facts | rejectattr('migrate') | map(attribute='name') }}"
__host_maintenance_starts_standby: "{{ __host_maintenance_enters and __host_maintenance_ha_info.cluster.node is defined }}"
__host_maintenance_stops_ha_vms: "{{ __host_maintenance_power_specs | selectattr('name', 'in', __host_maintenance_ha_vms) | length > 0 }}"

# VMs on this host, and those of them to migrate.
__host_maintenance_vms: "{{ __host_maintenance_vm_info.vms }}"
__host_maintenance_stopped_vms: "{{ __host_maintenance_vms | rejectattr('state', 'in', ['running', 'paused']) | map(attribute='name') }}"
__host_maintenance_shut_down_vms: >-
  {{ __host_maintenance_record | dict2items | selectattr('value.host', 'eq', host_maintenance_host)
     | selectattr('value.state', 'in', ['running', 'paused']) | map(attribute='key') | select('in', __host_maintenance_stopped_vms) }}
__host_maintenance_names: >-
  {%- set names = __host_maintenance_vms | map(attribute='name') | reject('in', __host_maintenance_restarted_vms) | list
                  if __host_maintenance_is_source else [] -%}
  {{ names | difference(__host_maintenance_shut_down_vms) if __host_maintenance_enters else names | intersect(__host_maintenance_left_vms) }}
__host_maintenance_targets: >-
  {{ __host_maintenance_active_hosts | difference(__host_maintenance_closed_hosts + [host_maintenance_host])
     if __host_maintenance_enters else [host_maintenance_host] }}

# Destinations of these VMs, and the reasons why some cannot be migrated.
__host_maintenance_plan: >-
  {%- set hosts = {} -%}
  {%- for check in __host_maintenance_checks.results -%}
  {%- set host = hostvars[check.__host_maintenance_target] -%}
  {%- set _ = hosts.update({host.inventory_hostname: {
        'host': host.__host_maintenance_host_info.host, 'vms': host.__host_maintenance_vm_info.vms,
        'errors': check.errors | default({})}}) -%}
  {%- endfor -%}
  {{ __host_maintenance_vms | selectattr('name', 'in', __host_maintenance_names) | kvmops.datacenter.destinations(hosts) }}
__host_maintenance_strategy_by_vm: >-
  {{ dict(__host_maintenance_plan.problems | product([host_maintenance_strategy])) | combine(host_maintenance_strategies) }}
# A VM with high availability cannot be left on a host in standby, and need not return to it.
__host_maintenance_blocked_vms: >-
  {%- set names = [] -%}
  {%- for name in __host_maintenance_plan.problems -%}
  {%- set strategy = __host_maintenance_strategy_by_vm[name] -%}
  {%- if (__host_maintenance_enters and strategy != 'shut_down' if name in __host_maintenance_ha_vms else strategy == 'fail') -%}
  {%- set _ = names.append(name) -%}
  {%- endif -%}
  {%- endfor -%}
  {{ names }}

# The state to write.
__host_maintenance_writes_state: >-
  {{ inventory_hostname == host_maintenance_host and (__host_maintenance_enters or __host_maintenance_facts.maintenance is truthy) }}
__host_maintenance_new_state: "{{ 'maintenance' if __host_maintenance_enters else 'returning' }}"
__host_maintenance_new_record: >-
  {%- set record = {} -%}
  {%- for vm in __host_maintenance_vms if __host_maintenance_enters -%}
  {%- set _ = record.update({vm.name: {
        'host': __host_maintenance_plan.destinations[vm.name] | default(host_maintenance_host),
        'state': __host_maintenance_record[vm.name].state | default(vm.state)}}) -%}
  {%- endfor -%}
  {{ __host_maintenance_record | combine(record) }}

# Destinations of the VMs that leave this host, by name. VMs that have already left are included, because kvm_migrate completes
# interrupted migrations.
__host_maintenance_routes: >-
  {%- set routes = {} -%}
  {%- for target in __host_maintenance_targets if __host_maintenance_departed_vms -%}
  {%- for name in hostvars[target].__host_maintenance_host_info.host.vm_names if name in __host_maintenance_departed_vms -%}
  {%- set _ = routes.update({name: target}) -%}
  {%- endfor -%}
  {%- endfor -%}
  {{ routes | combine(__host_maintenance_plan.destinations) | dict2items
     | rejectattr('key', 'in', __host_maintenance_affine_vms if __host_maintenance_enters else []) | items2dict }}
__host_maintenance_departed_vms: "{{ __host_maintenance_left_vms if __host_maintenance_is_source else [] }}"
__host_maintenance_is_source: >-
  {{ inventory_hostname == host_maintenance_host if __host_maintenance_enters
     else inventory_hostname != host_maintenance_host and host_maintenance_return_vms | bool }}

# VMs that stay on the host: to shut down, or to start again.
__host_maintenance_power_specs: >-
  {%- set specs = [] -%}
  {%- for vm in __host_maintenance_vms -%}
  {%- if __host_maintenance_enters and __host_maintenance_strategy_by_vm[vm.name] | default('') == 'shut_down'
         and vm.name in __host_maintenance_plan.problems -%}
  {%- set _ = specs.append({
        'name': vm.name, 'state': 'stopped', 'timeout': host_maintenance_timeout | int, 'force': host_maintenance_force | bool}) -%}
  {%- elif not __host_maintenance_enters and vm.name in __host_maintenance_stopped_vms
           and __host_maintenance_record[vm.name].state | default('') in ['running', 'paused'] -%}
  {%- set _ = specs.append({'name': vm.name, 'state': __host_maintenance_record[vm.name].state}) -%}
  {%- endif -%}
  {%- endfor -%}
  {{ specs }}

# The state is kept until all hosts have returned their VMs.
__host_maintenance_is_complete: >-
  {{ not __host_maintenance_enters and (not host_maintenance_return_vms | bool or host_maintenance_hosts is subset(ansible_play_hosts)) }}

# For tasks_from: migrate. The lists can also be text with commas.
__host_maintenance_requested_vms: "{{ [host_maintenance_vms] | flatten | join(',') | split(',') | map('trim') | select }}"
__host_maintenance_requested_hosts: "{{ [host_maintenance_destinations] | flatten | join(',') | split(',') | map('trim') | select }}"
__host_maintenance_requested_departures: >-
  {{ [] if inventory_hostname in __host_maintenance_requested_hosts else __host_maintenance_requested_vms }}
__host_maintenance_unknown: >-
  {{ __host_maintenance_requested_vms
     | difference(ansible_play_hosts | map('extract', hostvars, ['__host_maintenance_host_info', 'host', 'vm_names']) | flatten)
     + __host_maintenance_requested_hosts | difference(ansible_play_hosts) }}
