---
- name: Create the templates
  kvmops.datacenter.kvm_template:
    templates: >-
      {{ __template_library_part.indexes | map('extract', template_library_templates) | list
         | kvmops.datacenter.resolve_images(__template_library_catalog, __template_library_part.pool, __template_library_part.images,
                                            token=template_library_glance_token)
         | map('combine', {'peers': __template_library_part.peers}, list_merge='prepend') }}
    # Omitted for a cluster of one host, because hosts outside of the cluster could share its storage.
    other_hosts: "{{ __template_library_part.other_hosts or omit }}"
    trash_days: "{{ template_library_trash_days }}"
    uri: "{{ template_library_uri | default(omit) }}"
  register: __template_library_created

- name: Set the results
  kvmops.datacenter._read:
    planner: _jobs/templates/planner.py:RESULT
    values:
      result: "{{ __template_library_created }}"
      is_copy: "{{ __kvm_step.is_copy }}"
