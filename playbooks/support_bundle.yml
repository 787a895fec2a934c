---
# Writes one archive with the definitions, logs, and report of all hosts. Changes no host. See docs/support-bundle.md.
- name: Collect a support bundle
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Prepare the bundle
      kvmops.datacenter._support_bundle:
        phase: begin
      run_once: true
      register: __kvm_bundle

    - name: Show where the bundle would be written
      ansible.builtin.debug:
        msg: Check mode. A real run would write a support bundle to {{ __kvm_bundle.directory }}.
      run_once: true
      when: ansible_check_mode

    - name: Write the bundle
      ansible.builtin.include_tasks: tasks/support_bundle/main.yml
      when: not ansible_check_mode
