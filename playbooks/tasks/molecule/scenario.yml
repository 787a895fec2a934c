---
- name: Run the playbook on the hosts
  kvmops.datacenter._molecule:
    phase: "{{ __kvm_molecule_phase }}"
  register: __kvm_molecule

- name: Summary
  ansible.builtin.debug:
    msg: "{{ __kvm_molecule.lines | default([]) }}"
