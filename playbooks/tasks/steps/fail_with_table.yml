---
# The default callback would show the table of the module fail in one line.
- name: Report the error
  ansible.builtin.debug:
    msg: "{{ __kvm_step.messages[inventory_hostname] | default(__kvm_step.message) }}"
  failed_when: true
  tags: [always]
