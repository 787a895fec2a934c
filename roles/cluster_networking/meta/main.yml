---
galaxy_info:
  role_name: cluster_networking
  author: KVM Ops
  description: Manage the networks of a KVM cluster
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
