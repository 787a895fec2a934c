---
# Manages hosts, networks, storage pools, templates, and VMs. docs/inventory.md describes the variables.
- name: Manage the datacenter
  hosts: kvm_hosts
  gather_facts: false
  vars_files: [vars/roles.json, vars/derived.yml]
  vars:
    __kvm_summary: true
  tasks:
    # plugin_utils/_jobs/site.py has the parts, in their order.
    - name: Check the inventory
      kvmops.datacenter._begin:
        parts: [all]
      run_once: true
      throttle: "{{ lookup('kvmops.datacenter._preload', 'site') }}"
      register: __kvm_site
      tags: [always]

    - name: Include the parts that the inventory uses
      ansible.builtin.include_tasks: tasks/site/{{ __kvm_part }}.yml
      loop: "{{ __kvm_site.used }}"
      loop_control:
        loop_var: __kvm_part
      tags: [always]

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
