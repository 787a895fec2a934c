---
# Lists, approves, and rejects the hosts that have registered. See docs/register-hosts.md.
- name: Approve hosts
  hosts: "{{ 'kvm_receivers' if groups['kvm_receivers'] | default([]) else 'kvm_hosts' }}"
  gather_facts: false
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Read the requests
      kvmops.datacenter._registration:
        phase: read

    - name: List or approve the requests
      kvmops.datacenter._registration:
        phase: approve
      run_once: true
      register: __kvm_approval

    - name: Load the new files
      ansible.builtin.include_tasks: tasks/registration/refresh.yml
      when: __kvm_approval.files | length > 0

    - name: Find the hosts in the inventory
      kvmops.datacenter._registration:
        phase: confirm
      run_once: true
      register: __kvm_registration

    - name: Select the clusters to onboard
      ansible.builtin.set_fact:
        __kvm_onboard: "{{ __kvm_registration.onboard }}"
      run_once: true
      delegate_to: localhost
      delegate_facts: true

    - name: Delete the approved and the rejected requests
      kvmops.datacenter._registration:
        phase: remove
        remove: "{{ __kvm_registration.remove[inventory_hostname] }}"
      when: inventory_hostname in __kvm_registration.remove

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml

# The other hosts of a cluster must trust the new one.
- name: Onboard the approved hosts
  hosts: "{{ hostvars.localhost['__kvm_onboard'] | default('!all') }}"
  gather_facts: false
  vars_files: [vars/roles.json, vars/derived.yml]
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Manage hosts
      ansible.builtin.import_tasks: tasks/site/onboarding.yml

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
