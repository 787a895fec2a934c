---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: networks.read
  register: __cluster_networking_read
  tags: [interfaces, libvirt_networks, security_groups, verification, diagram]

# An import would pass its tags on to all steps.
- name: Plan and apply
  ansible.builtin.import_tasks: plan.yml
