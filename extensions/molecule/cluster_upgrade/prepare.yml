---
- name: Install a package, and offer a newer version
  hosts: kvm_hosts
  gather_facts: false
  tasks:
    - name: Build both versions
      ansible.builtin.shell:
        cmd: |
          set -eo pipefail
          mkdir -p /var/tmp/mol-upgrade/package/DEBIAN /etc/apt/sources.list.d
          cd /var/tmp/mol-upgrade
          for version in 1 2; do
              printf '%s\n' 'Package: mol-upgrade' "Version: $version" 'Architecture: all' 'Maintainer: Tests' \
                  'Description: test' >package/DEBIAN/control
              dpkg-deb --build package $version.deb
          done
          dpkg --install 1.deb
          cp package/DEBIAN/control Packages
          printf '%s\n' 'Filename: ./2.deb' "Size: $(stat -c %s 2.deb)" "SHA256: $(sha256sum 2.deb | head -c 64)" >>Packages
          echo 'deb [trusted=yes] file:/var/tmp/mol-upgrade ./' >/etc/apt/sources.list.d/mol-upgrade.list
        executable: /bin/bash
        creates: /etc/apt/sources.list.d/mol-upgrade.list

    - name: Create a VM on h1
      kvmops.datacenter.kvm_vm:
        name: mol-upgrade
        memory: 32MiB
        disks: []
        nics: []
        state: paused
      when: inventory_hostname == 'h1'
