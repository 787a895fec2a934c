---
# Ansible only warns about requires_ansible of meta/runtime.yml. Older versions must be able to parse all that is imported with this task.
- name: Check the version of ansible-core
  ansible.builtin.fail:
    msg: >-
      ansible-core {{ ansible_version.full }}: kvmops.datacenter needs 2.18 or newer; upgrade ansible-core on the control node. In AWX,
      select an execution environment that you have built as in docs/awx.md.
  when: (ansible_version.major, ansible_version.minor) < (2, 18)
  run_once: true
  tags: [always]
