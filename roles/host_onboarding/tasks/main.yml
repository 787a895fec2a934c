---
- name: Read the hosts
  kvmops.datacenter._read:
    reader: onboarding.read
  register: __host_onboarding_read
  tags: [preflight, packages, configuration]

# An import would pass its tags on to all steps.
- name: Plan and apply
  ansible.builtin.import_tasks: plan.yml
