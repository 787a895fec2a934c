---
- name: Summary
  ansible.builtin.debug:
    msg: "{{ lookup('kvmops.datacenter._summary') }}"
  run_once: true
  tags: [always]
