---
# For all playbooks that create or delete VMs, or change their owners. Not all of them read the files in vars.
- name: Update the rights of users
  ansible.builtin.include_role:
    name: kvmops.datacenter.access_control
    tasks_from: refresh.yml
    rolespec_validate: false
    apply:
      tags: [always]
  vars:
    access_control_grants: "{{ kvm_access | default([]) }}"
    access_control_readers: "{{ kvm_access_readers | default(['prometheus']) }}"
    access_control_close_displays: "{{ kvm_access_close_displays | default(true) }}"
    access_control_hosts: "{{ groups[kvm_cluster | default('kvm_hosts')] | default([]) }}"
    access_control_uri: "{{ kvm_uri | default(omit) }}"
  when: kvm_access | default(none) is not none
