---
- name: Reboot hosts one after the other
  tags: [configuration]
  block:
    - name: Plan the reboots
      kvmops.datacenter._plan:
        planner: onboarding.plan_reboots
        results: {configured: host_onboarding_result}
        step: "{{ __kvm_step }}"
      run_once: true
      register: __host_onboarding_reboots

    - name: Apply the plan
      ansible.builtin.include_tasks: "{{ __host_onboarding_reboots_step.file }}"
      loop: "{{ __host_onboarding_reboots.steps[inventory_hostname] }}"
      loop_control:
        loop_var: __host_onboarding_reboots_step
        label: "{{ __host_onboarding_reboots_step.name }}"
      vars:
        __kvm_step: "{{ __host_onboarding_reboots_step }}"
