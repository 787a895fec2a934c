---
# Manages hosts, networks, storage pools, templates, and VMs. docs/inventory.md describes the variables.
- name: Manage the datacenter
  hosts: kvm_hosts
  gather_facts: false
  vars_files: [vars/roles.yml, vars/derived.yml]
  vars:
    __kvm_summary: true
  tasks:
    - name: Check the inventory
      kvmops.datacenter._begin:
        planners: [onboarding, web_console, monitoring, networks, storage, ha, templates, backup_timers, access, fleet]
      run_once: true
      register: __kvm_site
      tags: [always]

    - name: Include the parts that the inventory uses
      ansible.builtin.include_tasks: tasks/site/{{ __kvm_part }}.yml
      # Not in the file name: Ansible evaluates that again for imports in the file, without registered variables.
      loop: "{{ __kvm_site.used | map('replace', 'fleet', 'fleet_with_rights' if 'access' in __kvm_site.used else 'fleet') }}"
      loop_control:
        loop_var: __kvm_part
      tags: [always]

    - name: Summary
      ansible.builtin.import_tasks: tasks/summary.yml
