---
galaxy_info:
  role_name: access_control
  author: KVM Ops
  description: Give users rights on their VMs through polkit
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
