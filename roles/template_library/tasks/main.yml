---
- name: Check variables and the list of hosts
  ansible.builtin.fail:
    msg: >-
      {% if __template_library_variable_errors %}{{ __template_library_variable_errors | join(' ') }}{% else -%}
      {{ inventory_hostname }} is not in template_library_hosts, which must be a list of names. Add the host. The playbook
      templates takes the list from the group that kvm_cluster names.{% endif %}
  when: >-
    __template_library_variable_errors | length > 0 or template_library_hosts is string
    or inventory_hostname not in template_library_hosts

- name: Read the images in the osinfo-db of the host
  kvmops.datacenter.kvm_image_info:
    uri: "{{ template_library_uri | default(omit) }}"
  when: __template_library_unknown_images | length > 0
  register: __template_library_osinfo_images

- name: Read the images that each host uses
  kvmops.datacenter.kvm_vm_info:
    names: []
    images_in_use: true
    uri: "{{ template_library_uri | default(omit) }}"
  when: __template_library_desired_templates | selectattr('state', 'defined') | selectattr('state', 'equalto', 'absent') | length > 0
  register: __template_library_images_in_use

- name: Create the templates
  kvmops.datacenter.kvm_template: &templates
    templates: "{{ __template_library_host_templates }}"
    # Omitted for a cluster of one host, because hosts outside of the cluster could share its storage.
    other_hosts: "{{ __template_library_other_hosts or omit }}"
    trash_days: "{{ template_library_trash_days }}"
    uri: "{{ template_library_uri | default(omit) }}"
  when: __template_library_host_templates | length > 0 and __template_library_source_uris | length == 0
  register: template_library_result_templates

- name: Copy templates from the first host
  kvmops.datacenter.kvm_template: *templates
  # Also runs on a host that has become the first one, because the previous one has failed.
  when: template_library_result_templates.templates | default([]) | length < __template_library_host_templates | length
  register: template_library_result_copied

- name: Set the deprecated results
  ansible.builtin.set_fact:
    template_library_result_templates: "{{ template_library_result_templates | kvmops.datacenter._as_loop('template') }}"
    template_library_result_brought: "{{ template_library_result_copied | kvmops.datacenter._as_loop('template') }}"
