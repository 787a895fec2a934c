---
galaxy_info:
  role_name: backup
  author: KVM Ops
  description: Back up VMs on a schedule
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
