---
- name: Continue without the hosts that do not answer
  ansible.builtin.meta: end_host
  when: __kvm_host.is_dead | default(false)
