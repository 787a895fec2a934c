---
namespace: kvmops
name: datacenter
version: 1.0.0
readme: README.md
authors:
  - KVM Ops (https://github.com/kvmops)
description: >-
  Set up KVM hosts, and manage virtual machines, storage, networks, templates, live migration, high availability,
  backups, and self-service through libvirt, without a central server or database.
license_file: LICENSE
tags:
  - infrastructure
  - cloud
  - linux
  - kvm
  - libvirt
  - qemu
  - virtualization
  - vm
dependencies: {}
repository: https://github.com/kvmops/kvmops.datacenter
documentation: https://github.com/kvmops/kvmops.datacenter/tree/main/docs
homepage: https://github.com/kvmops/kvmops.datacenter
issues: https://github.com/kvmops/kvmops.datacenter/issues
build_ignore:
  - ".*"
  - __pycache__
  - "[!m]*-requirements.txt"  # not those in meta
  - "*.pyc"
  - "*.tar.gz"
  - CONTRIBUTING.md
  - Makefile
  - ansible.cfg
  - bindep.txt
  - build
  - changelogs/.plugin-cache.yaml
  - changelogs/config.yaml
  - changelogs/fragments
  - collections
  - conftest.py
  - deno.json
  - extensions/molecule
  - inventories/lab
  - pyproject.toml
  - tests
  - tools
