---
- name: Verify the fleet
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Read the VMs
      kvmops.datacenter.kvm_vm_info:
      register: found

    - name: Check the VMs of the fleet
      ansible.builtin.assert:
        that:
          - fleet | map(attribute='name') | sort == ['mol-db01', 'mol-web01', 'mol-web02']
          - fleet | selectattr('state', 'eq', 'running') | map(attribute='name') == ['mol-web01']
        quiet: true
      vars:
        all_vms: "{{ ansible_play_hosts | map('extract', hostvars, ['found', 'vms']) | flatten }}"
        fleet: "{{ all_vms | selectattr('fleet', 'eq', 'mol') }}"

    - name: Check that each host has one VM, and h2 the VM that is pinned to it
      ansible.builtin.assert:
        that:
          - host_vms | length == 1
          - (host_vms == ['mol-db01']) == (inventory_hostname == 'h2')
        quiet: true
      vars:
        host_vms: "{{ found.vms | selectattr('fleet', 'eq', 'mol') | map(attribute='name') }}"
