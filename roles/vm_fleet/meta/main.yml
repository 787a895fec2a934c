---
galaxy_info:
  role_name: vm_fleet
  author: KVM Ops
  description: Manage a fleet of VMs on the hosts of a KVM cluster
  company: KVM Ops
  license: GPL-3.0-or-later
  min_ansible_version: "2.18"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
  galaxy_tags: []
dependencies: []
