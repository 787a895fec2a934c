---
- name: Check the variables
  ansible.builtin.fail:
    msg: "{{ __ha_watchdog_errors | join(' ') }}"
  when: __ha_watchdog_errors | length > 0

# An old ansible-core cannot parse quorum_device.yml.
- name: Check the control node
  ansible.builtin.import_tasks: ../../../playbooks/tasks/check_ansible.yml

- name: Share the variables with the other hosts
  ansible.builtin.set_fact:
    __ha_watchdog_devices: "{{ ha_watchdog_fence_devices | map('combine', {'host': inventory_hostname}) }}"
    __ha_watchdog_leaves: "{{ ha_watchdog_state != 'present' }}"
  no_log: true

- name: Skip a host that is lost
  ansible.builtin.meta: end_host
  when: ha_watchdog_state == 'lost'

- name: Inspect the host
  kvmops.datacenter.kvm_ha_cluster:
    phase: inspect
    name: "{{ inventory_hostname }}"
    cluster: "{{ ha_watchdog_hosts }}"
    remove: "{{ __ha_watchdog_removed_hosts }}"
    cluster_name: "{{ ha_watchdog_name }}"
    profile: "{{ ha_watchdog_profile }}"
    timeouts: "{{ ha_watchdog_timeouts }}"
    quorum_device: "{{ omit if ha_watchdog_quorum_device | default(none) is none else ha_watchdog_quorum_device }}"
    without_fencing: "{{ ha_watchdog_without_fencing }}"
    watchdog: "{{ ha_watchdog_watchdog }}"
    sbd: "{{ ha_watchdog_sbd }}"
    sbd_disks: "{{ ha_watchdog_sbd_disks }}"
    placement: "{{ ha_watchdog_placement }}"
    maintenance: "{{ ha_watchdog_maintenance | default(omit) }}"
    addresses: "{{ ha_watchdog_addresses }}"
    fence_agents: "{{ __ha_watchdog_all_devices | map(attribute='agent', default='') | select | unique }}"
    reserved_memory: "{{ ha_watchdog_reserved_memory }}"
    uri: "{{ ha_watchdog_uri | default(omit) }}"
  register: __ha_watchdog_inspected

- name: Install packages
  ansible.builtin.include_role:
    name: kvmops.datacenter.host_onboarding
    tasks_from: install.yml
  vars:
    __host_onboarding_install: "{{ __ha_watchdog_inspected.host }}"
  when: __ha_watchdog_inspected.host.missing_packages | length > 0

- name: Configure all hosts together
  any_errors_fatal: true
  block:
    - name: Compare the hosts, and test the fence devices
      kvmops.datacenter.kvm_ha_cluster:
        phase: check
        name: "{{ inventory_hostname }}"
        hosts: "{{ __ha_watchdog_active_hosts | map('extract', hostvars, ['__ha_watchdog_inspected', 'host']) }}"
        fence_devices: "{{ __ha_watchdog_all_devices }}"
        uri: "{{ ha_watchdog_uri | default(omit) }}"
      register: __ha_watchdog_checked

    - name: Connect to the quorum device
      ansible.builtin.include_tasks: quorum_device.yml
      when: __ha_watchdog_checked.host.needs_certificate

    - name: Read or generate the key
      kvmops.datacenter.kvm_ha_cluster:
        phase: key
        name: "{{ inventory_hostname }}"
        hosts: "{{ __ha_watchdog_reports }}"
        uri: "{{ ha_watchdog_uri | default(omit) }}"
      register: __ha_watchdog_key
      no_log: true
      when: inventory_hostname == __ha_watchdog_leader and __ha_watchdog_checked.host.needs_key

    - name: Configure the host
      kvmops.datacenter.kvm_ha_cluster:
        phase: configure
        name: "{{ inventory_hostname }}"
        hosts: "{{ __ha_watchdog_reports }}"
        key: "{{ hostvars[__ha_watchdog_leader].__ha_watchdog_key.host.key | default(omit) }}"
        resource_agent: "{{ lookup('ansible.builtin.file', role_path ~ '/files/VirtualDomain', rstrip=false) }}"
        uri: "{{ ha_watchdog_uri | default(omit) }}"

    - name: Start the cluster
      kvmops.datacenter.kvm_ha_cluster:
        phase: start
        name: "{{ inventory_hostname }}"
        hosts: "{{ __ha_watchdog_reports }}"
        uri: "{{ ha_watchdog_uri | default(omit) }}"

    - name: Configure Pacemaker
      kvmops.datacenter.kvm_ha_cluster:
        phase: resources
        name: "{{ inventory_hostname }}"
        hosts: "{{ __ha_watchdog_reports }}"
        fence_devices: "{{ __ha_watchdog_all_devices }}"
        uri: "{{ ha_watchdog_uri | default(omit) }}"
      when: inventory_hostname == __ha_watchdog_leader
