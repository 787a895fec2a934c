---
# Turns this machine into a KVM host with one VM, without SSH. See docs/single-host.md.
kvm_hosts:
  hosts:
    localhost:
      ansible_connection: local
      # Only the Python of the distribution can import python3-libvirt and python3-lxml.
      ansible_python_interpreter: /usr/bin/python3
      ansible_become: true
  vars:
    # Install libvirt and QEMU. A single host needs no ports, and so no firewall rules or certificates.
    kvm_host_profile: minimal
    kvm_firewall: false
    kvm_migration_certificates: false

    # The default network of libvirt. An existing network with this name is changed to these options.
    kvm_networks:
      - name: default
        mode: nat
        autostart: true
        ip:
          - address: 192.168.122.1/24
            dhcp:
              ranges:
                - start: 192.168.122.2
                  end: 192.168.122.254

    kvm_pools:
      - name: default
        target: /var/lib/libvirt/images

    # The cloud image is downloaded. For a file of your own, replace image with src and an absolute path.
    kvm_templates:
      - name: debian13
        image: debian13

    kvm_vms:
      - name: vm01
        template: debian13
        memory: 1GiB
        state: running
        wait_for: ssh
        timeout: 600
        cloud_init:
          users:
            - name: admin
              shell: /bin/bash
              sudo: ALL=(ALL) NOPASSWD:ALL
              ssh_authorized_keys:
                - "{{ lookup('ansible.builtin.file', login_key_file) }}"

    # The first of your public keys that exists.
    login_key_file: >-
      {{ query('ansible.builtin.first_found', ['~/.ssh/id_ed25519.pub', '~/.ssh/id_ecdsa.pub', '~/.ssh/id_rsa.pub'] | map('expanduser') | list, skip=true)
         | first | mandatory('~/.ssh has no public key to log in to the VM; create one with ssh-keygen.') }}
