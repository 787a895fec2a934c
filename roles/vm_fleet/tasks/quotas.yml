---
- name: Plan the changes of all VMs
  ansible.builtin.import_tasks: fleet.yml
  any_errors_fatal: true
  vars:
    __vm_fleet_title: Plan the changes of all VMs, and their use of quotas
    __vm_fleet_vms: "{{ __vm_fleet_part.vms }}"
    __vm_fleet_turn: []
    __vm_fleet_usage: true

- name: Check the quotas
  kvmops.datacenter._plan:
    planner: rollout.check_quotas
    results: {preview: vm_fleet_result}
    step: {name: quotas}
  run_once: true
  register: __vm_fleet_quotas

- name: Show the use of the quotas
  ansible.builtin.debug:
    msg: "{{ __vm_fleet_quotas.hosts[inventory_hostname].lines }}"
  run_once: true

- name: Apply the plan within the quotas
  ansible.builtin.include_tasks: "{{ __vm_fleet_quotas_step.file }}"
  loop: "{{ __vm_fleet_plan.steps[inventory_hostname] }}"
  loop_control:
    loop_var: __vm_fleet_quotas_step
    label: "{{ __vm_fleet_quotas_step.name }}"
  vars:
    __kvm_step: "{{ __vm_fleet_quotas_step }}"
    # A later turn would find the sources of these clones, and create them without being counted.
    __vm_fleet_postponed: "{{ __vm_fleet_quotas.hosts[inventory_hostname].postponed }}"

# Another run can have taken the same room.
- name: Count again
  when: __vm_fleet_quotas.hosts[inventory_hostname].grown | length > 0
  block:
    - name: Read the use after the changes
      kvmops.datacenter.kvm_fleet:
        vms: []
        usage: true
        uri: "{{ vm_fleet_uri | default(omit) }}"
      check_mode: true
      register: __vm_fleet_recount

    - name: Check the quotas again
      kvmops.datacenter._plan:
        planner: rollout.count_again
        results: {preview: __vm_fleet_recount}
        step: {grown: "{{ __vm_fleet_quotas.hosts[inventory_hostname].grown }}"}
      run_once: true
      register: __vm_fleet_excess

    - name: Warn about exceeded quotas
      ansible.builtin.debug:
        msg: "{{ __vm_fleet_excess.hosts[inventory_hostname].lines }}"
      run_once: true
      when: __vm_fleet_excess.hosts[inventory_hostname].lines | length > 0
