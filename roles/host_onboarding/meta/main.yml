---
galaxy_info:
  role_name: host_onboarding
  author: KVM Ops
  description: Turn Linux machines into the KVM hosts of a cluster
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
