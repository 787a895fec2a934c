---
- name: Find the instances
  ansible.builtin.import_tasks: ../plan_and_apply.yml
  vars:
    __kvm_planner: _jobs/molecule/removal.py:REMOVAL

- name: Update the rights of users
  ansible.builtin.import_tasks: ../access.yml

- name: Summary
  ansible.builtin.import_tasks: ../summary.yml
