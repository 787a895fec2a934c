---
- name: Configure the access control
  kvmops.datacenter._access:
    state: "{{ __kvm_step.state }}"
    name: "{{ inventory_hostname }}"
    rules: "{{ __kvm_step.rules | default(omit) }}"
    admins: "{{ __kvm_step.admins | default(omit) }}"
    close_displays: "{{ access_control_close_displays }}"
    uri: "{{ access_control_uri | default(omit) }}"
