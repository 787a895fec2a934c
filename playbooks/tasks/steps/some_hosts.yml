---
# ansible-core 2.18 templates the path again with the inner step, which may have no `own_file`, if the step has some.
- name: Select the hosts of the step
  ansible.builtin.include_tasks: "{{ __kvm_step.own_file | default(__kvm_step.file) }}"
  when: inventory_hostname in __kvm_step.hosts
  tags: [always]
