---
- name: Verify the storage
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Read the pools
      kvmops.datacenter.kvm_pool_info:
        names: [mol-local, mol-shared]
      register: found

    - name: Find files that the role has left, except the directory for the records of VMs
      ansible.builtin.find:
        paths: [/srv/shared/mol-storage, /var/lib/mol-storage]
        file_type: any
        excludes: .kvmops-records
        hidden: true
      register: probes

    - name: Check that the pools are active and empty
      ansible.builtin.assert:
        that:
          - found.pools | map(attribute='state') == ['active', 'active']
          - found.pools | map(attribute='target') == ['/var/lib/mol-storage', '/srv/shared/mol-storage']
          - probes.matched == 0
        quiet: true
