---
- name: Reboot hosts one after the other
  tags: [configuration]
  block:
    - name: Plan the reboots
      kvmops.datacenter._plan:
        planner: _jobs/onboarding.py:REBOOTS
        results: {configured: host_onboarding_result}
        step: "{{ __kvm_step }}"
      run_once: true
      register: __host_onboarding_reboots

    - name: Apply the plan
      ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
      vars:
        __kvm_steps: "{{ __host_onboarding_reboots.steps[inventory_hostname] }}"
