---
# Updates the rules after VMs have changed. It installs and restarts nothing.
- name: Update the rules
  ansible.builtin.import_tasks: main.yml
  vars:
    __access_control_planner: plan_refresh
