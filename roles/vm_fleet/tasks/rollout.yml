---
- name: Order the changes of all hosts
  kvmops.datacenter._plan:
    planner: _jobs/provision/rollout.py:ROLLOUT
    results: {part: __vm_fleet_plan, preview: vm_fleet_result}
    step: "{{ __kvm_step }}"
  run_once: true
  register: __vm_fleet_rollout

# The steps are turn.yml or batch.yml, which import kvm_fleet.yml.
- name: Change the VMs of all hosts, turn by turn
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __vm_fleet_rollout.steps[inventory_hostname] }}"
