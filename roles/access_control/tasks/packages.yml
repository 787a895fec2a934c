---
- name: Install packages
  ansible.builtin.include_role:
    name: kvmops.datacenter.host_onboarding
    tasks_from: install.yml
  vars:
    __host_onboarding_install: "{{ __access_control_plan.hosts[inventory_hostname] }}"
