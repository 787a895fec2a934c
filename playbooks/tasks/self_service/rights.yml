---
- name: Continue without the hosts that do not answer
  ansible.builtin.meta: end_host
  when: __kvm_host.is_dead | default(false)

- name: Update the rules without showing them
  no_log: true
  block:
    - name: Update the rights of users
      ansible.builtin.import_tasks: ../access.yml
  rescue:
    - name: Note that the rules are outdated
      kvmops.datacenter._request:
        phase: stale
