---
galaxy_info:
  role_name: web_console
  author: KVM Ops
  description: Serve the consoles of VMs to browsers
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
