---
galaxy_info:
  role_name: ha_watchdog
  author: KVM Ops
  description: Manage a high availability cluster of KVM hosts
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
