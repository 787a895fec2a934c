---
# Manages the templates of each cluster (kvm_templates).
- name: Manage templates
  hosts: kvm_hosts
  gather_facts: false
  tags: [templates]
  vars:
    # The list can also be text with commas.
    kvm_templates_to_manage: "{{ [kvm_only_templates | default([])] | flatten | join(',') | split(',') | map('trim') | select }}"
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Skip hosts without libvirt in check mode
      ansible.builtin.meta: end_host
      when: host_onboarding_result_bare | default(false)

    - name: Manage the template library
      ansible.builtin.import_role:
        name: kvmops.datacenter.template_library
      vars:
        template_library_templates: >-
          {{ kvm_templates | default([]) | selectattr('name', 'in', kvm_templates_to_manage)
             if kvm_templates_to_manage else kvm_templates | default([]) }}
        template_library_pools: "{{ kvm_pools | default([]) }}"
        template_library_catalog: "{{ kvm_image_catalog | default(kvm_image_catalogue) | default([]) }}"
        template_library_hosts: "{{ groups[kvm_cluster | default('kvm_hosts')] | default([]) }}"
        template_library_peer_uris: >-
          {{ groups[kvm_cluster | default('kvm_hosts')] | default([]) | map('extract', hostvars)
             | selectattr('kvm_peer_uri', 'defined') | items2dict('inventory_hostname', 'kvm_peer_uri') }}
        template_library_trash_days: "{{ kvm_trash_days | default(3) }}"
        template_library_uri: "{{ kvm_uri | default(omit) }}"
