---
- name: Install packages
  ansible.builtin.include_role:
    name: kvmops.datacenter.host_onboarding
    tasks_from: install.yml
    apply:
      tags: [interfaces]
  vars:
    __host_onboarding_install: "{{ __cluster_networking_part }}"
  tags: [interfaces]
