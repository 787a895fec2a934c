---
- name: Create the directory
  ansible.builtin.file:
    path: "{{ __kvm_step.path }}"
    state: directory
    mode: "0755"
  delegate_to: localhost
  vars:
    ansible_become: false
