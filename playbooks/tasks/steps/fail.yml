---
- name: Report the error
  ansible.builtin.fail:
    msg: "{{ __kvm_step.messages[inventory_hostname] | default(__kvm_step.message) }}"
  tags: [always]
