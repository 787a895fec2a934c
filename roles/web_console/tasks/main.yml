---
- name: Read the hosts
  kvmops.datacenter._read:
    planner: _jobs/web_console.py:WEB_CONSOLE
  register: __web_console_read

- name: Plan the web console
  kvmops.datacenter._plan:
    planner: _jobs/web_console.py:WEB_CONSOLE
  run_once: true
  register: __web_console_plan

- name: Apply the plan
  ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
  vars:
    __kvm_steps: "{{ __web_console_plan.steps[inventory_hostname] | default([{'name': 'plan', 'file': 'main.yml'}]) }}"
