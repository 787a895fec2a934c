---
- name: Create a template from a VM
  hosts: h1
  gather_facts: false
  vars:
    template: tiny
    # Removes the machine ID and the SSH host keys from the templates.
    seal: true
  tasks:
    - name: Create the VM (then start it, configure the guest, and shut it down)
      kvmops.datacenter.kvm_vm:
        name: shop-golden
        template: "{{ template }}"
        state: stopped

    - name: Create a template from its disk
      kvmops.datacenter.kvm_template:
        name: shop
        version: "1"
        vm: shop-golden
        seal: "{{ seal }}"
        defaults:
          vcpus: 1
          memory: 128MiB
          disks:
            - name: root
              size: 128MiB
          nics:
            - network: default
          cloud_init:
            timezone: Europe/Berlin

    - name: Create VMs from the template
      kvmops.datacenter.kvm_fleet:
        vms:
          - name: shop-web1
          - name: shop-web2
            memory: 256MiB
        defaults:
          template: shop

    - name: Create a new version after the VM was updated
      kvmops.datacenter.kvm_template:
        name: shop
        version: "2"
        vm: shop-golden
        seal: "{{ seal }}"

    - name: List VMs that were created from an older version
      kvmops.datacenter.kvm_template_info:
        names: [shop:latest]
        outdated_vms: true
        query: "[0].outdated_vms"
      register: old
