---
- name: Write the exports
  kvmops.datacenter.kvm_export:
    names: "{{ __kvm_plan.hosts[inventory_hostname].names }}"
    templates: "{{ __kvm_plan.hosts[inventory_hostname].templates }}"
    exclude_disks: "{{ __kvm_plan.hosts[inventory_hostname].exclude_disks }}"
    dest: "{{ kvm_export_dest }}"
    format: "{{ kvm_export_format | default(omit) }}"
    overwrite: "{{ kvm_export_overwrite | default(omit) }}"
    decrypt: "{{ kvm_export_decrypt | default(omit) }}"
    tpm_state: "{{ kvm_export_tpm_state | default(omit) }}"
    uri: "{{ kvm_uri | default(omit) }}"
