---
- name: Read the VMs
  kvmops.datacenter.kvm_vm_info:
    addresses: false
    uri: "{{ cluster_networking_uri | default(omit) }}"
  register: __cluster_networking_vms
  tags: [diagram]

- name: Write the diagram
  ansible.builtin.template:
    src: diagram.mmd.j2
    # A relative path would refer to the directory of the playbook, which is in the collection.
    dest: "{{ cluster_networking_diagram | expanduser | realpath }}"
    mode: "0644"
  delegate_to: localhost
  run_once: true
  vars:
    ansible_become: false
  tags: [diagram]
