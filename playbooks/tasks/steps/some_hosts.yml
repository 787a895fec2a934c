---
# ansible-core 2.18 templates the path again: without a host if the step imports tasks, and with the inner step, which
# may have neither `hosts` nor `own_file`, if it has steps of its own.
- name: Select the hosts of the step
  ansible.builtin.include_tasks: >-
    {{ __kvm_step.own_file | default(__kvm_step.file)
       if inventory_hostname is undefined or inventory_hostname in __kvm_step.hosts | default([inventory_hostname])
       else __kvm_step.file | dirname ~ '/nothing.yml' }}
  tags: [always]
