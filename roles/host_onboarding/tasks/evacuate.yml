---
- name: Prepare the reboot
  tags: [configuration]
  any_errors_fatal: true
  block:
    - name: Read the hosts
      kvmops.datacenter._read:
        planner: _jobs/onboarding.py:BEFORE_REBOOT
      register: __host_onboarding_quorum

    - name: Check that the cluster can do without the host
      kvmops.datacenter._plan:
        planner: _jobs/onboarding.py:BEFORE_REBOOT
        read: __host_onboarding_quorum
        step: "{{ __kvm_step }}"
      run_once: true

    - name: Evacuate the host
      ansible.builtin.include_role:
        name: kvmops.datacenter.host_maintenance
        rolespec_validate: false
        apply:
          any_errors_fatal: true
          tags: [configuration]
      # The role has its own __kvm_step.
      loop: ["{{ __kvm_step }}"]
      loop_control:
        loop_var: __host_onboarding_step
        label: "{{ __host_onboarding_step.name }}"
      vars:
        host_maintenance_host: "{{ __host_onboarding_step.host }}"
        host_maintenance_state: maintenance
        host_maintenance_return_vms: true
        host_maintenance_hosts: "{{ __host_onboarding_cluster }}"
        host_maintenance_uri: "{{ host_onboarding_uri | default(omit) }}"
        # The next run reads this from the maintenance state, and returns the host to service.
        __host_maintenance_reason: "{{ __host_onboarding_step.reason }}"
