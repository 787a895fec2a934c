---
# Creates, lists, and revokes the invitations with which new hosts register. See docs/register-hosts.md.
- name: Invite a host
  hosts: "{{ 'kvm_receivers' if groups['kvm_receivers'] | default([]) else 'kvm_hosts' }}"
  gather_facts: false
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Read the invitations
      kvmops.datacenter._registration:
        phase: read

    - name: List or choose invitations
      kvmops.datacenter._registration:
        phase: choose
      run_once: true
      register: __kvm_registration

    - name: Create the invitation
      kvmops.datacenter._registration:
        phase: invite
      when: inventory_hostname == __kvm_registration.receiver

    - name: Revoke the invitations
      kvmops.datacenter._registration:
        phase: remove
        remove: "{{ __kvm_registration.remove[inventory_hostname] }}"
      when: inventory_hostname in __kvm_registration.remove

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
