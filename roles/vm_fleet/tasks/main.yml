---
- name: Read the hosts
  kvmops.datacenter._read:
    planner: _jobs/provision/fleet.py:FLEET
  register: __vm_fleet_read

- name: Assign the VMs to hosts
  kvmops.datacenter._plan:
    planner: _jobs/provision/fleet.py:FLEET
  run_once: true
  register: __vm_fleet_plan

# The usual step is converge.yml. In check mode, it is check.yml, and with quotas, quotas.yml.
- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __vm_fleet_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'main.yml'}]) }}"
