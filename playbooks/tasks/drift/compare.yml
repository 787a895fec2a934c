---
# Runs the tasks of the playbook site in check mode, and records their plans. The play needs the vars_files of site.
- name: Compare the hosts with the inventory
  check_mode: true
  diff: false
  vars:
    __kvm_drift: true
    __kvm_summary: false
    # These ask for actions and tests, and describe no state.
    host_onboarding_allow_reboot: false
    cluster_networking_check: false
    cluster_networking_diagram: ""
    storage_check: false
    template_library_only: []
    vm_fleet_batch_size: "0"
    __kvm_drift_own_parts:
      - { name: VMs, file: ../plan_and_apply.yml, planner: "_jobs/drift/vms.py:VMS" }
      - { name: networks and pools, file: ../plan_and_apply.yml, planner: "_jobs/drift/unlisted.py:UNLISTED_OBJECTS" }
  block:
    - name: Begin the comparison
      kvmops.datacenter._drift:
        phase: begin
      run_once: true

    - name: Check the inventory
      kvmops.datacenter._begin:
        parts: [all]
      run_once: true
      register: __kvm_drift_begin

    - name: Compare the parts that the inventory uses
      ansible.builtin.include_tasks: part.yml
      loop: "{{ __kvm_drift_begin.used | reject('match', 'vms') | list + __kvm_drift_own_parts }}"
      loop_control:
        loop_var: __kvm_drift_part
        label: "{{ __kvm_drift_part.name | default(__kvm_drift_part) }}"
  rescue:
    - name: Record that the inventory is invalid
      kvmops.datacenter._drift:
        phase: failed
        part: inventory
