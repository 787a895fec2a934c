---
- name: Run the role
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Balance the cluster
      ansible.builtin.include_role:
        name: kvmops.datacenter.cluster_balance
      vars:
        cluster_balance_period: 0
        cluster_balance_affinity:
          - {type: apart, vms: [mol-one, mol-two]}
