---
# Creates the VMs of a Molecule scenario. See docs/molecule.md.
# In Molecule, it runs itself again, with the inventory of the hosts.
- name: Create the instances of Molecule
  hosts: "{{ 'localhost,all' if __kvm_in_molecule else 'kvm_hosts' }}"
  gather_facts: false
  vars_files: [vars/roles.json, vars/derived.yml]
  vars:
    __kvm_summary: true
    __kvm_in_molecule: "{{ lookup('ansible.builtin.env', 'MOLECULE_FILE') != '' }}"
    __kvm_molecule_phase: create
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      tags: [always]

    - name: Include the tasks for the scenario, or those for the hosts
      ansible.builtin.include_tasks: "{{ 'tasks/molecule/scenario.yml' if __kvm_in_molecule else 'tasks/molecule/create.yml' }}"
      tags: [always]
