---
# Starts, stops, or restarts VMs in the order of kvm_power_vms, and optionally their hosts. docs/maintenance.md describes the variables.
- name: Change the power state of VMs and hosts
  hosts: kvm_hosts
  gather_facts: false
  vars:
    kvm_power_hosts: "{{ groups[kvm_cluster | default('kvm_hosts')] | default([]) }}"
    # The list can also be text with commas.
    kvm_power_groups: "{{ [kvm_power_vms | default([])] | flatten | join(',') | split(',') | map('trim') | select }}"
    # Each group is the name of a VM, a tag, or a host. Its number is the start order.
    kvm_power_members: >-
      {%- set members = {} -%}
      {%- for group in kvm_power_groups -%}
      {%- set number = loop.index -%}
      {%- for host in kvm_power_hosts | select('in', ansible_play_hosts) -%}
      {%- for vm in hostvars[host].kvm_power_info.vms if group in [vm.name, host] + vm.tags and vm.name not in members -%}
      {%- set _ = members.update({vm.name: number}) -%}
      {%- endfor -%}
      {%- endfor -%}
      {%- endfor -%}
      {{ members | dict2items('name', 'start_order') }}
    # Hosts to shut down or to reboot.
    kvm_power_selected_hosts: >-
      {{ kvm_power_groups | select('in', kvm_power_hosts) | select('in', ansible_play_hosts)
         if kvm_power_include_hosts | default(false) | bool else [] }}
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Read the VMs
      kvmops.datacenter.kvm_vm_info:
        addresses: false
        uri: "{{ kvm_uri | default(omit) }}"
      register: kvm_power_info

    - name: Check the variables
      ansible.builtin.fail:
        msg: >-
          Set kvm_power_state to running, stopped, or restarted (now '{{ kvm_power_state | default('') }}'), and kvm_power_vms to VMs,
          tags, or hosts (now '{{ kvm_power_groups | join(', ') }}', not found: '{{ kvm_power_unknown | join(', ') }}'). Nothing was
          changed.
      when: >-
        kvm_power_state | default('') not in ['running', 'stopped', 'restarted'] or kvm_power_groups | length == 0
        or kvm_power_unknown | length > 0
      vars:
        kvm_power_all: "{{ ansible_play_hosts | map('extract', hostvars, ['kvm_power_info', 'vms']) | flatten }}"
        kvm_power_unknown: >-
          {{ kvm_power_groups | difference(ansible_play_hosts_all + kvm_power_all | map(attribute='name')
                                           + kvm_power_all | map(attribute='tags') | flatten) }}

    - name: Stop the VMs
      ansible.builtin.import_role:
        name: kvmops.datacenter.vm_fleet
      vars:
        vm_fleet_vms: "{{ kvm_power_members }}"
        vm_fleet_defaults:
          state: stopped
          timeout: "{{ kvm_shutdown_timeout | default(300) }}"
          force: "{{ kvm_force_shutdown | default(false) }}"
        vm_fleet_hosts: "{{ kvm_power_hosts }}"
        vm_fleet_trash_days: "{{ kvm_trash_days | default(3) }}"
        vm_fleet_uri: "{{ kvm_uri | default(omit) }}"
      when: kvm_power_state != 'running'

    - name: Shut down the hosts
      ansible.builtin.command:
        # The delay allows Ansible to read the result.
        cmd: systemd-run --on-active=5 systemctl poweroff
        # systemd creates this file when it shuts down.
        creates: /run/nologin
      when: kvm_power_state == 'stopped' and inventory_hostname in kvm_power_selected_hosts

    # An import would be a syntax error for an old ansible-core, which would hide the result of the first task.
    - name: Reboot the hosts
      ansible.builtin.include_tasks: tasks/reboot_hosts.yml
      when: kvm_power_state == 'restarted'

    - name: Wait until hosts with high availability have joined their cluster
      kvmops.datacenter.kvm_ha_host:
        timeout: 900
        uri: "{{ kvm_uri | default(omit) }}"
      when: kvm_power_state != 'stopped' and kvm_ha | default(false) | bool

    - name: Start the VMs
      ansible.builtin.import_role:
        name: kvmops.datacenter.vm_fleet
      vars:
        # After a reboot of hosts, only VMs that ran before.
        kvm_power_running: >-
          {{ ansible_play_hosts | map('extract', hostvars, ['kvm_power_info', 'vms']) | flatten | selectattr('state', 'eq', 'running')
             | map(attribute='name') }}
        vm_fleet_vms: >-
          {{ kvm_power_members | selectattr('name', 'in', kvm_power_running)
             if kvm_power_selected_hosts and kvm_power_state == 'restarted' else kvm_power_members }}
        vm_fleet_defaults:
          state: running
        vm_fleet_hosts: "{{ kvm_power_hosts }}"
        vm_fleet_trash_days: "{{ kvm_trash_days | default(3) }}"
        vm_fleet_uri: "{{ kvm_uri | default(omit) }}"
      when: kvm_power_state != 'stopped'
