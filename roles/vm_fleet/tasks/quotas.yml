---
- name: Plan the changes of all VMs
  ansible.builtin.import_tasks: kvm_fleet.yml
  any_errors_fatal: true
  vars:
    __vm_fleet_title: Plan the changes of all VMs, and their use of quotas
    __vm_fleet_vms: "{{ __vm_fleet_part.vms }}"
    __vm_fleet_turn: []
    __vm_fleet_usage: true

- name: Check the quotas
  kvmops.datacenter._plan:
    planner: _jobs/provision/rollout.py:QUOTAS
    results: {preview: vm_fleet_result}
    step: {name: quotas}
  run_once: true
  register: __vm_fleet_quotas

- name: Show the use of the quotas
  ansible.builtin.debug:
    msg: "{{ __vm_fleet_quotas.hosts[inventory_hostname].lines }}"
  run_once: true

- name: Apply the plan within the quotas
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __vm_fleet_plan.inner_steps[inventory_hostname] }}"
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
        planner: _jobs/provision/rollout.py:RECOUNT
        results: {preview: __vm_fleet_recount}
        step: {grown: "{{ __vm_fleet_quotas.hosts[inventory_hostname].grown }}"}
      run_once: true
      register: __vm_fleet_excess

    - name: Warn about exceeded quotas
      ansible.builtin.debug:
        msg: "{{ __vm_fleet_excess.hosts[inventory_hostname].lines }}"
      run_once: true
      when: __vm_fleet_excess.hosts[inventory_hostname].lines | length > 0
