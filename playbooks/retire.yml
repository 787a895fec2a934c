---
# Evacuates a host, and revokes its access to the other hosts. docs/hosts.md describes the variables.
- name: Select the host to retire
  hosts: kvm_hosts
  gather_facts: false
  vars_files: [vars/roles.json, vars/derived.yml]
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the inventory
      kvmops.datacenter._begin:
        parts: [onboarding]
      run_once: true
      tags: [always]

    - name: Check the name of the host
      ansible.builtin.assert:
        that: kvm_retire_host | default('') in ansible_play_hosts_all and hostvars[kvm_retire_host].kvm_manage_hosts | default(true) | bool
        fail_msg: >-
          Set kvm_retire_host to one of these hosts, for which kvm_manage_hosts must not be false: {{ ansible_play_hosts_all | join(', ') }}.
          Nothing was changed.
        quiet: true
      run_once: true
      tags: [always]

    - name: Skip hosts that are not in a high availability cluster with the host
      ansible.builtin.meta: end_host
      when: >-
        not kvm_ha | default(false) | bool or kvm_retire_host not in groups[kvm_cluster | default('kvm_hosts')] | default([])
        or kvm_retire_unreachable | default(false) | bool

    - name: Find out whether the host is still a member
      ansible.builtin.stat:
        path: /etc/kvmops-ha.json
      register: __retire_member
      any_errors_fatal: true

    - name: Evacuate the host while it is a member
      ansible.builtin.include_role:
        name: kvmops.datacenter.host_maintenance
        rolespec_validate: false
        apply:
          any_errors_fatal: true
      vars:
        host_maintenance_host: "{{ kvm_retire_host }}"
        host_maintenance_state: maintenance
        host_maintenance_strategy: fail
        host_maintenance_strategies: {}
      when: hostvars[kvm_retire_host].__retire_member.stat.exists

- name: Remove the host from the high availability cluster
  hosts: kvm_hosts
  gather_facts: false
  vars_files: [vars/roles.json, vars/derived.yml]
  vars:
    __kvm_summary: true
    __ha_watchdog_retired: "{{ kvm_retire_host }}"
    __ha_watchdog_retired_is_lost: "{{ kvm_retire_unreachable | default(false) | bool }}"
  tasks:
    - name: Manage high availability
      ansible.builtin.import_tasks: tasks/site/ha.yml

- name: Retire the host
  hosts: kvm_hosts
  gather_facts: false
  vars_files: [vars/roles.json, vars/derived.yml]
  vars:
    __kvm_summary: true
    host_onboarding_retire_host: "{{ kvm_retire_host }}"
    host_onboarding_retire_unreachable: "{{ kvm_retire_unreachable | default(false) }}"
  tasks:
    - name: Manage hosts
      ansible.builtin.import_tasks: tasks/site/onboarding.yml

# In a play of its own, because the others end early for some hosts.
- name: Show the changes
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Remove the backup timers of the retired host
      kvmops.datacenter._backup_timers:
        name: "{{ inventory_hostname }}"
        policies: []
        uri: "{{ kvm_uri | default(omit) }}"
      vars:
        __kvm_summary: true
      when: >-
        inventory_hostname == kvm_retire_host and kvm_backup_policies | default(none) is not none and not kvm_retire_unreachable | default(false) | bool

    - name: Remove the monitoring of the retired host
      kvmops.datacenter._monitoring:
        state: absent
        name: "{{ inventory_hostname }}"
        uri: "{{ kvm_uri | default(omit) }}"
      vars:
        __kvm_summary: true
      when: >-
        inventory_hostname == kvm_retire_host and kvm_monitoring | default(none) is not none and not kvm_retire_unreachable | default(false) | bool

    - name: Remove the access control of the retired host
      kvmops.datacenter._access:
        state: absent
        name: "{{ inventory_hostname }}"
        uri: "{{ kvm_uri | default(omit) }}"
      vars:
        __kvm_summary: true
      when: >-
        inventory_hostname == kvm_retire_host and kvm_access | default(none) is not none and not kvm_retire_unreachable | default(false) | bool

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
