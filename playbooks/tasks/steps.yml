---
# The loop over the steps of a plan. The importing task sets __kvm_steps, and the tasks of a step read __kvm_step.
# A step can plan again, and have steps of its own. Ansible needs another loop variable at each level.
#
# A role passes its main.yml as the default. If a condition of the role excludes the first host of the play, Ansible
# skips the plan for all hosts, and the others must start again without it.
- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __kvm_step.file }}"
  loop: "{{ __kvm_steps }}"
  loop_control:
    loop_var: __kvm_level_{{ __kvm_depth | int + 1 }}
    label: "{{ __kvm_step.name }}"
  vars:
    __kvm_depth: "{{ query('ansible.builtin.varnames', '^__kvm_level_') | length }}"
    __kvm_step: "{{ lookup('ansible.builtin.vars', '__kvm_level_' ~ __kvm_depth) }}"
