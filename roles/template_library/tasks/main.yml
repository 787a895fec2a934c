---
- name: Read the hosts
  kvmops.datacenter._read:
    planner: _jobs/templates/planner.py:TEMPLATES
    values:
      catalog: "{{ __template_library_catalog }}"
  register: __template_library_read

- name: Plan the templates
  kvmops.datacenter._plan:
    planner: _jobs/templates/planner.py:TEMPLATES
  run_once: true
  register: __template_library_plan

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __template_library_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'main.yml'}]) }}"
