---
- name: Select the hosts of the step
  ansible.builtin.include_tasks: "{{ __kvm_step.own_file if inventory_hostname in __kvm_step.hosts else __kvm_step.file | dirname ~ '/nothing.yml' }}"
  tags: [always]
