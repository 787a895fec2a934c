---
# Internal variables. They are templates, so their values can change during the run.
# Jinja evaluates all variables of a template at its start, also those in unused branches. 'with' defers those in its block.

__vm_fleet_errors: >-
  {%- if vm_fleet_hosts is string or inventory_hostname not in vm_fleet_hosts -%}
  {{ [inventory_hostname ~ ' is not in vm_fleet_hosts, which must be a list of names. Add the host. The playbook provision takes the '
      'list from the group that kvm_cluster names.'] }}
  {%- elif not 0 <= vm_fleet_purge_limit | int <= 100 -%}
  {{ ['vm_fleet_purge_limit ' ~ vm_fleet_purge_limit | int ~ ' is out of range. Set it to 0 to 100 percent.'] }}
  {%- elif vm_fleet_purge | bool and not vm_fleet_name | default('') -%}
  {{ ['vm_fleet_purge requires vm_fleet_name. Set the name of the fleet, or do not purge.'] }}
  {%- else -%}
  {{ query('kvmops.datacenter.variable_errors')
     + vm_fleet_defaults | kvmops.datacenter.option_errors('vm') + vm_fleet_vms | kvmops.datacenter.option_errors('vm')
     + vm_fleet_vm_pools | kvmops.datacenter.option_errors('vm_pool') }}
  {%- endif -%}

# Hosts of the cluster that take part in this run, and those that are excluded by --limit, unreachable, or failed.
__vm_fleet_active_hosts: "{{ vm_fleet_hosts | select('in', ansible_play_hosts) }}"
__vm_fleet_unavailable_hosts: "{{ vm_fleet_hosts | reject('in', ansible_play_hosts) }}"
__vm_fleet_is_limited: "{{ vm_fleet_hosts is not subset(ansible_play_hosts_all) }}"
# Hosts that have not reached the checks yet.
__vm_fleet_unchecked_hosts: >-
  {{ __vm_fleet_active_hosts | map('extract', hostvars) | selectattr('__vm_fleet_host_check', 'undefined') | map(attribute='inventory_hostname') }}

# The listed VMs, and those of the VM pools.
__vm_fleet_vms: >-
  {%- if vm_fleet_vm_pools -%}{%- with -%}
    {{ vm_fleet_vm_pools | kvmops.datacenter.pool_vms(__vm_fleet_vms_by_host | flatten, **__vm_fleet_pool_options) + vm_fleet_vms }}
  {%- endwith -%}{%- else -%}{{ vm_fleet_vms }}{%- endif -%}
__vm_fleet_pool_options: "{{ {'skipped': __vm_fleet_names_in_maintenance, 'defaults': vm_fleet_defaults} | combine(vm_fleet_assign) }}"

# VMs of each active host, and their names by host.
__vm_fleet_vms_by_host: "{{ __vm_fleet_active_hosts | map('extract', hostvars, ['__vm_fleet_info', 'vms']) }}"
__vm_fleet_existing_names: "{{ __vm_fleet_vms_by_host | map('map', attribute='name') | map('list') }}"
__vm_fleet_existing_vms: "{{ dict(__vm_fleet_active_hosts | zip(__vm_fleet_existing_names)) }}"

# A missing VM may exist on an unavailable host. Such VMs are skipped, except those with 'host' set to an active host: this is how
# the user replaces the VMs of a lost host. With --limit, they are skipped as well.
__vm_fleet_missing_vms: "{{ __vm_fleet_named_vms | rejectattr('name', 'in', __vm_fleet_existing_vms.values() | flatten) }}"
__vm_fleet_pinned_vms: "{{ __vm_fleet_vms | selectattr('host', 'defined') }}"
__vm_fleet_creatable_vms: "{{ [] if __vm_fleet_is_limited else __vm_fleet_pinned_vms | selectattr('host', 'in', __vm_fleet_active_hosts) }}"
__vm_fleet_unverifiable_vms: "{{ __vm_fleet_missing_vms | reject('in', __vm_fleet_creatable_vms) }}"
__vm_fleet_skipped_vms: >-
  {%- if __vm_fleet_unavailable_hosts -%}{%- with -%}
    {{ __vm_fleet_unverifiable_vms }}
  {%- endwith -%}{%- else -%}{{ [] }}{%- endif -%}

# VMs on hosts in maintenance are not changed, and no VMs are created there.
__vm_fleet_maintenance_hosts: >-
  {{ __vm_fleet_active_hosts | map('extract', hostvars) | selectattr('__vm_fleet_info.in_maintenance', 'true')
     | map(attribute='inventory_hostname') }}
__vm_fleet_names_in_maintenance: "{{ __vm_fleet_maintenance_hosts | map('extract', __vm_fleet_existing_vms) | flatten }}"
__vm_fleet_maintenance_vms: >-
  {%- if __vm_fleet_maintenance_hosts -%}{%- with -%}
    {{ __vm_fleet_named_vms | selectattr('name', 'in', __vm_fleet_names_in_maintenance)
       + __vm_fleet_missing_vms | selectattr('host', 'defined') | selectattr('host', 'in', __vm_fleet_maintenance_hosts) }}
  {%- endwith -%}{%- else -%}{{ [] }}{%- endif -%}
__vm_fleet_managed_vms: "{{ __vm_fleet_vms | reject('in', __vm_fleet_skipped_vms + __vm_fleet_maintenance_vms) }}"

# The filter 'spread' rejects VMs without a name. The expressions above must not fail before.
__vm_fleet_named_vms: "{{ __vm_fleet_vms | selectattr('name', 'defined') }}"
__vm_fleet_schedule: >-
  {{ __vm_fleet_managed_vms | kvmops.datacenter.spread(__vm_fleet_active_hosts, __vm_fleet_existing_vms,
                                                       maintenance=__vm_fleet_maintenance_hosts) }}
__vm_fleet_schedule_names: "{{ __vm_fleet_schedule.values() | map('map', attribute='name') | map('list') }}"

# Options of the VMs on this host, without 'host'.
__vm_fleet_host_specs: >-
  {{ __vm_fleet_vms | selectattr('name', 'in', vm_fleet_placement[inventory_hostname])
     | map('dict2items') | map('rejectattr', 'key', 'eq', 'host') | map('items2dict') }}

# Turns with changes on any host. In check mode, the module returns no turns. The last turn, 'all', applies all remaining changes.
__vm_fleet_turns: >-
  {%- set planned = __vm_fleet_active_hosts | map('extract', hostvars) | selectattr('vm_fleet_result.turns', 'defined') -%}
  {%- set turns = planned | map(attribute='vm_fleet_result.turns') | flatten(levels=1) | unique | sort -%}
  {{ ([] if __vm_fleet_repeated_starts else turns[:-1]) + ['all'] if turns else [] }}

# Every module call restarts these VMs, so all changes must be applied in one turn.
__vm_fleet_repeated_starts: "{{ __vm_fleet_restarted_vms + (__vm_fleet_vms + [vm_fleet_defaults]) | selectattr('boot_once', 'defined') }}"
__vm_fleet_restarted_vms: >-
  {{ (__vm_fleet_vms + [vm_fleet_defaults]) | selectattr('state', 'defined') | selectattr('state', 'eq', 'restarted') }}

# Members of the fleet that are not listed are purged. Each is deleted by name on the host where it was found, so VMs that are created or
# moved during the run are not deleted.
__vm_fleet_members: "{{ __vm_fleet_vms_by_host | flatten | selectattr('fleet', 'eq', vm_fleet_name) | map(attribute='name') | unique }}"
__vm_fleet_purged_members: >-
  {%- if vm_fleet_purge | bool -%}{%- with -%}
    {{ __vm_fleet_members | difference(__vm_fleet_named_vms | map(attribute='name') | map('string')) | sort }}
  {%- endwith -%}{%- else -%}{{ [] }}{%- endif -%}
__vm_fleet_host_members: "{{ __vm_fleet_info.vms | selectattr('fleet', 'eq', vm_fleet_name | default('')) | map(attribute='name') }}"
__vm_fleet_purge_specs: >-
  {{ dict(__vm_fleet_host_members | select('in', __vm_fleet_purged_members) | product(['absent'])) | dict2items('name', 'state') }}

__vm_fleet_specs: "{{ __vm_fleet_host_specs + __vm_fleet_purge_specs }}"

# Limits of a purge. One VM can always be deleted, unless it is the last one.
__vm_fleet_purges_all: "{{ __vm_fleet_purged_members | length > 0 and __vm_fleet_purged_members | length == __vm_fleet_members | length }}"
__vm_fleet_exceeds_limit: >-
  {{ __vm_fleet_purged_members | length > 1
     and __vm_fleet_purged_members | length * 100 > __vm_fleet_members | length * vm_fleet_purge_limit | int }}

# Images on shared storage that the other hosts use. None for hosts that did not report them.
__vm_fleet_other_hosts: >-
  {%- set needed = {} -%}
  {%- for host in vm_fleet_hosts if host != inventory_hostname -%}
  {%- set _ = needed.update({host: (hostvars[host].__vm_fleet_info | default({})).images_in_use | default(none)
                                   if host in __vm_fleet_active_hosts else none}) -%}
  {%- endfor -%}
  {{ needed }}

__vm_fleet_cluster_macs: >-
  {{ {'owners': __vm_fleet_macs.owners, 'hosts': vm_fleet_hosts | length, 'position': (vm_fleet_hosts | sort).index(inventory_hostname)} }}

# Running VMs whose changes require a restart are changed in batches, after all other VMs. If a VM of a batch fails, the next batches are
# not changed. The last step changes nothing but deletes VMs of a purge, and checks all VMs again.
__vm_fleet_in_batches: "{{ vm_fleet_batch_size | string not in ['0', '0%', ''] }}"
__vm_fleet_defaults: >-
  {{ ({'apply': 'restart'} if __vm_fleet_in_batches else {}) | combine({'mac_range': vm_fleet_mac_range}, vm_fleet_defaults) }}
__vm_fleet_names: "{{ __vm_fleet_managed_vms | map(attribute='name') }}"
__vm_fleet_restarts: >-
  {%- if __vm_fleet_in_batches -%}{%- with -%}
    {%- set hosts = __vm_fleet_active_hosts | map('extract', hostvars) | selectattr('vm_fleet_result.restarts', 'defined') -%}
    {%- set planned = hosts | map(attribute='vm_fleet_result.restarts') | flatten -%}
    {%- set names = [] -%}
    {%- for name in __vm_fleet_names if name | string in planned -%}
    {%- set _ = names.append(name) -%}
    {%- endfor -%}
    {{ names }}
  {%- endwith -%}{%- else -%}{{ [] }}{%- endif -%}
__vm_fleet_batch_length: >-
  {%- set size = vm_fleet_batch_size | string -%}
  {{ [1, size | int if not size.endswith('%') else __vm_fleet_names | length * size[:-1] | int // 100] | max }}
__vm_fleet_batches: >-
  {{ ([__vm_fleet_names | difference(__vm_fleet_restarts)] + __vm_fleet_restarts | batch(__vm_fleet_batch_length | int)
      + [__vm_fleet_purged_members + ([] if __vm_fleet_repeated_starts else __vm_fleet_names)]) | select
     if __vm_fleet_restarts else [] }}

# Copies of the first VMs of the batches. Later runs find them by their metadata. A purge ignores them, because they have another fleet.
__vm_fleet_surge_fleet: "{{ vm_fleet_name | default('vms', true) }}-surge"
__vm_fleet_surge_specs: >-
  {%- set specs = [] -%}
  {%- for vm in __vm_fleet_host_specs if vm.name in __vm_fleet_restarts[:vm_fleet_surge | int] -%}
  {%- set metadata = vm.metadata | default({}) | combine({'surge_of': __vm_fleet_surge_fleet}) -%}
  {%- set changed = {'name': vm.name ~ '-surge', 'fleet': __vm_fleet_surge_fleet, 'metadata': metadata, 'state': 'running'} -%}
  {%- set _ = specs.append(vm | combine(changed)) -%}
  {%- endfor -%}
  {{ specs }}
__vm_fleet_surge_names: >-
  {{ (__vm_fleet_info.vms + __vm_fleet_surge_result.vms | default([])) | selectattr('metadata.surge_of', 'defined')
     | selectattr('metadata.surge_of', 'eq', __vm_fleet_surge_fleet) | selectattr('fleet', 'eq', __vm_fleet_surge_fleet)
     | map(attribute='name') | select('search', '-surge$') | unique }}
