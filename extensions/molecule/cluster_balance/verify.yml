---
- name: Verify the placement
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Read the hosts
      kvmops.datacenter.kvm_host_info:
      register: found

    - name: Check that both VMs exist, on different hosts
      ansible.builtin.assert:
        that:
          - names | select('match', 'mol-') | sort == ['mol-one', 'mol-two']
          - found.host.vm_names | select('match', 'mol-') | list | length < 2
        quiet: true
      vars:
        names: "{{ ansible_play_hosts | map('extract', hostvars, ['found', 'host', 'vm_names']) | flatten }}"
