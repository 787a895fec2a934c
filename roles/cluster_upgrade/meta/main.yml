---
galaxy_info:
  role_name: cluster_upgrade
  author: KVM Ops
  description: Update the packages of KVM hosts, one host after the other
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
