---
- name: Check that no other host has failed
  ansible.builtin.fail:
    msg: >-
      No more hosts are changed, because {{ __cluster_networking_failed_hosts | join(', ') }} failed. Correct the error above, and run the
      play again.
  when: __cluster_networking_failed_hosts | length > 0

- name: Install packages
  ansible.builtin.include_role:
    name: kvmops.datacenter.host_onboarding
    tasks_from: install.yml
    apply:
      tags: [interfaces]
  vars:
    __host_onboarding_install: "{{ __cluster_networking_plan.host }}"
  when: inventory_hostname in __cluster_networking_batch and __cluster_networking_plan.host.missing_packages | length > 0

- name: Change the hosts of this batch
  when: inventory_hostname in __cluster_networking_batch and not ansible_check_mode
  block:
    - name: Change the interfaces
      kvmops.datacenter.kvm_host_network:
        networks: "{{ cluster_networking_networks }}"
        uplinks: "{{ cluster_networking_uplinks }}"
        timeout: "{{ cluster_networking_rollback_timeout }}"
        uri: "{{ cluster_networking_uri | default(omit) }}"
      register: __cluster_networking_applied

    - name: Share the result with the other hosts
      ansible.builtin.set_fact:
        cluster_networking_result: "{{ __cluster_networking_applied }}"

    - name: Connect the libvirt networks to the interfaces
      kvmops.datacenter.kvm_network:
        networks: "{{ __cluster_networking_libvirt_networks }}"
        uri: "{{ cluster_networking_uri | default(omit) }}"

    - name: Verify this batch before the next one is changed
      ansible.builtin.import_tasks: verify.yml
      vars:
        __cluster_networking_waiting_hosts: >-
          {{ __cluster_networking_changed_hosts[__cluster_networking_changed_hosts.index(__cluster_networking_batch[-1]) + 1 :] }}
      when: cluster_networking_check | bool and __cluster_networking_waiting_hosts | length > 0
