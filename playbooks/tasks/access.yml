---
# For all playbooks that create or delete VMs, or change their owners. Not all of them read the files in vars.
- name: Update the rights of users
  ansible.builtin.include_role:
    name: kvmops.datacenter.access_control
    tasks_from: refresh.yml
    vars_from: inventory.yml
    rolespec_validate: false
    apply:
      tags: [always]
  when: kvm_access | default(none) is not none
