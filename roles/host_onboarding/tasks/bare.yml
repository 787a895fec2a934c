---
- name: Skip the tasks that need libvirt
  ansible.builtin.set_fact:
    host_onboarding_result_bare: true
  tags: [packages]
