---
galaxy_info:
  role_name: host_maintenance
  author: KVM Ops
  description: Take a KVM host out of service, and return it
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
