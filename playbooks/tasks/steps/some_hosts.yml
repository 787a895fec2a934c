---
# ansible-core 2.18 templates the path again, without a host, if the step imports tasks.
- name: Select the hosts of the step
  ansible.builtin.include_tasks: >-
    {{ __kvm_step.own_file if inventory_hostname is undefined or inventory_hostname in __kvm_step.hosts
       else __kvm_step.file | dirname ~ '/nothing.yml' }}
  tags: [always]
