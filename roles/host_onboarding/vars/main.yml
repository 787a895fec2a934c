---
# Internal variables. They are templates, so their values can change during the run.

__host_onboarding_errors: >-
  {%- if host_onboarding_hosts is string or inventory_hostname not in host_onboarding_hosts -%}
  {{ [inventory_hostname ~ ' is not in host_onboarding_hosts, which must be a list of names. Add the host. The playbook onboard takes the '
      'list from the group that kvm_cluster names.'] }}
  {%- elif host_onboarding_renew_days | int < 0 or host_onboarding_renew_days | int >= host_onboarding_certificate_days | int -%}
  {{ ['host_onboarding_renew_days ' ~ host_onboarding_renew_days | int ~ ' is out of range. Set it to less than '
      'host_onboarding_certificate_days (' ~ host_onboarding_certificate_days | int ~ '). The playbook takes both from kvm_renew_days and '
      'kvm_certificate_days.'] }}
  {%- elif host_onboarding_hosts | select('in', ansible_play_hosts) is not subset(ansible_play_batch) -%}
  {{ ['The role host_onboarding exchanges keys between all hosts of a cluster, so they must run together. Remove serial from the play, '
      'or make its batches as large as the cluster.'] }}
  {%- elif host_onboarding_retire_host in host_onboarding_hosts and host_onboarding_hosts is not subset(ansible_play_hosts_all) -%}
  {{ ['All hosts of the cluster must revoke the access of ' ~ host_onboarding_retire_host ~ '. Run the play without --limit.'] }}
  {%- elif host_onboarding_retire_host and host_onboarding_retire_host not in ansible_play_hosts_all -%}
  {{ ["'" ~ host_onboarding_retire_host ~ "' is not a host of this play. Set host_onboarding_retire_host (kvm_retire_host for the playbook) "
      'to one of: ' ~ ansible_play_hosts_all | join(', ')] }}
  {%- elif awx_job_id is defined and host_onboarding_certificates | bool and host_onboarding_ca_host in ['localhost', '127.0.0.1', '::1'] -%}
  {{ ['Certificate authority: its key would be stored in the container of this AWX job, which is deleted afterwards; set '
      'host_onboarding_ca_host (kvm_ca_host for the playbooks) to a persistent host of the inventory.'] }}
  {%- else -%}
  {{ query('kvmops.datacenter.variable_errors') }}
  {%- endif -%}

__host_onboarding_journal: /var/lib/kvmops-datacenter/journal
__host_onboarding_is_retired: "{{ inventory_hostname == host_onboarding_retire_host }}"
__host_onboarding_cluster: "{{ host_onboarding_hosts | reject('eq', host_onboarding_retire_host) }}"

# Names or addresses of the other hosts: those that Ansible uses, and those in the migration network.
__host_onboarding_peers: >-
  {%- set peers = [] -%}
  {%- for host in __host_onboarding_cluster | reject('eq', inventory_hostname) | map('extract', hostvars) -%}
  {%- set _ = peers.append(host.ansible_host | default(host.inventory_hostname)) -%}
  {%- set listed = host.kvm_cluster_networks | default([]) | kvmops.datacenter.network_address(host.inventory_hostname, 'migration') -%}
  {%- set _ = peers.append(host.host_onboarding_migration_address | default(host.kvm_migration_address) | default(listed)) -%}
  {%- endfor -%}
  {{ peers | select | unique }}

# Results of the preflight checks.
__host_onboarding_facts: "{{ __host_onboarding_check.host }}"
__host_onboarding_checked_hosts: >-
  {{ __host_onboarding_cluster | map('extract', hostvars) | selectattr('__host_onboarding_check.host', 'defined')
     | map(attribute='inventory_hostname') }}
__host_onboarding_problems: >-
  {{ dict(__host_onboarding_checked_hosts | zip(__host_onboarding_checked_hosts | map('extract', hostvars, '__host_onboarding_check')))
     | kvmops.datacenter.host_problems }}
__host_onboarding_is_bare: >-
  {{ __host_onboarding_facts.missing_packages | select('match', 'libvirt|openssl|python3-(libvirt|lxml)') | length > 0 }}

# Public data of the hosts of the cluster that take part in this run. The first of them requests the certificates of all.
__host_onboarding_identities: >-
  {{ __host_onboarding_cluster | select('in', ansible_play_hosts_all) | map('extract', hostvars)
     | selectattr('__host_onboarding_prepared.host', 'defined') | map(attribute='__host_onboarding_prepared.host') }}
__host_onboarding_signer: "{{ __host_onboarding_identities[0].name }}"
__host_onboarding_signed: "{{ hostvars[__host_onboarding_signer].__host_onboarding_signing.host | default({}) }}"
__host_onboarding_has_certificate: >-
  {{ __host_onboarding_signed.certificates[inventory_hostname] is defined or __host_onboarding_prepared.host.generation | default(0) > 0 }}
__host_onboarding_managed_hosts: >-
  {%- set hosts = [] -%}
  {%- for host in __host_onboarding_cluster if hostvars[host].kvm_manage_hosts | default(true) | bool -%}
  {%- set _ = hosts.append(host) -%}
  {%- endfor -%}
  {{ hosts }}

# Hosts whose reboot was interrupted come first, so that only one host is out of service at a time.
__host_onboarding_reboot_hosts: >-
  {%- set hosts = __host_onboarding_cluster | select('in', ansible_play_hosts) | map('extract', hostvars)
                  | selectattr('host_onboarding_result.restart_required', 'defined') | list -%}
  {{ [] if host_onboarding_retire_host
     else (hosts | selectattr('__host_onboarding_check.host.interrupted', 'contains', 'reboot') | map(attribute='inventory_hostname')
           + hosts | selectattr('host_onboarding_result.restart_required') | map(attribute='inventory_hostname')) | unique }}
