---
# Creates, updates, and deletes the VMs of each cluster (kvm_vms).
- name: Manage VMs
  hosts: kvm_hosts
  gather_facts: false
  tags: [vms]
  vars:
    kvm_provision_hosts: "{{ groups[kvm_cluster | default('kvm_hosts')] | default([]) }}"
    # Templates that earlier tasks would create on this host, and on the first host in shared pools.
    kvm_provision_templates: >-
      {{ [template_library_result_templates | default({}), template_library_result_copied | default({})]
         + kvm_provision_first | map('extract', hostvars, 'template_library_result_templates') | select('defined') }}
    kvm_provision_first: "{{ (kvm_provision_hosts | select('in', ansible_play_hosts))[:1] }}"
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Skip hosts without libvirt in check mode
      ansible.builtin.meta: end_host
      when: host_onboarding_result_bare | default(false)

    - name: Check that a purge has a fleet name and a list of VMs
      ansible.builtin.fail:
        msg: >-
          kvm_purge requires kvm_fleet_name and kvm_vms, because it deletes VMs of that fleet that are not listed. Other projects
          may use the default fleet name. Set both variables, or do not purge.
      when: kvm_purge | default(false) | bool and (kvm_fleet_name is undefined or kvm_vms is undefined)

    - name: Manage the fleet
      ansible.builtin.import_role:
        name: kvmops.datacenter.vm_fleet
      vars:
        vm_fleet_name: "{{ kvm_fleet_name | default(kvm_cluster) | default('kvm_hosts') }}"
        vm_fleet_vms: "{{ kvm_vms | default([]) }}"
        vm_fleet_defaults: "{{ kvm_vm_defaults | default({}) }}"
        vm_fleet_vm_pools: "{{ kvm_vm_pools | default([]) }}"
        vm_fleet_batch_size: "{{ kvm_batch_size | default('0') }}"
        vm_fleet_surge: "{{ kvm_surge | default(0) }}"
        vm_fleet_purge: "{{ kvm_purge | default(false) }}"
        vm_fleet_purge_all: "{{ kvm_purge_all | default(false) }}"
        vm_fleet_purge_limit: "{{ kvm_purge_limit | default(50) }}"
        vm_fleet_mac_range: "{{ kvm_mac_range | default('') }}"
        vm_fleet_parallel: "{{ kvm_parallel | default(4) }}"
        vm_fleet_hosts: "{{ kvm_provision_hosts }}"
        vm_fleet_assume_present:
          pools: "{{ kvm_pools | default([]) if storage_result_pools is defined else [] }}"
          templates: "{{ kvm_provision_templates | selectattr('templates', 'defined') | map(attribute='templates') | flatten }}"
        vm_fleet_trash_days: "{{ kvm_trash_days | default(3) }}"
        vm_fleet_uri: "{{ kvm_uri | default(omit) }}"

    - name: Show the VMs
      ansible.builtin.debug:
        msg: "{{ kvm_provision_lines }}"
      when: vm_fleet_result.vms | length > 0 and not ansible_check_mode
      vars:
        kvm_provision_lines: >-
          {%- set lines = [] -%}
          {%- for vm in vm_fleet_result.vms -%}
          {%- set changes = vm_fleet_result.restart_required[vm.name] | default([]) -%}
          {%- set _ = lines.append(
                [vm.name, vm.state, vm_fleet_result.status[vm.name].ip | default('', true)] | select | join(' ')
                ~ (', restart required: ' ~ changes | join(', ') if changes else '')) -%}
          {%- endfor -%}
          {{ lines }}
