---
- name: Start the installation of Windows
  hosts: h1
  gather_facts: false
  tasks:
    - name: Create the VM with both media
      kvmops.datacenter.kvm_vm:
        name: win-golden
        os: win11
        memory: "{{ win_memory | default('8GiB') }}"
        vcpus: 4
        disks:
          - name: root
            size: "{{ win_disk | default('64GiB') }}"
            bus: virtio
        nics:
          - network: default
            model: virtio
        cdroms:
          - name: setup
            pool: default
            volume: windows.iso
          - name: drivers
            pool: default
            volume: virtio-win.iso
        boot:
          order: [hd, cdrom]
        state: running
