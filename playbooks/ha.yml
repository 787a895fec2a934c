---
# Manages the high availability cluster. docs/inventory.md describes the variables.
- name: Manage high availability
  hosts: kvm_hosts
  gather_facts: false
  tags: [ha]
  tasks:
    - name: Check the control node
      ansible.builtin.import_tasks: tasks/check_ansible.yml

    - name: Skip hosts without high availability, and hosts without libvirt in check mode
      ansible.builtin.meta: end_host
      when: >-
        not kvm_ha | default(false) | bool or host_onboarding_result_bare | default(false)
        or (__ha_retired_host is defined and __ha_retired_host not in groups[kvm_cluster | default('kvm_hosts')] | default([]))
      tags: [always]

    - name: Manage the cluster
      ansible.builtin.import_role:
        name: kvmops.datacenter.ha_watchdog
      vars:
        ha_watchdog_hosts: "{{ groups[kvm_cluster | default('kvm_hosts')] | default([]) }}"
        ha_watchdog_state: >-
          {{ ('lost' if kvm_retire_unreachable | default(false) | bool else 'absent') if inventory_hostname == __ha_retired_host | default('')
             else kvm_ha_state | default('present') }}
        ha_watchdog_name: "{{ kvm_cluster | default('kvm_hosts') }}"
        ha_watchdog_profile: "{{ kvm_ha_profile | default('cautious') }}"
        ha_watchdog_timeouts: "{{ kvm_ha_timeouts | default({}) }}"
        ha_watchdog_addresses: "{{ kvm_ha_addresses | default([]) }}"
        ha_watchdog_fence_devices: "{{ kvm_ha_fence_devices | default([]) }}"
        ha_watchdog_without_fencing: "{{ kvm_ha_without_fencing | default(false) }}"
        # ansible-core 2.18 would convert null to an empty string, which removes the device.
        ha_watchdog_quorum_device: "{{ omit if kvm_ha_quorum_device | default(none) is none else kvm_ha_quorum_device }}"
        ha_watchdog_watchdog: "{{ kvm_ha_watchdog | default('auto') }}"
        ha_watchdog_sbd: "{{ kvm_ha_sbd | default(false) }}"
        ha_watchdog_sbd_disks: "{{ kvm_ha_sbd_disks | default([]) }}"
        ha_watchdog_placement: "{{ kvm_ha_placement | default('balanced') }}"
        ha_watchdog_reserved_memory: "{{ kvm_ha_reserved_memory | default(512) }}"
        ha_watchdog_maintenance: "{{ kvm_ha_maintenance | default(omit) }}"
        ha_watchdog_uri: "{{ kvm_uri | default(omit) }}"
