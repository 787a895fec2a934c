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
        planner: _jobs/onboarding.py:TRUST
        results: {keys: __host_onboarding_keys}
        step: "{{ __kvm_step }}"
      run_once: true
      register: __host_onboarding_trust

    - name: Apply the plan
      ansible.builtin.import_tasks: ../../../playbooks/tasks/steps.yml
      vars:
        __kvm_steps: "{{ __host_onboarding_trust.steps[inventory_hostname] }}"
