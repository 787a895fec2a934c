---
- name: Create the directory of the maintenance state
  ansible.builtin.file:
    path: "{{ __host_maintenance_file | dirname }}"
    state: directory
    mode: "0755"

- name: Write the maintenance state
  ansible.builtin.template:
    src: kvmops-maintenance.j2
    dest: "{{ __host_maintenance_file }}"
    mode: "0755"
  vars:
    __host_maintenance_new_state: "{{ __host_maintenance_part.state }}"
    __host_maintenance_new_record: "{{ __host_maintenance_part.vms }}"
