---
# Molecule passes the --tags and the --limit of the user, which are meant for the role.
- name: Run the playbook on the hosts
  kvmops.datacenter._molecule:
    phase: "{{ __kvm_molecule_phase }}"
  run_once: true
  register: __kvm_molecule
  tags: [always]

- name: Summary
  ansible.builtin.debug:
    msg: "{{ __kvm_molecule.lines }}"
  run_once: true
  tags: [always]
