---
- name: Run the role
  hosts: kvm_hosts
  gather_facts: false
  roles:
    - role: kvmops.datacenter.cluster_upgrade
      vars:
        cluster_upgrade_only: [h1, h2]
        cluster_upgrade_packages: [mol-upgrade]
