---
# Shows one table of the VMs in kvm_select, or of all. It changes nothing, and writes no file.
- name: List the VMs
  hosts: kvm_hosts
  gather_facts: false
  vars:
    __kvm_dead: "{{ ansible_play_hosts_all | reject('in', ansible_play_hosts) | list }}"
  tasks:
    - name: Check the control node
      kvmops.datacenter._begin:
      run_once: true
      throttle: "{{ lookup('kvmops.datacenter._preload', '_jobs/listing.py:LIST') }}"
      tags: [always]

    - name: Read the hosts
      kvmops.datacenter._read:
        planner: _jobs/listing.py:LIST
      register: __kvm_read

    - name: Read the records of dead hosts
      kvmops.datacenter._read:
        planner: _jobs/listing.py:RECORDS
        values: {dead: "{{ __kvm_dead }}"}
      register: __kvm_seen
      when: __kvm_dead | length > 0

    - name: Select the VMs
      kvmops.datacenter._plan:
        planner: _jobs/listing.py:LIST
        results: {seen: __kvm_seen}
        step: {dead: "{{ __kvm_dead }}", host: "{{ inventory_hostname }}"}
      run_once: true
      register: __kvm_list

    - name: VMs
      ansible.builtin.debug:
        msg: "{{ __kvm_list.hosts[inventory_hostname].lines }}"
      run_once: true

    - name: Keep the rows for AWX and for JSON
      ansible.builtin.set_stats:
        data: {kvm_list: "{{ __kvm_list.hosts[inventory_hostname].vms }}"}
        aggregate: false
      run_once: true
