---
__ha_watchdog_errors: >-
  {%- if ha_watchdog_hosts is string or inventory_hostname not in ha_watchdog_hosts -%}
  {{ [inventory_hostname ~ ' is not in ha_watchdog_hosts, which must be a list of names. Add the host. The playbook ha takes the list from '
      'the group that kvm_cluster names.'] }}
  {%- elif ha_watchdog_hosts | select('in', ansible_play_hosts) is not subset(ansible_play_batch) -%}
  {{ ['The role ha_watchdog configures all hosts of a cluster together. Remove serial from the play.'] }}
  {%- else -%}
  {{ query('kvmops.datacenter.variable_errors') }}
  {%- endif -%}

# Hosts of the cluster that take part in this run and have not failed.
__ha_watchdog_active_hosts: "{{ ha_watchdog_hosts | select('in', ansible_play_hosts) }}"
__ha_watchdog_removed_hosts: >-
  {{ ha_watchdog_hosts | map('extract', hostvars) | selectattr('__ha_watchdog_leaves', 'defined') | selectattr('__ha_watchdog_leaves')
     | map(attribute='inventory_hostname') }}
__ha_watchdog_all_devices: "{{ __ha_watchdog_active_hosts | map('extract', hostvars, '__ha_watchdog_devices') | flatten }}"
__ha_watchdog_reports: >-
  {{ __ha_watchdog_active_hosts | map('extract', hostvars, ['__ha_watchdog_inspected', 'host'])
     | zip(__ha_watchdog_active_hosts | map('extract', hostvars, ['__ha_watchdog_checked', 'host'])) | map('list') | map('combine') }}
__ha_watchdog_leader: "{{ __ha_watchdog_active_hosts[__ha_watchdog_checked.host.leader] }}"
