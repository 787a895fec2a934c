---
- name: Create Windows VMs
  hosts: h1
  gather_facts: false
  tasks:
    - name: Create the template from the stopped VM
      kvmops.datacenter.kvm_template:
        name: win-base
        vm: win-golden
        os: win11
        seal: false

    - name: Create a VM with a name, a password, and an address
      kvmops.datacenter.kvm_vm:
        name: win-app01
        template: win-base
        vcpus: 2
        nics:
          - network: default
            ip: [192.168.122.50/24]
            gateway: [192.168.122.1]
            dns: [192.168.122.1]
        cloud_init:
          user_data:
            users:
              - name: ops
                passwd: "{{ vault_windows_password }}"
                groups: [Administrators]
        state: running
