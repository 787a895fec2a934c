---
- name: Read the hosts and the source
  kvmops.datacenter._read:
    reader: imports.read
  register: __kvm_read

- name: Compare the source with the VMs of all hosts
  kvmops.datacenter._plan:
    planner: imports.plan_import
  run_once: true
  register: __kvm_plan

# With quotas, the hosts of all clusters have the same step, so that they run it together.
- name: Apply the plan
  ansible.builtin.include_tasks: "{{ __kvm_plan_step.file }}"
  loop: >-
    {{ [{'name': 'quotas', 'file': 'quotas.yml'}] if __kvm_plan.hosts[inventory_hostname].quotas | default(false)
       else __kvm_plan.steps[inventory_hostname] }}
  loop_control:
    loop_var: __kvm_plan_step
    label: "{{ __kvm_plan_step.name }}"
  vars:
    __kvm_step: "{{ __kvm_plan_step }}"
