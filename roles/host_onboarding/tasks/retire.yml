---
- name: Retire a host
  tags: [configuration]
  block:
    - name: Skip other clusters, and a host that is known to be unreachable
      ansible.builtin.meta: end_host
      when: host_onboarding_retire_host not in host_onboarding_hosts or (__host_onboarding_is_retired and host_onboarding_retire_unreachable | bool)

    - name: Evacuate the host, and delete its keys
      when: not host_onboarding_retire_unreachable | bool
      any_errors_fatal: true
      block:
        - name: Read the host
          kvmops.datacenter.kvm_host_info: &info
            uri: "{{ host_onboarding_uri | default(omit) }}"
          register: __host_onboarding_before
          when: __host_onboarding_is_retired

        - name: Find out whether the host is in a high availability cluster
          ansible.builtin.stat:
            path: /etc/kvmops-ha.json
          register: __host_onboarding_member
          when: __host_onboarding_is_retired and not ansible_check_mode

        - name: Check that the host has left the high availability cluster
          ansible.builtin.fail:
            msg: "{{ inventory_hostname }} is still in a high availability cluster. Set kvm_ha to true, and run the playbook retire."
          when: __host_onboarding_member.stat.exists | default(false)

        - name: Find the SSH key of the host
          ansible.builtin.stat:
            path: ~root/.ssh/id_kvm_migration
          register: __host_onboarding_key
          when: __host_onboarding_is_retired

        # After an earlier run, the host can no longer connect to the others.
        - name: Evacuate the host
          ansible.builtin.include_role:
            name: kvmops.datacenter.host_maintenance
            rolespec_validate: false
            apply:
              any_errors_fatal: true
              tags: [always]
          vars:
            host_maintenance_host: "{{ host_onboarding_retire_host }}"
            host_maintenance_state: maintenance
            host_maintenance_strategy: fail
            host_maintenance_strategies: {}
            host_maintenance_hosts: "{{ host_onboarding_hosts }}"
            host_maintenance_uri: "{{ host_onboarding_uri | default(omit) }}"
          when: >-
            hostvars[host_onboarding_retire_host].__host_onboarding_before.host.vm_names | length > 0
            or hostvars[host_onboarding_retire_host].__host_onboarding_key.stat.exists

        - name: Check that no VM is left on the host
          kvmops.datacenter.kvm_host_info: *info
          register: __host_onboarding_after
          failed_when: __host_onboarding_after is failed or __host_onboarding_after.host.vm_names | length > 0
          when: __host_onboarding_is_retired and not ansible_check_mode

        - name: Close the TLS socket, and remove the other hosts from the firewall
          kvmops.datacenter.kvm_host:
            tls_clients: "{{ [] if host_onboarding_certificates | bool else omit }}"
            firewall:
              state: "{{ 'present' if host_onboarding_firewall | bool else 'absent' }}"
              management_addresses: "{{ host_onboarding_management_addresses }}"
              migration_ports: "{{ host_onboarding_migration_ports }}"
            uri: "{{ host_onboarding_uri | default(omit) }}"
          when: __host_onboarding_is_retired

        - name: Delete the keys and certificates of the host
          kvmops.datacenter.kvm_host_trust:
            phase: remove
            certificates: "{{ host_onboarding_certificates }}"
            name: "{{ inventory_hostname }}"
            uri: "{{ host_onboarding_uri | default(omit) }}"
          when: __host_onboarding_is_retired

    - name: Show the next step
      ansible.builtin.debug:
        msg: >-
          Remove {{ host_onboarding_retire_host }} from the inventory after this run. Otherwise, the next onboarding trusts it again.
          {{ '' if host_onboarding_certificates | bool else 'Its TLS certificate is not managed and stays valid; revoke it yourself.' }}
      when: inventory_hostname == (__host_onboarding_cluster + [host_onboarding_retire_host])[0]

    - name: Continue with the remaining hosts
      ansible.builtin.meta: end_host
      when: __host_onboarding_is_retired
