---
- name: Notes
  ansible.builtin.debug:
    msg: "{{ __kvm_step.lines }}"
  run_once: true
  tags: [always]
