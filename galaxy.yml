---
namespace: kvmops
name: datacenter
version: 1.0.0
readme: README.md
authors:
  - KVM Ops (https://github.com/kvmops)
description: >-
  Set up KVM hosts, and manage virtual machines, live migration, high availability, snapshots, templates,
  storage pools, volumes, and virtual networks through libvirt, without a central server or database.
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
  - .ansible
  - .cache
  - .ci
  - .git
  - .gitignore
  - .hypothesis
  - .venv
  - .mypy_cache
  - .pytest_cache
  - .ruff_cache
  - .coverage
  - __pycache__
  - "*.pyc"
  - "*.tar.gz"
  - build
  - changelogs/.plugin-cache.yaml
  - collections
  - tests/output
