---
- name: Configure the hosts
  tags: [configuration]
  block:
    - name: Trust the other hosts
      kvmops.datacenter.kvm_host_trust:
        phase: trust
        name: "{{ inventory_hostname }}"
        cluster: "{{ __host_onboarding_cluster }}"
        hosts: "{{ __kvm_step.identities }}"
        certificate: "{{ __host_onboarding_certificates[inventory_hostname] | default(omit) }}"
        generation: "{{ host_onboarding_ca_generation }}"
        uri: "{{ host_onboarding_uri | default(omit) }}"
      register: __host_onboarding_trusted
      when: __host_onboarding_facts.identity | length > 0

    - name: Configure libvirt, the firewall, and the kernel
      kvmops.datacenter.kvm_host:
        settings: "{{ host_onboarding_settings }}"
        tls_clients: >-
          {{ __host_onboarding_cluster if inventory_hostname in __host_onboarding_certificates or inventory_hostname in __kvm_step.certified else omit }}
        guest_shutdown: "{{ host_onboarding_guest_shutdown }}"
        hooks: "{{ host_onboarding_hooks | default(omit) }}"
        firewall:
          state: "{{ 'present' if host_onboarding_firewall | bool else 'absent' }}"
          peers: "{{ __host_onboarding_trusted.host.peer_addresses | default([]) }}"
          ha_addresses: "{{ __host_onboarding_facts.ha_addresses | default(host_onboarding_ha_addresses) | default(omit) }}"
          management_addresses: "{{ host_onboarding_management_addresses }}"
          migration_ports: "{{ host_onboarding_migration_ports }}"
        exporters: "{{ 'exporters' in __host_onboarding_facts.package_groups or host_onboarding_exporters | default(omit) }}"
        cockpit: "{{ host_onboarding_cockpit | default(omit) }}"
        kernel: "{{ host_onboarding_kernel }}"
        pools: "{{ host_onboarding_pools }}"
        uri: "{{ host_onboarding_uri | default(omit) }}"
      register: host_onboarding_result
