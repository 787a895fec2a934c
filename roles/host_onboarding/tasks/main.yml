---
- name: Check the variables
  ansible.builtin.fail:
    msg: "{{ __host_onboarding_errors | join(' ') }}"
  when: __host_onboarding_errors | length > 0
  tags: &all [preflight, packages, configuration]

- name: Retire a host
  ansible.builtin.include_tasks:
    file: retire.yml
    apply:
      tags: [configuration]
  when: host_onboarding_retire_host | length > 0
  tags: [configuration]

- name: Check the host
  kvmops.datacenter.kvm_host_check:
    profile: "{{ host_onboarding_profile }}"
    exporters: "{{ host_onboarding_exporters | default(omit) }}"
    cockpit: "{{ host_onboarding_cockpit | default(omit) }}"
    extra_packages: "{{ host_onboarding_extra_packages }}"
    kernel: "{{ host_onboarding_kernel }}"
    pools: "{{ host_onboarding_pools }}"
    allow_emulation: "{{ host_onboarding_allow_emulation }}"
    certificates: "{{ host_onboarding_certificates }}"
    peers: "{{ __host_onboarding_peers }}"
    migration_ports: "{{ host_onboarding_migration_ports if host_onboarding_firewall | bool else '' }}"
    management_addresses: "{{ host_onboarding_management_addresses }}"
    skip: "{{ host_onboarding_skip_checks }}"
    uri: "{{ host_onboarding_uri | default(omit) }}"
  register: __host_onboarding_check
  tags: *all

# Problems of the remaining hosts must not prevent the revocation of a retired one.
- name: Report the problems of all hosts
  ansible.builtin.fail:
    msg: >-
      {{ ['Nothing was changed. Correct these problems. If one is harmless, add its check to kvm_skip_checks.'] + __host_onboarding_problems
         if inventory_hostname == __host_onboarding_checked_hosts[0]
         else 'Nothing was changed. See the problems in the report of ' ~ __host_onboarding_checked_hosts[0] ~ '.' }}
  when: host_onboarding_retire_host | length == 0 and __host_onboarding_problems | length > 0
  tags: *all

- name: Install packages
  ansible.builtin.include_tasks:
    file: packages.yml
    apply:
      tags: [packages]
  when: __host_onboarding_facts.missing_packages | length > 0 or 'packages' in __host_onboarding_facts.interrupted
  tags: [packages]

- name: Configure the host
  when: not host_onboarding_result_bare | default(false)
  tags: [configuration]
  block:
    - name: Establish trust between the hosts
      ansible.builtin.import_tasks: trust.yml

    - name: Configure libvirt, the firewall, and the kernel
      kvmops.datacenter.kvm_host:
        settings: "{{ host_onboarding_settings }}"
        tls_clients: "{{ __host_onboarding_cluster if __host_onboarding_has_certificate else omit }}"
        guest_shutdown: "{{ host_onboarding_guest_shutdown }}"
        firewall:
          state: "{{ 'present' if host_onboarding_firewall | bool else 'absent' }}"
          peers: "{{ __host_onboarding_trusted.host.peer_addresses }}"
          ha_addresses: "{{ host_onboarding_ha_addresses | default(omit) }}"
          management_addresses: "{{ host_onboarding_management_addresses }}"
          migration_ports: "{{ host_onboarding_migration_ports }}"
        exporters: "{{ 'exporters' in __host_onboarding_facts.package_groups or host_onboarding_exporters | default(omit) }}"
        cockpit: "{{ host_onboarding_cockpit | default(omit) }}"
        kernel: "{{ host_onboarding_kernel }}"
        pools: "{{ host_onboarding_pools }}"
        uri: "{{ host_onboarding_uri | default(omit) }}"
      register: host_onboarding_result

    - name: Report errors of the certificate authority
      ansible.builtin.fail:
        msg: >-
          No certificates were issued or revoked.
          {{ hostvars[__host_onboarding_signer].__host_onboarding_signing.msg | default('Set kvm_migration_certificates equally on all hosts.') }}
      when: host_onboarding_certificates | bool and __host_onboarding_signed.certificates is undefined

    - name: Reboot hosts one after the other
      ansible.builtin.include_tasks:
        file: reboot.yml
        apply:
          tags: [configuration]
      loop: "{{ __host_onboarding_reboot_hosts }}"
      loop_control:
        loop_var: __host_onboarding_rebooted
