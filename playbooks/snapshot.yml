---
# Creates, deletes, or lists snapshots of VMs, or reverts VMs to them. docs/snapshots.md describes the variables.
- name: Manage the snapshots of VMs
  hosts: kvm_hosts
  gather_facts: false
  vars:
    # The list can also be text with commas.
    kvm_snapshot_groups: "{{ [kvm_snapshot_vms | default([])] | flatten | join(',') | split(',') | map('trim') | select }}"
    # The VMs of the host that have one of these names, tags, fleets, or projects.
    kvm_snapshot_selected: >-
      {%- set names = [] -%}
      {%- for vm in kvm_snapshot_info.vms if ([vm.name, vm.fleet, vm.project] + vm.tags) | intersect(kvm_snapshot_groups) -%}
      {%- set _ = names.append(vm.name) -%}
      {%- endfor -%}
      {{ names }}
    # Those that run, and do not have the snapshot yet.
    kvm_snapshot_pending: >-
      {%- set names = [] -%}
      {%- for vm in kvm_snapshot_info.vms if vm.name in kvm_snapshot_selected and vm.state == 'running' -%}
      {%- set found = kvm_snapshot_info.status[vm.name].snapshots | default([]) | map(attribute='name') -%}
      {%- set _ = names.append(vm.name) if kvm_snapshot_name | default('') not in found -%}
      {%- endfor -%}
      {{ names }}
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Read the VMs
      kvmops.datacenter.kvm_vm_info:
        addresses: false
        uri: "{{ kvm_uri | default(omit) }}"
      register: kvm_snapshot_info

    - name: Show the snapshots
      ansible.builtin.debug:
        msg: >-
          {%- set found = {} -%}
          {%- for name, status in (kvm_snapshot_info.status | default({})).items() if status.snapshots is defined -%}
          {%- set _ = found.update({name: status.snapshots}) -%}
          {%- endfor -%}
          {{ found }}
      when: kvm_snapshot_state is not defined

    - name: Check the selection
      ansible.builtin.fail:
        msg: >-
          Set kvm_snapshot_vms to VMs, tags, fleets, or projects (now '{{ kvm_snapshot_groups | join(', ') }}', not found:
          '{{ kvm_snapshot_unknown | join(', ') }}'). Nothing was changed.
      when: kvm_snapshot_state is defined and (kvm_snapshot_groups | length == 0 or kvm_snapshot_unknown | length > 0)
      vars:
        kvm_snapshot_existing_vms: "{{ ansible_play_hosts | map('extract', hostvars, ['kvm_snapshot_info', 'vms']) | flatten }}"
        kvm_snapshot_unknown: >-
          {{ kvm_snapshot_groups | difference(kvm_snapshot_existing_vms | map(attribute='name') + kvm_snapshot_existing_vms | map(attribute='fleet')
                                              + kvm_snapshot_existing_vms | map(attribute='project')
                                              + kvm_snapshot_existing_vms | map(attribute='tags') | flatten) }}

    # The snapshots of all hosts have the same moment, because each guest stays frozen until its own snapshot exists.
    - name: Freeze the guests
      kvmops.datacenter.kvm_snapshot:
        vms: "{{ kvm_snapshot_pending }}"
        state: frozen
        thaw_after: "{{ kvm_snapshot_thaw_after | default(30) }}"
        uri: "{{ kvm_uri | default(omit) }}"
      when: >-
        kvm_snapshot_state | default('') == 'present' and kvm_snapshot_quiesce | default(false) | bool
        and kvm_snapshot_pending | length > 0

    - name: Manage the snapshots
      kvmops.datacenter.kvm_snapshot:
        vms: "{{ kvm_snapshot_selected }}"
        state: "{{ kvm_snapshot_state }}"
        name: "{{ kvm_snapshot_name | default(omit) }}"
        series: "{{ kvm_snapshot_series | default(omit) }}"
        keep: "{{ kvm_snapshot_keep | default(omit) }}"
        older_than: "{{ kvm_snapshot_older_than | default(omit) }}"
        memory: "{{ kvm_snapshot_memory | default(omit) }}"
        quiesce: "{{ kvm_snapshot_quiesce | default(omit) }}"
        trash_days: "{{ kvm_trash_days | default(omit) }}"
        uri: "{{ kvm_uri | default(omit) }}"
      when: kvm_snapshot_state is defined and kvm_snapshot_selected | length > 0
