---
- name: Create the keys, and continue with them
  tags: [configuration]
  block:
    - name: Create the keys of the host
      kvmops.datacenter.kvm_host_trust:
        phase: prepare
        name: "{{ inventory_hostname }}"
        names: "{{ __host_onboarding_facts.identity.names }}"
        peers: "{{ __host_onboarding_facts.identity.peers }}"
        certificates: "{{ host_onboarding_certificates }}"
        qemu_group: "{{ host_onboarding_settings.qemu.group | default(omit) }}"
        uri: "{{ host_onboarding_uri | default(omit) }}"
      register: __host_onboarding_keys

    - name: Collect the public keys
      kvmops.datacenter._plan:
        planner: onboarding.plan_trust
        results: {keys: __host_onboarding_keys}
        step: "{{ __kvm_step }}"
      run_once: true
      register: __host_onboarding_trust

    - name: Apply the plan
      ansible.builtin.include_tasks: "{{ __host_onboarding_trust_step.file }}"
      loop: "{{ __host_onboarding_trust.steps[inventory_hostname] }}"
      loop_control:
        loop_var: __host_onboarding_trust_step
        label: "{{ __host_onboarding_trust_step.name }}"
      vars:
        __kvm_step: "{{ __host_onboarding_trust_step }}"
