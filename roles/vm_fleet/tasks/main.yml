---
# With the strategy 'free', run_once has no effect. The task then fails on every host but the first.
- name: Check that all hosts run together
  ansible.builtin.fail: &together
    msg: >-
      The role vm_fleet compares all hosts of a cluster, so they must run together. Remove 'serial' from the play, or make its
      batches as large as the cluster, and use the strategy 'linear'.
  run_once: true
  when: inventory_hostname in (ansible_play_batch | select('in', vm_fleet_hosts))[1:]

- name: Check the variables
  ansible.builtin.fail:
    msg: "{{ __vm_fleet_errors | join(' ') }}"
  when: __vm_fleet_errors | length > 0
  register: __vm_fleet_host_check

# With the strategy 'free', the first host reaches this task before the other hosts fail in the first task.
- name: Check that no host runs ahead
  ansible.builtin.fail: *together
  when: __vm_fleet_active_hosts is not subset(ansible_play_batch) or __vm_fleet_unchecked_hosts | length > 0

- name: Read the VMs of all hosts
  kvmops.datacenter.kvm_vm_info:
    addresses: false
    images_in_use: true
    uri: "{{ vm_fleet_uri | default(omit) }}"
  register: __vm_fleet_info

- name: Show skipped VMs
  ansible.builtin.debug:
    msg: >-
      Skipped VMs that may be on {{ __vm_fleet_unavailable_hosts | join(', ') }}, which is not reachable or not part of this run:
      {{ __vm_fleet_skipped_vms | map(attribute='name') | join(', ') }}. Run the play again with all hosts of the cluster. If a
      host is lost, set 'host' of its VMs to another host.
  when: __vm_fleet_skipped_vms | length > 0 and inventory_hostname == __vm_fleet_active_hosts[0]

- name: Show VMs of hosts in maintenance
  ansible.builtin.debug:
    msg: >-
      Skipped VMs of {{ __vm_fleet_maintenance_hosts | join(', ') }}, which is in maintenance:
      {{ __vm_fleet_maintenance_vms | map(attribute='name') | join(', ') }}.
  when: __vm_fleet_maintenance_vms | length > 0 and inventory_hostname == __vm_fleet_active_hosts[0]

- name: Check the number of VMs to purge
  ansible.builtin.fail:
    msg: >-
      Fleet '{{ vm_fleet_name }}': a purge would delete {{ __vm_fleet_purged_members | length }} of its
      {{ __vm_fleet_members | length }} VMs ({{ __vm_fleet_purged_members | join(', ') }}). List the VMs that you want to keep, or
      {{ 'set vm_fleet_purge_all (kvm_purge_all for the playbooks) to delete all of them' if __vm_fleet_purges_all
      else 'increase vm_fleet_purge_limit (kvm_purge_limit for the playbooks), which is ' ~ vm_fleet_purge_limit ~ ' %' }}.
      Nothing was changed.
  when: not vm_fleet_purge_all | bool and (__vm_fleet_purges_all or __vm_fleet_exceeds_limit)

# Contains only names and addresses, because -v prints facts, and the options of a VM can contain secrets.
- name: Assign VMs to hosts
  ansible.builtin.set_fact:
    vm_fleet_placement: "{{ dict(__vm_fleet_active_hosts | zip(__vm_fleet_schedule_names)) }}"
    __vm_fleet_macs: "{{ dict(__vm_fleet_active_hosts | zip(__vm_fleet_vms_by_host)) | kvmops.datacenter.mac_usage(vm_fleet_vms) }}"

- name: Show MAC addresses that several VMs use
  ansible.builtin.debug:
    msg: "{{ __vm_fleet_macs.collisions }}"
  when: __vm_fleet_macs.collisions | length > 0 and inventory_hostname == __vm_fleet_active_hosts[0]

# All hosts plan before any host is changed, so invalid input changes nothing.
- name: Plan the VMs of all hosts
  ansible.builtin.import_tasks: converge.yml
  any_errors_fatal: true
  vars:
    __vm_fleet_turn: "{{ 'all' if ansible_check_mode else [] }}"

# Each turn ends on all hosts before the next one starts. This applies the start order across hosts.
- name: Change the VMs of all hosts, turn by turn
  ansible.builtin.include_tasks: converge.yml
  loop: "{{ [] if __vm_fleet_restarts else __vm_fleet_turns }}"
  loop_control:
    loop_var: __vm_fleet_turn

- name: Restart VMs in batches
  ansible.builtin.include_tasks: batches.yml
  when: __vm_fleet_restarts | length > 0 and not ansible_check_mode

- name: Delete temporary VMs
  kvmops.datacenter.kvm_fleet:
    vms: "{{ dict(__vm_fleet_surge_names | product(['absent'])) | dict2items('name', 'state') }}"
    defaults:
      remove_disks: true
    other_hosts: "{{ __vm_fleet_other_hosts or omit }}"
    trash_days: "{{ vm_fleet_trash_days }}"
    uri: "{{ vm_fleet_uri | default(omit) }}"
  when: __vm_fleet_surge_names | length > 0
