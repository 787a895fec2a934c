---
- name: Create a first VM
  hosts: all
  become: true
  gather_facts: false
  tasks:
    - name: Store disks in a directory
      kvmops.datacenter.kvm_pool:
        name: default
        target: /var/lib/libvirt/images

    - name: Start the NAT network of libvirt
      kvmops.datacenter.kvm_network:
        name: default
        state: active

    - name: Import the image as a template
      kvmops.datacenter.kvm_template:
        name: debian12
        src: debian-12-genericcloud-amd64.qcow2

    - name: Create and start a VM
      kvmops.datacenter.kvm_vm:
        name: web01
        template: debian12
        state: running
        wait_for: ip
        cloud_init:
          ssh_authorized_keys:
            - "{{ lookup('ansible.builtin.file', '~/.ssh/id_ed25519.pub') }}"
      register: web01

    - name: Show its address
      ansible.builtin.debug:
        var: web01.status.ip
