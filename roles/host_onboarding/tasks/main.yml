---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: onboarding.read
  register: __host_onboarding_read
  tags: &all [preflight, packages, configuration]

- name: Plan and apply
  ansible.builtin.import_tasks: plan.yml
  tags: *all
