---
# Internal variables. They are templates, so their values can change during the run.

__storage_errors: >-
  {%- if storage_hosts is string or inventory_hostname not in storage_hosts -%}
  {{ [inventory_hostname ~ ' is not in storage_hosts, which must be a list of names. Add the host. The playbook storage takes the list '
      'from the group that kvm_cluster names.'] }}
  {%- elif storage_check_timeout | int < 0 -%}
  {{ ['storage_check_timeout ' ~ storage_check_timeout | int ~ ' is out of range. Set it to 0 seconds or more.'] }}
  {%- elif storage_lock_pool and not __storage_lock_directory -%}
  {{ ["Pool '" ~ storage_lock_pool ~ "' cannot store disk locks. Set storage_lock_pool (kvm_lock_pool in the inventory) to a listed pool "
      "with a target, shared: true, and type dir, fs, or netfs, to which the hosts write."] }}
  {%- else -%}
  {{ query('kvmops.datacenter.variable_errors') }}
  {%- endif -%}
__storage_layout: "{{ storage_pools | kvmops.datacenter.cluster_pools }}"
__storage_checked_pools: "{{ __storage_layout.checked if storage_check | bool else [] }}"

# Hosts of the cluster that take part in this run and have not failed, and those that have not reached the checks yet.
__storage_active_hosts: "{{ storage_hosts | select('in', ansible_play_hosts) }}"
__storage_unchecked_hosts: >-
  {{ __storage_active_hosts | map('extract', hostvars) | selectattr('__storage_host_check', 'undefined') | map(attribute='inventory_hostname') }}

# Probes of the first active host, also after it has failed. Hosts before it can have results of an earlier run of the role.
__storage_probes: >-
  {{ storage_hosts | map('extract', hostvars) | selectattr('__storage_written.probes', 'defined')
     | map(attribute='__storage_written.probes') | list | last | default([]) }}

# Directory for disk locks, or "" if the pool is not suitable.
__storage_lock_directory: >-
  {%- set writable = __storage_layout.checked | rejectattr('read_only') | map(attribute='name') | list -%}
  {%- for pool in __storage_layout.pools if pool.name == storage_lock_pool and pool.name in writable
      and pool.target | default('') and pool.type | default('dir') in ['dir', 'fs', 'netfs'] -%}
  {{ pool.target }}/disk-locks
  {%- endfor -%}
