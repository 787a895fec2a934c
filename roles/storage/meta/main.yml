---
galaxy_info:
  role_name: storage
  author: KVM Ops
  description: Manage the storage pools of a KVM cluster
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
