---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: templates.read
    values:
      catalog: "{{ __template_library_catalog }}"
  register: __template_library_read

- name: Plan and apply
  ansible.builtin.import_tasks: plan.yml
