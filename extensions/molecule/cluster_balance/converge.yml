---
- name: Run the role
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    # In the second run, one of them is on another host.
    - name: Create VMs on h1
      ansible.builtin.include_role:
        name: kvmops.datacenter.vm_fleet
      vars:
        vm_fleet_name: mol-balance
        vm_fleet_defaults: {memory: 32MiB, disks: [], nics: [], state: running}
        vm_fleet_vms:
          - {name: mol-one, host: h1}
          - {name: mol-two, host: h1}

    - name: Balance the cluster
      ansible.builtin.include_role:
        name: kvmops.datacenter.cluster_balance
      vars:
        cluster_balance_period: 2
        cluster_balance_affinity:
          - {type: apart, vms: [mol-one, mol-two]}
