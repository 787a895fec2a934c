---
# Only certificates and requests are transferred. Each host keeps its private key.
- name: Connect to the quorum device
  any_errors_fatal: true
  block:
    - name: Inspect the quorum device
      kvmops.datacenter.kvm_ha_cluster:
        phase: quorum_device
        name: "{{ ha_watchdog_quorum_device }}"
        exchange: {step: inspect}
        uri: "{{ ha_watchdog_uri | default(omit) }}"
      delegate_to: "{{ ha_watchdog_quorum_device }}"
      register: __ha_watchdog_server

    - name: Install packages on the quorum device
      ansible.builtin.include_role:
        name: kvmops.datacenter.host_onboarding
        tasks_from: install.yml
        apply:
          delegate_to: "{{ ha_watchdog_quorum_device }}"
          throttle: 1
      vars:
        __host_onboarding_install: "{{ __ha_watchdog_server.host }}"
      when: __ha_watchdog_server.host.missing_packages | length > 0

    # In a loop, the registered variable has the result of the previous item.
    - name: Get a certificate from the quorum device
      kvmops.datacenter.kvm_ha_cluster:
        phase: quorum_device
        name: "{{ inventory_hostname }}"
        exchange:
          step: "{{ item }}"
          cluster_name: "{{ __ha_watchdog_part.cluster_name }}"
          address: "{{ __ha_watchdog_inspected.host.settings.quorum_device }}"
          file: "{{ __ha_watchdog_step.host.file | default('') }}"
        uri: "{{ ha_watchdog_uri | default(omit) }}"
      delegate_to: "{{ ha_watchdog_quorum_device if item in ['serve', 'sign'] else inventory_hostname }}"
      loop: [serve, request, sign, install]
      loop_control:
        break_when: __ha_watchdog_step is failed
      register: __ha_watchdog_step
