---
- name: Plan the templates of the other hosts
  kvmops.datacenter._plan:
    planner: _jobs/templates/planner.py:OTHERS
    results: {plan: __template_library_plan}
    step: "{{ __kvm_step }}"
  run_once: true
  register: __template_library_others

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __template_library_others.steps[inventory_hostname] }}"
