---
galaxy_info:
  role_name: monitoring
  author: KVM Ops
  description: Record the use and the events of hosts and VMs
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
