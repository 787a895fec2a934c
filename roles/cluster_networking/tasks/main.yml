---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: networks.read
  register: __cluster_networking_read
  tags: &all [interfaces, libvirt_networks, security_groups, verification, diagram]

- name: Plan and apply
  ansible.builtin.import_tasks: plan.yml
  tags: *all
