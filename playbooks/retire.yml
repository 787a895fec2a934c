---
# Evacuates a host, and revokes its access to the other hosts. docs/hosts.md describes the variables.
- name: Select the host to retire
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Check the name of the host
      ansible.builtin.fail:
        msg: >-
          Set kvm_retire_host to one of these hosts, for which kvm_manage_hosts must not be false: {{ ansible_play_hosts_all | join(', ') }}.
          Nothing was changed.
      when: >-
        kvm_retire_host | default('') not in ansible_play_hosts_all
        or not hostvars[kvm_retire_host].kvm_manage_hosts | default(true) | bool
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
        apply:
          any_errors_fatal: true
      vars:
        host_maintenance_host: "{{ kvm_retire_host }}"
        host_maintenance_state: maintenance
        host_maintenance_strategy: fail
        host_maintenance_strategies: {}
        host_maintenance_migration: "{{ kvm_migration_options | default({}) }}"
        host_maintenance_hosts: "{{ groups[kvm_cluster | default('kvm_hosts')] }}"
        host_maintenance_trash_days: "{{ kvm_trash_days | default(3) }}"
        host_maintenance_uri: "{{ kvm_uri | default(omit) }}"
      when: hostvars[kvm_retire_host].__retire_member.stat.exists

- name: Remove the host from the high availability cluster
  ansible.builtin.import_playbook: ha.yml
  vars:
    __ha_retired_host: "{{ kvm_retire_host }}"

- name: Retire the host
  ansible.builtin.import_playbook: onboard.yml
  vars:
    host_onboarding_retire_host: "{{ kvm_retire_host }}"
    host_onboarding_retire_unreachable: "{{ kvm_retire_unreachable | default(false) }}"
